//! Between the services and the site: who is signed in, and what workers are to be told.
//!
//! Whoever proves a key gets a link with a ticket, which a browser trades for a session. Both are kept in memory only. They say
//! whose key it was and no more: what that key may do is looked up at each request.

mod notice;

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use manyhands_core::base::time::{Span, Timestamp};
use manyhands_proto::identity::PublicKey;
use tokio::sync::watch;
use tokio_stream::wrappers::WatchStream;

pub(crate) use self::notice::Notice;
use crate::clock;

/// Tickets and sessions of one key; the oldest one makes room.
const PASSES_MAX: usize = 16;

/// With so many keys signed in, no more hosts are. Scientists are: nobody becomes one without an invite.
const KEYS_MAX: usize = 20_000;

/// See the module.
#[derive(Debug)]
pub(crate) struct Door {
    /// Of the site, if there is one.
    address: Option<String>,
    passes: Mutex<BTreeMap<PublicKey, VecDeque<Pass>>>,
    notices: watch::Sender<Option<Arc<[Notice]>>>,
}

/// What a secret is good for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Ticket,
    Session,
}

#[derive(Debug)]
struct Pass {
    kind: Kind,
    /// Digests are compared in a time that says nothing of the secret.
    secret: blake3::Hash,
    until: Timestamp,
}

/// Why somebody is not let in.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum DoorError {
    #[error(
        "this project has no site; its operator can start one with `manyhands coordinator --site`"
    )]
    NoSite,
    #[error("too many people are signed in: try again later")]
    Full,
    #[error("the system gives no random bytes: {0}")]
    Entropy(#[from] getrandom::Error),
}

impl Kind {
    fn life(self) -> Span {
        match self {
            Self::Ticket => Span::minutes(5),
            Self::Session => Span::hours(12),
        }
    }
}

impl Door {
    pub(crate) fn new(address: Option<String>) -> Self {
        Self { address, passes: Mutex::default(), notices: watch::Sender::new(None) }
    }

    /// A link with a new ticket.
    pub(crate) fn link(
        &self,
        key: PublicKey,
        is_invited: bool,
        now: Timestamp,
    ) -> Result<String, DoorError> {
        let address = self.address.as_ref().ok_or(DoorError::NoSite)?;
        if !is_invited && self.passes().len() >= KEYS_MAX {
            return Err(DoorError::Full);
        }
        Ok(format!("{address}/login/{}", self.issue(Kind::Ticket, key, now)?))
    }

    /// A new secret.
    pub(crate) fn issue(
        &self,
        kind: Kind,
        key: PublicKey,
        now: Timestamp,
    ) -> Result<String, DoorError> {
        let text = format!("{key}.{}", clock::fresh_token()?);
        let mut all = self.passes();
        let passes = all.entry(key).or_default();
        passes.push_front(Pass {
            kind,
            secret: blake3::hash(text.as_bytes()),
            until: now.plus(kind.life()),
        });
        passes.truncate(PASSES_MAX);
        Ok(text)
    }

    /// Whose a secret is, while it is good.
    pub(crate) fn holder(&self, kind: Kind, text: &str, now: Timestamp) -> Option<PublicKey> {
        find(&self.passes(), kind, text, now).map(|(key, _at)| key)
    }

    /// The same, and it is good no longer.
    pub(crate) fn take(&self, kind: Kind, text: &str, now: Timestamp) -> Option<PublicKey> {
        let mut all = self.passes();
        let (key, at) = find(&all, kind, text, now)?;
        all.get_mut(&key)?.remove(at).map(|_pass| key)
    }

    /// Makes room where time is up.
    pub(crate) fn sweep(&self, now: Timestamp) {
        self.passes().retain(|_key, passes| passes.iter().any(|pass| now < pass.until));
    }

    /// What is new, now and whenever that changes; nothing without a site.
    pub(crate) fn notices(&self) -> WatchStream<Option<Arc<[Notice]>>> {
        let notices = self.notices.subscribe();
        let is_posted = notices.borrow().is_some();
        if is_posted { WatchStream::new(notices) } else { WatchStream::from_changes(notices) }
    }

    /// Says what is new. Workers hear of it if it is not what was said before.
    pub(crate) fn post(&self, notices: &[Notice]) {
        self.notices
            .send_if_modified(|posted| posted.replace(notices.into()).as_deref() != Some(notices));
    }

    fn passes(&self) -> MutexGuard<'_, BTreeMap<PublicKey, VecDeque<Pass>>> {
        self.passes.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn find(
    all: &BTreeMap<PublicKey, VecDeque<Pass>>,
    kind: Kind,
    text: &str,
    now: Timestamp,
) -> Option<(PublicKey, usize)> {
    let (key, secret) = (text.split_once('.')?.0.parse().ok()?, blake3::hash(text.as_bytes()));
    let is_it = |pass: &Pass| pass.secret == secret && pass.kind == kind && now < pass.until;
    Some((key, all.get(&key)?.iter().position(is_it)?))
}

#[cfg(test)]
mod tests {
    use manyhands_proto::identity::Identity;

    use super::*;

    #[test]
    fn a_secret_is_good_for_one_thing_one_key_and_a_while() {
        let [ada, eve] = [1, 2].map(|seed| Identity::from_seed(&[seed; 32]).public_key());
        let (door, now) = (Door::new(None), Timestamp(7));
        assert_eq!(door.link(ada, true, now), Err(DoorError::NoSite));
        let [ticket, of_eve] = [ada, eve].map(|key| door.issue(Kind::Ticket, key, now).unwrap());
        let forged = of_eve.replace(&eve.to_string(), &ada.to_string());
        assert_eq!(door.holder(Kind::Ticket, &forged, now), None);
        assert_eq!(door.holder(Kind::Session, &ticket, now), None);
        assert_eq!(door.holder(Kind::Ticket, &ticket, now.plus(Span::minutes(5))), None);
        assert_eq!([(); 2].map(|()| door.take(Kind::Ticket, &ticket, now)), [Some(ada), None]);

        let sessions = [(); PASSES_MAX + 1].map(|()| door.issue(Kind::Session, ada, now).unwrap());
        assert_eq!(
            [0, 1].map(|at| door.holder(Kind::Session, &sessions[at], now)),
            [None, Some(ada)]
        );
        door.sweep(now.plus(Span::hours(1)));
        assert!(door.passes().keys().eq([&ada]));
    }
}

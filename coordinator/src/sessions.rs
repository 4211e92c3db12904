//! Login tickets and browser sessions for the site, held in memory.
//!
//! A caller that proves its key gets a link with a ticket, which a browser exchanges for a session.
//! Both only identify the key: its permissions are looked up on each request.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Mutex, MutexGuard, PoisonError};

use manyhands_core::base::time::{Span, Timestamp};
use manyhands_proto::identity::PublicKey;

use crate::clock;

/// Tickets and sessions of one key; the oldest one makes room.
const PASSES_MAX: usize = 16;

/// With so many keys signed in, no more hosts are. Scientists are: nobody becomes one without an invite.
const KEYS_MAX: usize = 20_000;

/// Login tickets and browser sessions, by key.
#[derive(Debug)]
pub(crate) struct SessionStore {
    /// Of the site, if there is one.
    address: Option<String>,
    passes: Mutex<BTreeMap<PublicKey, VecDeque<Pass>>>,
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

/// Why no ticket or session can be issued.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum SessionError {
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

impl SessionStore {
    pub(crate) fn new(address: Option<String>) -> Self {
        Self { address, passes: Mutex::default() }
    }

    /// A link with a new ticket.
    pub(crate) fn link(
        &self,
        key: PublicKey,
        is_invited: bool,
        now: Timestamp,
    ) -> Result<String, SessionError> {
        let address = self.address.as_ref().ok_or(SessionError::NoSite)?;
        if !is_invited && self.passes().len() >= KEYS_MAX {
            return Err(SessionError::Full);
        }
        Ok(format!("{address}/login/{}", self.issue(Kind::Ticket, key, now)?))
    }

    /// A new secret.
    pub(crate) fn issue(
        &self,
        kind: Kind,
        key: PublicKey,
        now: Timestamp,
    ) -> Result<String, SessionError> {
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
        let (store, now) = (SessionStore::new(None), Timestamp(7));
        assert_eq!(store.link(ada, true, now), Err(SessionError::NoSite));
        let [ticket, of_eve] = [ada, eve].map(|key| store.issue(Kind::Ticket, key, now).unwrap());
        let forged = of_eve.replace(&eve.to_string(), &ada.to_string());
        assert_eq!(store.holder(Kind::Ticket, &forged, now), None);
        assert_eq!(store.holder(Kind::Session, &ticket, now), None);
        assert_eq!(store.holder(Kind::Ticket, &ticket, now.plus(Span::minutes(5))), None);
        assert_eq!([(); 2].map(|()| store.take(Kind::Ticket, &ticket, now)), [Some(ada), None]);

        let sessions = [(); PASSES_MAX + 1].map(|()| store.issue(Kind::Session, ada, now).unwrap());
        assert_eq!(
            [0, 1].map(|at| store.holder(Kind::Session, &sessions[at], now)),
            [None, Some(ada)]
        );
        store.sweep(now.plus(Span::hours(1)));
        assert!(store.passes().keys().eq([&ada]));
    }
}

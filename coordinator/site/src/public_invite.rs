//! The invite on the join page. It is offered only while it works, and the operator is warned
//! before it stops working.

use std::time::Duration;

use manyhands_core::account::invite::Invite as StoredInvite;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::store::Store as _;
use manyhands_proto::invite::Invite;
use tokio::time::sleep;
use tonic::Status;

use crate::state::SiteState;

const CHECK_INTERVAL: Duration = Duration::from_secs(60);

/// The operator is warned this long before the invite expires.
const EXPIRY_NOTICE: Span = Span::hours(7 * 24);

/// The operator is warned when at most this many uses are left.
const USES_NOTICE: u32 = 10;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Validity {
    Valid,
    ExpiresSoon,
    AlmostUsedUp,
    Invalid,
}

impl Validity {
    fn of(stored: Option<&StoredInvite>, now: Timestamp) -> Self {
        match stored.filter(|it| it.uses_left > 0 && it.expires_at > now) {
            None => Self::Invalid,
            Some(it) if it.expires_at.since(now) <= EXPIRY_NOTICE => Self::ExpiresSoon,
            Some(it) if it.uses_left <= USES_NOTICE => Self::AlmostUsedUp,
            Some(_) => Self::Valid,
        }
    }

    fn warning(self) -> Option<&'static str> {
        match self {
            Self::Valid => None,
            Self::ExpiresSoon => Some("expires within a week"),
            Self::AlmostUsedUp => Some("is almost used up"),
            Self::Invalid => Some("is hidden, because it is expired, used up or revoked"),
        }
    }
}

/// The invite with which a visitor can join now, if there is one.
pub(crate) async fn usable(site: &SiteState) -> Result<Option<&Invite>, Status> {
    let is_valid = validity(site).await? != Validity::Invalid;
    let open = site.info.open_enrolment.then_some(&site.info.invite);
    Ok(site.config.invite.as_ref().filter(|_| is_valid).or(open))
}

/// Logs a warning whenever the invite's validity worsens. Runs until dropped.
pub(crate) async fn monitor(site: &SiteState) {
    let mut previous = Validity::Valid;
    loop {
        let current = validity(site).await.unwrap_or(previous);
        if let Some(warning) = current.warning().filter(|_| current != previous) {
            tracing::warn!(
                "the invite on the join page {warning}; set `site.invite` to a new one from \
                 `manyhands invite --uses 100000 --expires never`"
            );
        }
        previous = current;
        sleep(CHECK_INTERVAL).await;
    }
}

/// Only tokens of this coordinator can be checked. Any other invite counts as valid.
async fn validity(site: &SiteState) -> Result<Validity, Status> {
    let key = site.info.invite.endpoint().key();
    let own = site.config.invite.as_ref().filter(|invite| invite.endpoint().key() == key);
    let Some(token) = own.and_then(Invite::token) else { return Ok(Validity::Valid) };
    let digest = Digest::of(token.as_str().as_bytes());
    let stored = site.read_store(move |store| store.invite(&digest)).await?;
    Ok(Validity::of(stored.as_ref(), site.grid.engine_time()))
}

#[cfg(test)]
mod tests {
    use manyhands_core::account::invite::Role;

    use super::*;

    #[test]
    fn validity_follows_the_time_and_the_uses_left() {
        let now = Timestamp(1_000);
        let validity = |uses_left, days: u32| {
            let (token, role) = (Digest::of(b""), Role::Host { volunteer: None });
            let expires_at = now.plus(Span::hours(days * 24));
            Validity::of(
                Some(&StoredInvite { token, role, group: None, uses_left, expires_at }),
                now,
            )
        };
        assert_eq!(validity(11, 8), Validity::Valid);
        assert_eq!(validity(10, 8), Validity::AlmostUsedUp);
        assert_eq!(validity(11, 7), Validity::ExpiresSoon);
        assert_eq!([validity(0, 8), validity(11, 0)], [Validity::Invalid; 2]);
        assert_eq!(Validity::of(None, now), Validity::Invalid);
    }
}

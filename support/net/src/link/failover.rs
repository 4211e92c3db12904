//! Tries several endpoints in order and connects to the first that works.

use std::collections::BTreeSet;

use manyhands_core::peer::DialTarget;
use manyhands_identity::{Identity, PublicKey};

use super::{Channel, Endpoint, LinkError, connect};

/// An established link and its target.
#[derive(Debug)]
pub struct Link {
    /// The connection.
    pub channel: Channel,
    /// The target that was dialled: the server's address and key.
    pub place: DialTarget,
    /// The same target as an [`Endpoint`].
    pub endpoint: Endpoint,
}

/// Tries each distinct target in order until a connection succeeds. Returns `None` if there is no
/// valid target.
///
/// # Errors
/// The first target's error, if all targets fail.
pub async fn connect_first(
    targets: impl IntoIterator<Item = DialTarget>,
    identity: &Identity,
) -> Option<Result<Link, LinkError>> {
    let mut first_error = None;
    let mut tried = BTreeSet::new();
    for target in targets {
        let Some(endpoint) = endpoint(&target).filter(|_| tried.insert(target.clone())) else {
            continue;
        };
        match connect(&endpoint, identity).await {
            Ok(channel) => return Some(Ok(Link { channel, place: target, endpoint })),
            Err(error) => first_error = first_error.or(Some(error)),
        }
    }
    first_error.map(Err)
}

fn endpoint(target: &DialTarget) -> Option<Endpoint> {
    let key = PublicKey::from_bytes(target.key.as_bytes()).ok()?;
    Some(Endpoint::Pinned { address: target.address.parse().ok()?, key })
}

//! The messages that the leader of a cluster sends to its followers.

use manyhands_core::api::effect::Effect;
use manyhands_core::api::reply::Reply;
use manyhands_core::base::id::HostId;

/// A message from the leader to a follower. Followers send only commands.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FromLeader {
    /// The durable reply to the oldest unanswered command.
    Reply(Reply),
    /// The oldest unanswered command failed, and changed nothing.
    Failed,
    /// The effects of a commit.
    Effects(Vec<Effect>),
    /// These hosts have connected to another coordinator.
    Came(Vec<HostId>),
    /// These hosts are no longer connected to any coordinator.
    Went(Vec<HostId>),
    /// Whether the operator has paused the grid.
    Paused(bool),
    /// No longer sent: [`Effect::AccessChanged`] names the key.
    Revoked,
}

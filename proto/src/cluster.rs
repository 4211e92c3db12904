//! The messages between a follower and the leader of a cluster.
//!
//! They carry the engine's own commands, replies and effects. Nothing of them is stored, and both
//! ends are this program, so the encoding is positional and has no optional fields. Two releases
//! can talk if their [`layout`] is the same.

mod codec;
mod layouts;

use manyhands_core::api::effect::Effect;
use manyhands_core::api::reply::Reply;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::HostId;

pub use self::codec::{Input, Malformed, Wire};

/// What the leader tells a follower. A follower sends only commands.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FromLeader {
    /// The durable reply to the oldest unanswered command.
    Reply(Reply),
    /// That command was not decided, and changed nothing.
    Failed,
    /// The effects of a commit.
    Effects(Vec<Effect>),
    /// These hosts have connected to another coordinator.
    Came(Vec<HostId>),
    /// These hosts are connected to no coordinator any more.
    Went(Vec<HostId>),
    /// Whether the operator has paused the grid.
    Paused(bool),
    /// Somebody's access was revoked.
    Revoked,
}

/// Identifies the encoding of all messages.
#[must_use]
pub fn layout() -> Digest {
    Digest::of(layouts::TEXT.split_whitespace().collect::<String>().as_bytes())
}

/// Encodes a message.
#[must_use]
pub fn encode(message: &impl Wire) -> Vec<u8> {
    let mut bytes = Vec::new();
    message.put(&mut bytes);
    bytes
}

/// Decodes a message.
///
/// # Errors
/// If the bytes are not exactly one message.
pub fn decode<T: Wire>(bytes: &[u8]) -> Result<T, Malformed> {
    let mut input = Input::new(bytes);
    let message = T::take(&mut input)?;
    if input.is_empty() { Ok(message) } else { Err(Malformed) }
}

#[cfg(test)]
mod tests {
    use manyhands_core::api::command::{Administer, Command, Outcome, ReplicaReport, Report};
    use manyhands_core::api::refusal::Refusal;
    use manyhands_core::base::id::JobId;
    use manyhands_core::base::key::Key;
    use manyhands_core::unit::replica::{Output, Usage};
    use proptest::prelude::*;

    use super::*;

    fn administered(command: Command) -> Command {
        Command::Administer(Box::new(Administer { by: Key([3; 32]), command }))
    }

    #[test]
    fn messages_survive_and_truncated_ones_are_refused() {
        let outputs = vec![Output::inline("stdout", b"42".to_vec())];
        let usage = Usage { work: u64::MAX, ..Usage::default() };
        let replica = JobId(7).unit(300).replica(1);
        let reports = vec![ReplicaReport::unsigned(replica, Outcome::Success { outputs, usage })];
        let command = administered(Command::Report(Report { host: HostId(9), reports }));
        let bytes = encode(&command);
        assert_eq!(decode(&bytes), Ok(command));
        assert!((0..bytes.len()).all(|end| decode::<Command>(&bytes[..end]).is_err()));

        let refused = FromLeader::Reply(Reply::Refused(Refusal::Text { field: "name", max: 64 }));
        assert_eq!(decode(&encode(&refused)), Ok(refused));
    }

    #[test]
    fn nesting_is_bounded() {
        let deep = (0..100).fold(Command::Expire, |command, _| administered(command));
        assert_eq!(decode::<Command>(&encode(&deep)), Err(Malformed));
    }

    proptest! {
        #[test]
        fn whatever_is_decoded_is_encoded_to_the_same_message(
            bytes in prop::collection::vec(0_u8..32, 0..12),
        ) {
            if let Ok(command) = Command::take(&mut Input::new(&bytes)) {
                prop_assert_eq!(decode(&encode(&command)), Ok(command));
            }
            if let Ok(message) = FromLeader::take(&mut Input::new(&bytes)) {
                prop_assert_eq!(decode(&encode(&message)), Ok(message));
            }
        }
    }
}

//! The messages between a follower and the leader of a cluster.
//!
//! They carry the engine's commands, replies and effects. They are never stored and both ends run
//! this program, so the encoding is positional. Two releases are compatible if their [`layout`]
//! digests are equal.

mod codec;
mod from_leader;
mod layouts;

use manyhands_core::base::digest::Digest;

pub use self::codec::{Input, Malformed, Wire};
pub use self::from_leader::FromLeader;

/// Returns a digest that identifies the encoding of all messages.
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
    use manyhands_core::api::reply::Reply;
    use manyhands_core::base::id::{HostId, JobId};
    use manyhands_core::base::key::Key;
    use manyhands_core::unit::replica::{Output, Usage};
    use proptest::prelude::*;

    use super::*;

    fn wrap_in_administer(command: Command) -> Command {
        Command::Administer(Box::new(Administer { by: Key([3; 32]), command }))
    }

    #[test]
    fn messages_round_trip_and_truncated_ones_are_rejected() {
        let outputs = vec![Output::inline("stdout", b"42".to_vec())];
        let usage = Usage { work: u64::MAX, ..Usage::default() };
        let replica = JobId(7).unit(300).replica(1);
        let reports = vec![ReplicaReport::unsigned(replica, Outcome::Success { outputs, usage })];
        let command = wrap_in_administer(Command::Report(Report { host: HostId(9), reports }));
        let bytes = encode(&command);
        assert_eq!(decode(&bytes), Ok(command));
        assert!((0..bytes.len()).all(|end| decode::<Command>(&bytes[..end]).is_err()));

        let refusal = FromLeader::Reply(Reply::Refused(Refusal::Text { field: "name", max: 64 }));
        assert_eq!(decode(&encode(&refusal)), Ok(refusal));
    }

    #[test]
    fn nesting_depth_is_limited() {
        let deep = (0..100).fold(Command::Expire, |command, _| wrap_in_administer(command));
        assert_eq!(decode::<Command>(&encode(&deep)), Err(Malformed));
    }

    proptest! {
        #[test]
        fn any_decoded_message_round_trips(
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

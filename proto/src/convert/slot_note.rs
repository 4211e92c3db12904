//! Decodes messages from a slot process. A guest may have compromised the slot, so list lengths are
//! checked before decoding.

use manyhands_core::base::limits::OUTPUTS_MAX;
use prost::Message as _;

use super::error::WireError;
use super::field::required;
use super::list_limits::{self, ListLimit};
use crate::internal::{SlotReply, SlotReplyFrame};

/// Maximum isolation layers that a slot may report. No system has this many.
const LAYERS_MAX: usize = 16;

const LIST_LIMITS: [ListLimit<'_>; 2] =
    [("ended.success.outputs", &[4, 1, 1], OUTPUTS_MAX), ("ready.walls", &[5, 2], LAYERS_MAX)];

/// Decodes a slot's message. Only its list lengths are validated.
///
/// # Errors
/// If the message is malformed or empty, or a list is too long.
pub fn slot_note(bytes: &[u8]) -> Result<SlotReply, WireError> {
    list_limits::check(bytes, &LIST_LIMITS).map_err(|error| error.within("note"))?;
    let note =
        SlotReplyFrame::decode(bytes).map_err(|error| WireError::undecodable("note", error))?;
    required("note", note.note)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::internal::WireIsolationLayer;
    use crate::slot::v1::{Ended, Output, Ready, Success, ended};

    fn encoded(note: SlotReply) -> Vec<u8> {
        SlotReplyFrame { note: Some(note) }.encode_to_vec()
    }

    fn ended(outputs: usize) -> Vec<u8> {
        let outputs = vec![Output::default(); outputs];
        let outcome = Some(ended::Outcome::Success(Success { outputs }));
        encoded(SlotReply::Ended(Ended { outcome, ..Ended::default() }))
    }

    fn ready(layers: usize) -> Vec<u8> {
        let isolation = vec![WireIsolationLayer::default(); layers];
        encoded(SlotReply::Ready(Ready { isa: String::new(), walls: isolation }))
    }

    #[test]
    fn oversized_lists_are_rejected_before_decoding() {
        assert!(slot_note(&ended(OUTPUTS_MAX)).is_ok());
        assert!(slot_note(&ready(LAYERS_MAX)).is_ok());
        let outputs_error = "note.ended.success.outputs: too many items: 1048576 (maximum 1000)";
        for (bytes, expected) in [
            (ended(1 << 20), outputs_error),
            (ready(17), "note.ready.walls: too many items: 17 (maximum 16)"),
            (Vec::new(), "note: required field is missing"),
        ] {
            assert_eq!(slot_note(&bytes).unwrap_err().to_string(), expected);
        }
    }
}

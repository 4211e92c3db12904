//! Entry points for the fuzz targets.

use manyhands_core::peer::ANSWER_MAX;
use manyhands_core::swarm::{HAVE_MAX, PART_BYTES_MAX};
use manyhands_proto::v1;
use prost::Message as _;

use crate::wire::{Inbound, decode, decode_open, encode};

/// A piece count that is not a multiple of 8, so that the bitmap has padding bits.
const PIECES: u32 = 259;

/// Checks that a message is either rejected, or is within its limits and survives a round trip.
///
/// # Panics
/// If the check fails.
pub fn peer_message(bytes: &[u8]) {
    let Ok(message) = v1::PeerMessage::decode(bytes) else { return };
    drop(decode_open(message.clone()));
    match decode(message, PIECES) {
        Ok(Inbound::Message(message)) => {
            if let manyhands_core::swarm::Message::Have(pieces) = &message {
                assert!(pieces.len() <= HAVE_MAX);
            }
            let decoded = decode(encode(&message), PIECES);
            assert!(matches!(decoded, Ok(Inbound::Message(decoded)) if decoded == message));
        }
        Ok(Inbound::Part(part)) => assert!(part.data.len() as u64 <= PART_BYTES_MAX),
        Ok(Inbound::Records(records)) => assert!(records.len() <= ANSWER_MAX),
        Ok(Inbound::Seek | Inbound::Accusation(_)) | Err(_) => {}
        Ok(Inbound::Probe(_) | Inbound::ProbeReply { .. }) => {}
    }
}

//! Encodes and decodes peer messages. Decoding enforces all size limits and verifies signatures.

use bytes::Bytes;
use manyhands_core::base::digest::Digest;
use manyhands_core::peer::{ANSWER_MAX, SignedRecord};
use manyhands_core::swarm::{
    Geometry, GeometryError, HAVE_MAX, Message, PART_BYTES_MAX, PART_BYTES_MIN, Pieces, PiecesError,
};
use manyhands_proto::identity::{KeyError, PublicKey};
use manyhands_proto::peer::{self, RecordError};
use manyhands_proto::v1;
use manyhands_proto::v1::peer_message::Kind;

/// Maximum size of a message: one part plus framing.
pub const MESSAGE_BYTES_MAX: usize = 65 * 1_024;
const _: () = assert!(MESSAGE_BYTES_MAX as u64 == PART_BYTES_MAX + 1_024);

/// A decoded message from a neighbour.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Inbound {
    Message(Message),
    Part(Part),
    Records(Vec<SignedRecord>),
    /// Requests peer records.
    Seek,
    /// Reports that the peer with this key sent corrupt data.
    Accusation(PublicKey),
    /// A delay probe with this id. The sender wants to know when it was read.
    Probe(u32),
    ProbeReply {
        probe_id: u32,
        at_ms: u32,
    },
}

/// A fragment of an encoded piece.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Part {
    pub(crate) piece: u32,
    pub(crate) offset: usize,
    pub(crate) is_last: bool,
    pub(crate) data: Bytes,
}

/// The first message of a stream, which names the blob.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Open {
    pub(crate) digest: Digest,
    pub(crate) geometry: Geometry,
}

/// Why a message is invalid.
#[derive(Debug, thiserror::Error)]
pub(crate) enum WireError {
    #[error("the message is empty")]
    Empty,
    #[error("the peer must name the file that it wants exactly once, in its first message")]
    Order,
    #[error("the file's checksum (`digest`) is {0} bytes long instead of 32")]
    Digest(usize),
    #[error(transparent)]
    Size(#[from] GeometryError),
    #[error(transparent)]
    Pieces(#[from] PiecesError),
    #[error("too many {items} in one message: {count} (maximum {max})")]
    TooMany { items: &'static str, count: usize, max: u64 },
    #[error("a peer sent file data in {0}-byte chunks, not {PART_BYTES_MIN} to {PART_BYTES_MAX}")]
    Part(usize),
    #[error("{0}")]
    Key(#[from] KeyError),
    #[error("record {0}: {1}")]
    Record(usize, Box<RecordError>),
}

/// Decodes any message but the first. `pieces` is the blob's piece count.
pub(crate) fn decode(message: v1::PeerMessage, pieces: u32) -> Result<Inbound, WireError> {
    // In the schema, `Names` carries peer records, `When` is a delay probe, `ReadAt` is its reply,
    // and `is_stranded` marks a fallback request to the origin.
    let message = match message.kind.ok_or(WireError::Empty)? {
        Kind::Open(_) => return Err(WireError::Order),
        Kind::Holds(holds) => Message::Holds(Pieces::from_bytes(pieces, &holds.pieces)?),
        Kind::Have(have) => {
            check_count("pieces", have.pieces.len(), HAVE_MAX as u64)?;
            Message::Have(have.pieces)
        }
        Kind::Want(want) => Message::Want { piece: want.piece, is_stranded: want.is_stranded },
        Kind::Cancel(piece) => Message::Cancel(piece),
        Kind::Refuse(piece) => Message::Refuse(piece),
        Kind::Part(part) => return decode_part(part).map(Inbound::Part),
        Kind::Names(records) => return decode_records(records).map(Inbound::Records),
        Kind::Seek(v1::PeerSeek {}) => return Ok(Inbound::Seek),
        Kind::Accuse(key) => return Ok(Inbound::Accusation(PublicKey::from_bytes(&key)?)),
        Kind::When(probe_id) => return Ok(Inbound::Probe(probe_id)),
        Kind::ReadAt(v1::PeerReadAt { when, at_ms }) => {
            return Ok(Inbound::ProbeReply { probe_id: when, at_ms });
        }
    };
    Ok(Inbound::Message(message))
}

/// Decodes the first message of a stream.
pub(crate) fn decode_open(message: v1::PeerMessage) -> Result<Open, WireError> {
    let Kind::Open(open) = message.kind.ok_or(WireError::Empty)? else {
        return Err(WireError::Order);
    };
    let digest = <[u8; 32]>::try_from(&open.digest[..]);
    let digest = digest.map_err(|_length| WireError::Digest(open.digest.len()))?;
    Ok(Open { digest: Digest(digest), geometry: Geometry::new(open.size_bytes)? })
}

fn check_count(items: &'static str, count: usize, max: u64) -> Result<(), WireError> {
    if count as u64 <= max { Ok(()) } else { Err(WireError::TooMany { items, count, max }) }
}

fn decode_part(part: v1::PeerPart) -> Result<Part, WireError> {
    let bytes = part.data.len() as u64;
    let bytes_min = if part.is_last { 1 } else { PART_BYTES_MIN };
    if !(bytes_min..=PART_BYTES_MAX).contains(&bytes) {
        return Err(WireError::Part(part.data.len()));
    }
    let offset = usize::try_from(part.offset).unwrap_or(usize::MAX);
    Ok(Part { piece: part.piece, offset, is_last: part.is_last, data: part.data })
}

/// Decodes peer records and verifies their signatures, of which there are at most 72.
fn decode_records(message: v1::PeerNames) -> Result<Vec<SignedRecord>, WireError> {
    check_count("records", message.records.len(), ANSWER_MAX as u64)?;
    let decode_record = |(index, record): (usize, v1::PeerRecord)| {
        peer::open(record).map_err(|error| WireError::Record(index, Box::new(error)))
    };
    message.records.into_iter().enumerate().map(decode_record).collect()
}

pub(crate) fn encode(message: &Message) -> v1::PeerMessage {
    wrap(match message {
        Message::Holds(pieces) => Kind::Holds(v1::PeerHolds { pieces: pieces.to_bytes().into() }),
        Message::Have(pieces) => Kind::Have(v1::PeerHave { pieces: pieces.clone() }),
        Message::Want { piece, is_stranded } => {
            Kind::Want(v1::PeerWant { piece: *piece, is_stranded: *is_stranded })
        }
        Message::Cancel(piece) => Kind::Cancel(*piece),
        Message::Refuse(piece) => Kind::Refuse(*piece),
    })
}

pub(crate) fn encode_open(open: Open) -> v1::PeerMessage {
    wrap(Kind::Open(v1::PeerOpen {
        digest: open.digest.0.to_vec().into(),
        size_bytes: open.geometry.size_bytes(),
    }))
}

/// Encodes up to `bytes` bytes of an encoded piece, starting at `offset`.
pub(crate) fn part(piece: u32, encoded: &Bytes, offset: usize, bytes: u64) -> v1::PeerMessage {
    let bytes = usize::try_from(bytes).unwrap_or(usize::MAX);
    let end = offset.saturating_add(bytes).min(encoded.len());
    wrap(Kind::Part(v1::PeerPart {
        piece,
        offset: u32::try_from(offset).unwrap_or(u32::MAX),
        is_last: end == encoded.len(),
        data: encoded.slice(offset..end),
    }))
}

/// Encodes at most [`ANSWER_MAX`] peer records.
pub(crate) fn records(records: Vec<SignedRecord>) -> v1::PeerMessage {
    let records = records.into_iter().take(ANSWER_MAX).map(Into::into).collect();
    wrap(Kind::Names(v1::PeerNames { records }))
}

/// Encodes a request for peer records.
pub(crate) fn seek() -> v1::PeerMessage {
    wrap(Kind::Seek(v1::PeerSeek {}))
}

/// Encodes a report that `key` sent corrupt data.
pub(crate) fn accuse(key: &PublicKey) -> v1::PeerMessage {
    wrap(Kind::Accuse(key.as_bytes().to_vec().into()))
}

pub(crate) fn probe(id: u32) -> v1::PeerMessage {
    wrap(Kind::When(id))
}

/// Encodes the time at which a probe was read.
pub(crate) fn probe_reply(id: u32, at_ms: u32) -> v1::PeerMessage {
    wrap(Kind::ReadAt(v1::PeerReadAt { when: id, at_ms }))
}

fn wrap(kind: Kind) -> v1::PeerMessage {
    v1::PeerMessage { kind: Some(kind) }
}

#[cfg(test)]
mod tests {
    use manyhands_core::base::key::Key;
    use manyhands_core::base::time::Timestamp;
    use manyhands_core::peer::{PeerAddress, Record};
    use manyhands_proto::identity::Identity;
    use proptest::prelude::*;
    use prost::Message as _;

    use super::*;

    const PIECES: u32 = 20;

    fn message() -> impl Strategy<Value = Message> {
        prop_oneof![
            prop::collection::vec(0..PIECES, 0..40).prop_map(|indices| {
                let mut pieces = Pieces::none(PIECES);
                indices.into_iter().for_each(|piece| _ = pieces.insert(piece));
                Message::Holds(pieces)
            }),
            prop::collection::vec(any::<u32>(), 0..40).prop_map(Message::Have),
            any::<(u32, bool)>()
                .prop_map(|(piece, is_stranded)| Message::Want { piece, is_stranded }),
            any::<u32>().prop_map(Message::Cancel),
            any::<u32>().prop_map(Message::Refuse),
        ]
    }

    proptest! {
        #[test]
        fn messages_round_trip(message in message()) {
            let decoded = decode(encode(&message), PIECES).unwrap();
            prop_assert_eq!(decoded, Inbound::Message(message));
        }

        #[test]
        fn parts_reassemble_to_the_encoded_piece(
            encoded in prop::collection::vec(any::<u8>(), 1..200_000),
            sizes in prop::collection::vec(PART_BYTES_MIN..=PART_BYTES_MAX, 1..5),
        ) {
            let encoded = Bytes::from(encoded);
            let mut reassembled = Vec::new();
            let mut was_last = false;
            for bytes in sizes.into_iter().cycle() {
                let message = part(3, &encoded, reassembled.len(), bytes);
                let Ok(Inbound::Part(part)) = decode(message, PIECES) else { panic!("not a part") };
                prop_assert_eq!((part.piece, part.offset), (3, reassembled.len()));
                reassembled.extend_from_slice(&part.data);
                was_last = part.is_last;
                if reassembled.len() >= encoded.len() {
                    break;
                }
                prop_assert!(!was_last);
            }
            prop_assert!(was_last);
            prop_assert_eq!(reassembled, encoded);
        }

        #[test]
        fn probes_and_replies_round_trip(probe_id: u32, at_ms: u32) {
            prop_assert_eq!(decode(probe(probe_id), PIECES).unwrap(), Inbound::Probe(probe_id));
            let reply = decode(probe_reply(probe_id, at_ms), PIECES).unwrap();
            prop_assert_eq!(reply, Inbound::ProbeReply { probe_id, at_ms });
        }

        /// Tries both random bytes and slightly corrupted messages.
        #[test]
        fn arbitrary_bytes_are_rejected_or_within_limits(
            message in message(),
            noise in prop::collection::vec((any::<usize>(), any::<u8>()), 0..4),
            bytes: Vec<u8>,
        ) {
            let mut corrupted = encode(&message).encode_to_vec();
            for (index, byte) in noise {
                let index = index % corrupted.len();
                corrupted[index] = byte;
            }
            for bytes in [corrupted, bytes] {
                let Ok(message) = v1::PeerMessage::decode(&bytes[..]) else { continue };
                drop(decode_open(message.clone()));
                match decode(message, PIECES) {
                    Ok(Inbound::Message(Message::Have(pieces))) => {
                        prop_assert!(pieces.len() <= HAVE_MAX);
                    }
                    Ok(Inbound::Message(Message::Holds(pieces))) => {
                        prop_assert_eq!(pieces.count(), PIECES);
                    }
                    Ok(Inbound::Part(part)) => {
                        prop_assert!(part.data.len() as u64 <= PART_BYTES_MAX);
                    }
                    Ok(Inbound::Records(records)) => prop_assert!(records.len() <= ANSWER_MAX),
                    Ok(_) | Err(_) => {}
                }
            }
        }

        #[test]
        fn open_message_round_trips(digest: [u8; 32], size_bytes in 1_u64..1 << 36) {
            let geometry = Geometry::new(size_bytes).unwrap();
            let open = Open { digest: Digest(digest), geometry };
            prop_assert_eq!(decode_open(encode_open(open)).unwrap(), open);
        }
    }

    /// A signed record for the key with this seed, at a loopback address.
    fn record(seed: u8, port: u16) -> SignedRecord {
        let identity = Identity::from_seed(&[seed; 32]);
        let key = Key(*identity.public_key().as_bytes());
        let address = PeerAddress::new([127, 0, 0, 1].into(), port).unwrap();
        let record = Record::new(Key([9; 32]), key, vec![address], 1, Timestamp(1)).unwrap();
        peer::sign(&identity, record).unwrap()
    }

    #[test]
    fn records_round_trip_and_invalid_records_are_rejected() {
        let valid = vec![record(1, 7_777), record(2, 65_535)];
        let decoded = decode(records(valid.clone()), PIECES).unwrap();
        assert_eq!(decoded, Inbound::Records(valid.clone()));
        let error_after = |change: fn(&mut v1::PeerRecord)| {
            let mut records: Vec<v1::PeerRecord> = valid.iter().cloned().map(Into::into).collect();
            change(&mut records[1]);
            let message = wrap(Kind::Names(v1::PeerNames { records }));
            decode(message, PIECES).unwrap_err().to_string()
        };
        let error = error_after(|record| record.addresses[0].port = 25);
        assert!(error.starts_with("record 1: addresses[0]: peer port 25 is not"), "{error}");
        let forged = error_after(|record| record.seq = 2);
        assert!(forged.starts_with("record 1: the signature by `key` is invalid"), "{forged}");
        let records = vec![v1::PeerRecord::default(); 9];
        let too_many = wrap(Kind::Names(v1::PeerNames { records }));
        assert!(matches!(decode(too_many, PIECES), Err(WireError::TooMany { count: 9, .. })));
    }

    #[test]
    fn invalid_messages_return_specific_errors() {
        let check = |kind: Option<Kind>, expected: &str| {
            let error = decode(v1::PeerMessage { kind }, PIECES).unwrap_err();
            assert_eq!(error.to_string(), expected);
        };
        check(None, "the message is empty");
        let open = Kind::Open(v1::PeerOpen::default());
        check(
            Some(open),
            "the peer must name the file that it wants exactly once, in its first message",
        );
        let have = v1::PeerHave { pieces: vec![0; HAVE_MAX + 1] };
        check(Some(Kind::Have(have)), "too many pieces in one message: 1025 (maximum 1024)");
        let holds = v1::PeerHolds { pieces: Bytes::from_static(&[0; 4]) };
        check(Some(Kind::Holds(holds)), "a peer's list of 20 file parts has 4 bytes, not 3");
        let part = v1::PeerPart { data: vec![0; 65_537].into(), ..v1::PeerPart::default() };
        let bounds = "chunks, not 4096 to 65536";
        check(Some(Kind::Part(part)), &format!("a peer sent file data in 65537-byte {bounds}"));
        let tiny = v1::PeerPart { data: vec![0].into(), ..v1::PeerPart::default() };
        check(Some(Kind::Part(tiny)), &format!("a peer sent file data in 1-byte {bounds}"));

        let open = v1::PeerOpen { digest: vec![0; 32].into(), size_bytes: 1 };
        let check = |open: v1::PeerOpen, expected: &str| {
            assert_eq!(decode_open(wrap(Kind::Open(open))).unwrap_err().to_string(), expected);
        };
        let short = v1::PeerOpen { digest: vec![0; 31].into(), ..open.clone() };
        check(short, "the file's checksum (`digest`) is 31 bytes long instead of 32");
        let empty = "workers can share files of 1 to 68719476736 bytes, but this one has 0";
        check(v1::PeerOpen { size_bytes: 0, ..open }, empty);
        assert!(matches!(decode_open(seek()), Err(WireError::Order)));
    }
}

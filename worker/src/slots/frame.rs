//! Framing for the slot protocol: a four-byte big-endian length, then a protobuf message.

use std::io::{self, Read, Write};

use bytes::{BufMut, BytesMut};
use prost::Message;
use tokio_util::codec::LengthDelimitedCodec;

/// The maximum size of a message in either direction, excluding the length prefix.
pub const FRAME_BYTES_MAX: usize = 16 << 20;

/// The codec for the worker's asynchronous pipe ends.
pub(super) fn codec() -> LengthDelimitedCodec {
    LengthDelimitedCodec::builder().max_frame_length(FRAME_BYTES_MAX).new_codec()
}

/// Reads the next message. Returns `None` if the pipe is closed.
pub(super) fn read<M: Message + Default>(pipe: &mut impl Read) -> io::Result<Option<M>> {
    let mut length = [0; 4];
    match pipe.read_exact(&mut length) {
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => return Ok(None),
        other => other?,
    }
    let length = u32::from_be_bytes(length) as usize;
    if length > FRAME_BYTES_MAX {
        let message = "a message to or from a program's process is too large";
        return Err(io::Error::new(io::ErrorKind::InvalidData, message));
    }
    let mut bytes = vec![0; length];
    pipe.read_exact(&mut bytes)?;
    Ok(Some(M::decode(bytes.as_slice())?))
}

/// Writes a message in a single call, so that the reader wakes only once.
pub(super) fn write(pipe: &mut impl Write, message: &impl Message) -> io::Result<()> {
    let length = message.encoded_len();
    let header = u32::try_from(length).ok().filter(|_| length <= FRAME_BYTES_MAX);
    let too_large = "a message is too large to send to or from a program's process";
    let header = header.ok_or_else(|| io::Error::other(too_large))?;
    let mut bytes = BytesMut::with_capacity(4 + length);
    bytes.put_u32(header);
    message.encode(&mut bytes).map_err(io::Error::other)?;
    pipe.write_all(&bytes)
}

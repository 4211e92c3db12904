//! Calls any gRPC method by its name in the access table.

use bytes::{Buf as _, BufMut as _, Bytes};
use manyhands_net::link::Channel;
use tokio_stream::StreamExt as _;
use tonic::client::Grpc;
use tonic::codec::{Codec, DecodeBuf, Decoder, EncodeBuf, Encoder};
use tonic::{Request, Status, Streaming};

/// Sends one encoded message, and returns the encoded messages of the response.
pub async fn call(
    channel: Channel,
    method: &str,
    message: Vec<u8>,
) -> Result<Streaming<Bytes>, Status> {
    let package = if method.starts_with("grpc.") { "" } else { "manyhands.v1." };
    let path = format!("/{package}{method}").parse().unwrap();
    let mut client = Grpc::new(channel);
    client.ready().await.unwrap();
    // The request stays open, as that of a worker's or a peer's stream does.
    let is_duplex = matches!(method, "Peers/Exchange");
    let rest = tokio_stream::pending().take(is_duplex.into());
    let request = Request::new(tokio_stream::once(message).chain(rest));
    Ok(client.streaming(request, path, Raw).await?.into_inner())
}

struct Raw;

impl Codec for Raw {
    type Encode = Vec<u8>;
    type Decode = Bytes;
    type Encoder = Self;
    type Decoder = Self;

    fn encoder(&mut self) -> Self {
        Self
    }

    fn decoder(&mut self) -> Self {
        Self
    }
}

impl Encoder for Raw {
    type Item = Vec<u8>;
    type Error = Status;

    fn encode(&mut self, item: Vec<u8>, buffer: &mut EncodeBuf<'_>) -> Result<(), Status> {
        buffer.put_slice(&item);
        Ok(())
    }
}

impl Decoder for Raw {
    type Item = Bytes;
    type Error = Status;

    fn decode(&mut self, buffer: &mut DecodeBuf<'_>) -> Result<Option<Bytes>, Status> {
        Ok(Some(buffer.copy_to_bytes(buffer.remaining())))
    }
}

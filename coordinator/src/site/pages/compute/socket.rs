//! Upgrades a tab's request to a WebSocket, and frames its messages.

use axum::response::IntoResponse as _;
use futures_util::{SinkExt as _, StreamExt as _, future};
use http::StatusCode;
use hyper::upgrade::{OnUpgrade, Upgraded};
use hyper_util::rt::TokioIo;
use manyhands_core::host::browser::ANONYMOUS;
use manyhands_proto::v1;
use prost::Message as _;
use tokio::sync::mpsc;
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::tungstenite::handshake::derive_accept_key;
use tokio_tungstenite::tungstenite::protocol::{Role, WebSocketConfig};
use tonic::Status;

use crate::config::Browsers;
use crate::rpc::Tab;
use crate::site::visit::{Shown, Visit};

pub(in crate::site) async fn upgrade(v: &Visit) -> Shown {
    let (ground, address) = (&v.ground, v.address());
    let block = match ground.setup.config.browsers {
        Browsers::Off => return Err(v.missing()),
        Browsers::Anonymous => Some(ANONYMOUS),
        Browsers::Independent => ground.shared.config.block(address),
    };
    // Browsers let any page open a WebSocket to any site, and always name the page's origin.
    if v.header("origin") != ground.setup.address {
        return Err(Status::permission_denied("only this site's own page may connect"));
    }
    let upgrade = v.head.extensions.get::<OnUpgrade>().cloned();
    let Some(upgrade) = upgrade.filter(|_| v.header("sec-websocket-version") == "13") else {
        return Err(Status::invalid_argument("this is the address of a WebSocket"));
    };
    let admitted =
        ground.tabs.admit(address).ok_or_else(|| Status::unavailable("too many tabs"))?;
    let (shared, origin) = (std::sync::Arc::clone(&ground.shared), ground.setup.address.clone());
    ground.shared.tasks.spawn(async move {
        let Ok(stream) = upgrade.await else { return };
        let socket = open(stream, shared.config.limits.message_bytes_max).await;
        let ((mut sink, frames), (outbound, mut queue)) = (socket.split(), mpsc::channel(2));
        let inbound = frames.filter_map(|frame| future::ready(decode(frame.ok()))).boxed();
        let write = async move {
            while let Some(message) = queue.recv().await {
                let bytes = v1::SiteMessage { message: Some(message) }.encode_to_vec();
                if sink.send(Message::binary(bytes)).await.is_err() {
                    return;
                }
            }
            drop(sink.close().await);
        };
        tokio::join!(
            Box::pin(Tab { shared, origin, address, block, inbound, outbound }.serve()),
            write
        );
        drop(admitted);
    });
    let accept = derive_accept_key(v.header("sec-websocket-key").as_bytes());
    let headers =
        [("connection", "upgrade"), ("upgrade", "websocket"), ("sec-websocket-accept", &accept)];
    Ok((StatusCode::SWITCHING_PROTOCOLS, headers).into_response())
}

async fn open(stream: Upgraded, bytes_max: usize) -> WebSocketStream<TokioIo<Upgraded>> {
    let config = WebSocketConfig::default().read_buffer_size(16 << 10);
    let config = config.max_message_size(Some(bytes_max)).max_frame_size(Some(bytes_max));
    WebSocketStream::from_raw_socket(TokioIo::new(stream), Role::Server, Some(config)).await
}

/// `None` for a frame that the library answers itself.
fn decode(frame: Option<Message>) -> Option<Result<v1::TabMessage, Status>> {
    Some(match frame {
        Some(Message::Ping(_) | Message::Pong(_)) => return None,
        Some(Message::Binary(bytes)) => v1::TabMessage::decode(bytes)
            .map_err(|error| Status::invalid_argument(error.to_string())),
        Some(_) | None => Err(Status::cancelled("the connection is closed")),
    })
}

//! Upgrades a tab's request to a WebSocket, and frames its messages.

use axum::response::IntoResponse as _;
use futures_util::{SinkExt as _, StreamExt as _, future};
use http::StatusCode;
use hyper::upgrade::{OnUpgrade, Upgraded};
use hyper_util::rt::TokioIo;
use manyhands_proto::v1;
use prost::Message as _;
use tokio::sync::mpsc;
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::tungstenite::handshake::derive_accept_key;
use tokio_tungstenite::tungstenite::protocol::{Role, WebSocketConfig};
use tonic::Status;

use crate::{Browsers, Context, PageResult, TabSocket};

pub(crate) async fn upgrade(cx: &Context) -> PageResult {
    let (site, address) = (&cx.site, cx.address());
    if site.config.browsers == Browsers::Off {
        return Err(cx.not_found());
    }
    // Any page may open a WebSocket to any site, but browsers always send that page's origin.
    if cx.header("origin") != site.address {
        return Err(Status::permission_denied("cross-origin connections are not allowed"));
    }
    let upgrade = cx.head.extensions.get::<OnUpgrade>().cloned();
    let Some(upgrade) = upgrade.filter(|_| cx.header("sec-websocket-version") == "13") else {
        return Err(Status::invalid_argument("this URL accepts only WebSocket connections"));
    };
    let permit = site
        .tabs
        .admit(address)
        .ok_or_else(|| Status::unavailable("too many tabs are connected: try again later"))?;
    let (grid, origin) = (std::sync::Arc::clone(&site.grid), site.address.clone());
    let is_anonymous = site.config.browsers == Browsers::Anonymous;
    let bytes_max = site.info.message_bytes_max;
    site.info.tasks.spawn(async move {
        let Ok(stream) = upgrade.await else { return };
        let socket = open(stream, bytes_max).await;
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
        let socket = TabSocket { origin, address, is_anonymous, inbound, outbound };
        tokio::join!(grid.serve_tab(socket), write);
        drop(permit);
    });
    let accept = derive_accept_key(cx.header("sec-websocket-key").as_bytes());
    let headers =
        [("connection", "upgrade"), ("upgrade", "websocket"), ("sec-websocket-accept", &accept)];
    Ok((StatusCode::SWITCHING_PROTOCOLS, headers).into_response())
}

async fn open(stream: Upgraded, bytes_max: usize) -> WebSocketStream<TokioIo<Upgraded>> {
    let config = WebSocketConfig::default().read_buffer_size(16 << 10);
    let config = config.max_message_size(Some(bytes_max)).max_frame_size(Some(bytes_max));
    WebSocketStream::from_raw_socket(TokioIo::new(stream), Role::Server, Some(config)).await
}

/// Returns `None` for pings and pongs, which the WebSocket library handles.
fn decode(frame: Option<Message>) -> Option<Result<v1::TabMessage, Status>> {
    Some(match frame {
        Some(Message::Ping(_) | Message::Pong(_)) => return None,
        Some(Message::Binary(bytes)) => v1::TabMessage::decode(bytes)
            .map_err(|error| Status::invalid_argument(error.to_string())),
        Some(_) | None => Err(Status::cancelled("the connection is closed")),
    })
}

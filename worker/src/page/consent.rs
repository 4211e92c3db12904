//! The consent page, which asks in a browser before a project is joined.
//!
//! It has the same guard as the worker's page, with a single-use token. It only relays: the browser
//! sends an action, and the caller replies with the view to show.

use std::io;
use std::net::Ipv4Addr;

use axum::body::Body;
use axum::extract::State;
use axum::http::StatusCode;
use axum::http::header::CONTENT_TYPE;
use axum::middleware;
use axum::response::{IntoResponse as _, Response};
use axum::routing::{get, post};
use bytes::Bytes;
use manyhands_net::http_server;
use serde::{Deserialize, Serialize};
use tokio::net::TcpListener;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::task::JoinSet;

use super::guard::{self, Guard};
use super::routes::{HTML, JS, asset, common_assets, json, read_body};
use super::token;
use crate::control::snapshot::Showcase;

/// What the visitor did.
#[derive(Clone, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "action")]
#[expect(missing_debug_implementations, reason = "an invite is a secret")]
pub enum PageAction {
    /// Opened the page.
    Load,
    /// Pasted an invite.
    Invite {
        /// The text as entered.
        text: String,
    },
    /// Agreed.
    Agree,
    /// Declined.
    Decline,
    /// The browser shows the final view, so the server may close.
    Close,
}

/// What the page shows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case", tag = "view")]
pub enum PageView {
    /// Asks for an invite.
    Invite {
        /// The problem with the previous invite; empty at first.
        error: String,
    },
    /// Asks for consent.
    Question {
        /// The coordinator's address.
        place: String,
        /// The name that the project gives itself; may be empty.
        name: String,
        /// The public description of one of its jobs.
        science: Option<Box<Showcase>>,
        /// The coordinator's key.
        key: String,
        /// Headings and their paragraphs.
        terms: Vec<(String, String)>,
    },
    /// The final view.
    Done {
        /// The outcome.
        title: String,
        /// An explanation of the outcome.
        text: String,
    },
}

type Picture = (&'static str, Bytes);
type Call = (PageAction, oneshot::Sender<PageView>);

/// An open consent page. Dropping it closes the page.
#[derive(Debug)]
pub struct ConsentPage {
    address: String,
    calls: mpsc::Receiver<Call>,
    picture: watch::Sender<Option<Picture>>,
    _server: JoinSet<()>,
}

impl ConsentPage {
    /// Opens the page on a free loopback port.
    ///
    /// # Errors
    /// If no port can be bound, or the system provides no random bytes.
    pub async fn open() -> io::Result<Self> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let (local, token) = (listener.local_addr()?, token::generate()?);
        let (sender, calls) = mpsc::channel(1);
        let (picture, current) = watch::channel(None::<Picture>);
        let send_picture = move || {
            let picture = current.borrow().clone().ok_or(StatusCode::NOT_FOUND);
            async move { picture.map(|(media_type, bytes)| ([(CONTENT_TYPE, media_type)], bytes)) }
        };
        let router = common_assets()
            .route("/{token}/picture", get(send_picture))
            .route("/{token}/", asset(HTML, include_str!("consent.html")))
            .route("/{token}/consent.js", asset(JS, include_str!("consent.js")))
            .route("/{token}/action", post(on_action))
            .layer(middleware::from_fn_with_state(Guard::new(local.port(), &token), guard::enforce))
            .with_state(sender);
        let mut server = JoinSet::new();
        server.spawn(http_server::serve(listener, router));
        Ok(Self { address: format!("http://{local}/{token}/"), calls, picture, _server: server })
    }

    /// The page's secret address.
    #[must_use]
    pub fn address(&self) -> &str {
        &self.address
    }

    /// Sets the picture that the question shows, with its media type.
    pub fn set_picture(&self, picture: Option<(&'static str, Bytes)>) {
        self.picture.send_replace(picture);
    }

    /// The visitor's next action, and where to send the view that follows.
    pub async fn next(&mut self) -> Option<(PageAction, oneshot::Sender<PageView>)> {
        self.calls.recv().await
    }
}

async fn on_action(State(calls): State<mpsc::Sender<Call>>, body: Body) -> Response {
    let action = match read_body(body).await.map(|text| serde_json::from_str(&text)) {
        Ok(Ok(action)) => action,
        Ok(Err(_unknown)) => return StatusCode::BAD_REQUEST.into_response(),
        Err(response) => return response,
    };
    let (reply, view) = oneshot::channel();
    drop(calls.send((action, reply)).await);
    match view.await {
        Ok(view) => json(StatusCode::OK, &view),
        Err(_closed) => StatusCode::GONE.into_response(),
    }
}

//! The worker's local web page: live status, controls and settings.
//!
//! Any local program can reach a loopback port, and so can any website through the browser. Every
//! request must therefore carry the *token*, a random part of the URL that is stored in a file only
//! the machine's owner can read. The `Host` header must name this machine, which prevents DNS
//! rebinding, and the `Origin` must not be another site. The page loads no external resources and
//! cannot be framed.
//!
//! `consent` is a separate page that asks for consent before a project is joined. All rendering
//! happens in the browser.

mod consent;
mod guard;
mod preferences;
mod routes;
mod token;

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::sync::Arc;

use manyhands_net::http_server;
use manyhands_os::advice;
use tokio::net::TcpListener;
use tokio::sync::Mutex;
use tokio::task::JoinSet;

pub use self::consent::{ConsentPage, PageAction, PageView};
use self::guard::Guard;
use self::preferences::Preferences;
pub use self::preferences::{add_project, set_preference};
use self::routes::PageState;
use crate::config::Config;
use crate::control::AgentHandle;

/// A free loopback port, used unless the settings give an address.
const ANY_PORT: SocketAddr = SocketAddr::new(std::net::IpAddr::V4(Ipv4Addr::LOCALHOST), 0);

/// The web page, whose server starts on demand.
#[derive(Debug)]
pub(crate) struct Page {
    /// The data folder, which has the token and the project list.
    folder: PathBuf,
    listen: Option<SocketAddr>,
    handle: AgentHandle,
    preferences: Arc<Preferences>,
    running: Mutex<Option<RunningServer>>,
}

#[derive(Debug)]
struct RunningServer {
    url: String,
    /// Dropping this stops the server.
    _server: JoinSet<()>,
}

/// Why the page cannot be opened.
#[derive(Debug, thiserror::Error)]
enum PageError {
    #[error(
        "cannot open the worker's page on {listen}: {} (see `listen` under `[page]` in the \
         settings)",
        advice::listen(source)
    )]
    Listen { listen: SocketAddr, source: io::Error },
    #[error(transparent)]
    Token(#[from] token::TokenError),
}

impl Page {
    pub(crate) fn new(config: &Config, folder: PathBuf, handle: AgentHandle) -> Self {
        let preferences = Arc::new(Preferences::new(config.clone()));
        Self { folder, listen: config.page, handle, preferences, running: Mutex::default() }
    }

    /// Opens the page if necessary, and returns its URL or an error message.
    pub(crate) async fn url_or_error(self: Arc<Self>) -> String {
        self.open().await.unwrap_or_else(|error| error.to_string())
    }

    /// Opens the page if the settings give an address for it.
    pub(crate) async fn open_if_configured(&self) {
        if self.listen.is_some()
            && let Err(error) = self.open().await
        {
            tracing::warn!("{error}");
        }
    }

    /// Starts the server unless it is running, and returns the URL including the token.
    async fn open(&self) -> Result<String, PageError> {
        let mut running = self.running.lock().await;
        if let Some(running) = &*running {
            return Ok(running.url.clone());
        }

        let token = token::load_or_create(&self.folder)?;
        let listen = self.listen.unwrap_or(ANY_PORT);
        let listen_error = |source| PageError::Listen { listen, source };
        let listener = TcpListener::bind(listen).await.map_err(listen_error)?;
        let local_address = listener.local_addr().map_err(listen_error)?;
        let url = format!("http://{local_address}/{token}/");
        let state = PageState {
            handle: self.handle.clone(),
            preferences: Arc::clone(&self.preferences),
            data_folder: self.folder.clone(),
        };
        let mut server = JoinSet::new();
        let router = routes::router(state, Guard::new(local_address.port(), &token));
        server.spawn(http_server::serve(listener, router));
        *running = Some(RunningServer { url: url.clone(), _server: server });
        Ok(url)
    }
}

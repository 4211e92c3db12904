//! Fixtures for this crate's unit tests.

use std::net::SocketAddr;
use std::path::PathBuf;

use manyhands_core::base::key::Key;
use manyhands_net::link::{Bounds, Incoming, server_config};
use manyhands_proto::identity::Identity;
use tokio::net::TcpListener;
use tokio::task::JoinSet;
use tonic::service::Routes;
use tonic::transport::Server;

use crate::config::RawConfig;

pub(crate) const PLAIN_INVITE: &str = "manyhands+plain://127.0.0.1:7654/";

pub(crate) fn identity(seed: u8) -> Identity {
    Identity::from_seed(&[seed; 32])
}

pub(crate) fn key(seed: u8) -> Key {
    Key(*identity(seed).public_key().as_bytes())
}

/// The required settings only, with `path` as the settings file.
pub(crate) fn minimal_settings(path: impl Into<PathBuf>) -> RawConfig {
    let (invite, data_dir) = (Some(PLAIN_INVITE.parse().unwrap()), Some("d".into()));
    RawConfig { invite, data_dir, settings: Some(path.into()), ..RawConfig::default() }
}

/// Serves `routes` over TLS on loopback as `identity(seed)`, until the returned task is dropped.
pub(crate) async fn serve(seed: u8, routes: Routes) -> (SocketAddr, JoinSet<()>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let (address, config) =
        (listener.local_addr().unwrap(), server_config(&identity(seed)).unwrap());
    let incoming = Incoming::tls(listener, config, Bounds::default());
    let (server, mut task) = (Server::builder().add_routes(routes), JoinSet::new());
    task.spawn(async move { server.serve_with_incoming(incoming).await.unwrap() });
    (address, task)
}

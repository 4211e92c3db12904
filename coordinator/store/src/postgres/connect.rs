//! Connects to the writable server among those that a database URL lists.
//!
//! Each address has its own timeout, which also covers TLS and authentication. The address that
//! last worked is tried first, so an unresponsive server delays only the first connection after a
//! failover.

use std::net::IpAddr;

use tokio::task::AbortHandle;
use tokio::time::timeout;
use tokio_postgres::config::Host;
use tokio_postgres::{Client, SimpleQueryMessage};

use super::error::{Outage, describe, failed};
use super::runtime::RUNTIME;
use super::url::{DatabaseUrl, Server};
use crate::sql::Result;

/// Terminates a backend that is read-only by a role or database setting. The setting lasts as long
/// as the backend, which a pooler would otherwise reuse.
const END_READ_ONLY_BACKEND: &str = "
    select pg_terminate_backend(pg_backend_pid()) from pg_settings
    where name = 'default_transaction_read_only' and setting = 'on'
    and source <> 'configuration file'";

/// Why one address cannot be used.
type Refusal = (Outage, String);

/// A raw connection without session settings. Dropping it closes the socket.
pub(super) struct Link {
    pub(super) client: Client,
    pub(super) server: Server,
    task: AbortHandle,
}

impl Link {
    pub(super) async fn open(url: &DatabaseUrl, application: &str) -> Result<Self> {
        let (mut refusals, servers) = (Vec::new(), url.servers());
        for server in &servers {
            match Self::open_any_address(url, server, application).await {
                Ok(link) => {
                    url.prefer(&link.server);
                    return Ok(link);
                }
                Err((outage, cause)) if servers.len() > 1 => {
                    refusals.push((outage, format!("{server}: {cause}")));
                }
                Err(refusal) => refusals.push(refusal),
            }
        }
        let (outages, causes): (Vec<_>, Vec<_>) = refusals.into_iter().unzip();
        let is_read_only = outages.iter().all(|it| *it == Outage::ReadOnly);
        let outage = if is_read_only { Outage::ReadOnly } else { Outage::Unreachable };
        Err(outage.error(format!("cannot connect to {url}: {}", causes.join("; "))))
    }

    async fn open_any_address(
        url: &DatabaseUrl,
        server: &Server,
        application: &str,
    ) -> std::result::Result<Self, Refusal> {
        let limit = url.connect_timeout();
        let timeout_error =
            || (Outage::Unreachable, format!("no response within {} s", limit.as_secs()));
        let mut refusal =
            (Outage::Unreachable, "the host name does not resolve to an address".to_owned());
        let mut addresses =
            timeout(limit, resolve(server)).await.map_err(|_elapsed| timeout_error())??;
        addresses.sort_by_key(|it| !url.is_preferred(it));
        for server in addresses {
            match timeout(limit, Self::open_address(url, server, application)).await {
                Ok(Ok(link)) => return Ok(link),
                Ok(Err(refused)) => refusal = refused,
                Err(_elapsed) => refusal = timeout_error(),
            }
        }
        Err(refusal)
    }

    async fn open_address(
        url: &DatabaseUrl,
        server: Server,
        application: &str,
    ) -> std::result::Result<Self, Refusal> {
        let unreachable = |cause: String| (Outage::Unreachable, cause);
        let tls = url.tls().map_err(unreachable)?;
        let connected = url.config(&server, application).connect(tls).await;
        let (client, connection) = connected.map_err(|error| unreachable(describe(&error)))?;
        let link = Self { client, server, task: RUNTIME.spawn(connection).abort_handle() };
        let read_only = link.text("show transaction_read_only").await;
        if read_only.map_err(|it| unreachable(it.to_string()))? == "on" && url.needs_writes() {
            drop(link.client.batch_execute(END_READ_ONLY_BACKEND).await);
            return Err((Outage::ReadOnly, "it is read-only".to_owned()));
        }
        Ok(link)
    }

    /// Returns the first value of the result. Uses no prepared statement, so any pooler accepts it.
    pub(super) async fn text(&self, sql: &str) -> Result<String> {
        let messages = self.client.simple_query(sql).await.map_err(failed)?;
        let first = messages.iter().find_map(|message| match message {
            SimpleQueryMessage::Row(row) => row.get(0),
            _ => None,
        });
        Ok(first.unwrap_or_default().to_owned())
    }

    /// Closes the socket, which rolls an open transaction back.
    pub(super) fn close(&self) {
        self.task.abort();
    }
}

impl Drop for Link {
    fn drop(&mut self) {
        self.close();
    }
}

/// Resolves the host name, returning one `Server` per address.
async fn resolve(server: &Server) -> std::result::Result<Vec<Server>, Refusal> {
    match (&server.host, server.address) {
        (Host::Tcp(name), None) => {
            let result = tokio::net::lookup_host((name.as_str(), server.port)).await;
            let result = result.map_err(|error| (Outage::Unreachable, error.to_string()))?;
            let at = |address: IpAddr| Server { address: Some(address), ..server.clone() };
            Ok(result.map(|it| at(it.ip())).collect())
        }
        _ => Ok(vec![server.clone()]),
    }
}

//! `manyhands coordinator`: run a grid.

mod meter;
mod migrate;
mod reconcile;
mod storage;
mod upkeep;
mod uploaded;

use std::net::SocketAddr;
use std::path::PathBuf;

use clap::Args;
use manyhands_coordinator::{
    Config, ConfigError, Coordinator as Server, Network, RunError, SiteConfig,
};

use self::storage::Storage;
use self::upkeep::Action;
use crate::context::{Context, shown};
use crate::failure::Failure;
use crate::signals::Signals;
use crate::typed::typed;

/// Run a coordinator, the server of a grid
///
/// By default it keeps everything in one folder. It prints its address and key when it is ready.
#[derive(Debug, Args)]
#[command(
    after_help = "Example: manyhands coordinator --data grid --listen 0.0.0.0:7654",
    args_conflicts_with_subcommands = true
)]
pub(crate) struct Coordinator {
    #[command(subcommand)]
    action: Option<Action>,
    #[command(flatten)]
    storage: Storage,
    /// Where other coordinators on the same database reach this one [default: the address of
    /// --listen]
    #[arg(long, value_name = "HOST[:PORT]", env = "MANYHANDS_ADVERTISE")]
    advertise: Option<String>,
    /// Address and port to listen on; port 0 takes a free one
    #[arg(long, value_name = "ADDR", value_parser = typed::<SocketAddr>)]
    listen: Option<SocketAddr>,
    /// Address and port for a monitoring system: /metrics, /live and /ready by plain HTTP
    #[arg(long, value_name = "ADDR", value_parser = typed::<SocketAddr>)]
    monitor: Option<SocketAddr>,
    /// Address and port for the project's site: pages that say what it is for, how to join, and what it computes
    #[arg(long, value_name = "ADDR", value_parser = typed::<SocketAddr>)]
    site: Option<SocketAddr>,
    /// The record of the project's coordinators, from `manyhands project sign`; a copy is kept in the data folder
    #[arg(long, value_name = "FILE")]
    record: Option<PathBuf>,
    /// A network of yours, in which each host counts as a volunteer. The hosts of any other public /24 (IPv6: /48)
    /// count as one volunteer together. Can be given several times
    #[arg(long, value_name = "CIDR")]
    own_network: Vec<Network>,
}

impl Coordinator {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        match self.action {
            Some(action) => action.run(context).await,
            None => self.serve(context).await,
        }
    }

    async fn serve(self, context: &Context) -> Result<(), Failure> {
        let config = self.config()?;
        let (data, open) = (config.data_dir.clone(), config.open_enrolment);
        // Whoever reads the address may ask it to stop from then on.
        let mut signals = Signals::listen()?;
        let server = Server::start(config).await?.with_job_reader(uploaded::read);
        let (terminal, invite) = (context.terminal, server.invite().clone());
        if let Some(site) = server.site() {
            terminal.note(&format!("the project's site: {site}"));
        }
        // Alone on standard output, for scripts to read.
        terminal.line(&invite.to_string())?;
        if open {
            terminal.note(&format!("anyone may lend a machine: manyhands worker --join {invite}"));
        } else {
            let data = shown(&data);
            terminal.note(&format!("invite people: manyhands invite --data {data} --role worker"));
        }
        Ok(server.serve(async move { signals.next().await }).await?)
    }

    /// The file, with what the command line says on top.
    fn config(self) -> Result<Config, Failure> {
        let mut config = self.storage.config()?;
        config.advertise = self.advertise.or(config.advertise);
        config.listen = self.listen.unwrap_or(config.listen);
        config.monitor = self.monitor.or(config.monitor);
        if let Some(listen) = self.site {
            let site = config.site.unwrap_or_else(|| SiteConfig::on(listen));
            config.site = Some(SiteConfig { listen, ..site });
        }
        config.record = self.record.or(config.record);
        config.own_networks.extend(self.own_network);
        match config.flaw() {
            None => Ok(config),
            Some((key, reason)) => Err(Failure::bad_input(format!("`{key}`: {reason}"))),
        }
    }
}

impl From<ConfigError> for Failure {
    fn from(error: ConfigError) -> Self {
        Self::bad_input(error.to_string())
    }
}

impl From<RunError> for Failure {
    fn from(error: RunError) -> Self {
        Self::failed(error.to_string())
    }
}

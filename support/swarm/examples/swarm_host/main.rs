//! A single swarm host for benchmarks: an origin that seeds a file, or a peer that downloads it.
//!
//! ```text
//! swarm_host prepare   writes the file's digest and size to `$SW_OUT/blob.note`
//! swarm_host tracker   only creates `./ready`, because the origin acts as the tracker
//! swarm_host origin    seeds the file, and creates `./ready` once it is listening
//! swarm_host leech     downloads the file to `./out`, writes the number of banned peers to
//!                      `./blamed`, creates `./done`, and continues to upload
//! swarm_host poison    serves corrupt data
//! ```
//!
//! With `SW_UPLOAD=half`, uploads are limited to half of the measured capacity, and `./uplink`
//! reports the rate. `worker/benches/swarm.sh` sets the other variables: see [`Config`].
//!
//! Keys are derived from host numbers, so that they need not be distributed. This is insecure, and
//! only suitable for tests.

mod poison;
mod records;

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use std::{env, fs};

use manyhands_core::base::digest::Digest;
use manyhands_core::swarm::UploadLimit;
use manyhands_net::link::{self, Address, Bounds, Incoming};
use manyhands_proto::identity::{Identity, PublicKey};
use manyhands_swarm::{Blob, Pacer, PeerDirectory, Settings, Swarm};
use tokio::net::TcpListener;
use tonic::transport::Server;

/// The port on which every host listens.
const PORT: u16 = 7_700;

/// The host number from which the origin's key is derived.
const ORIGIN: u8 = 0;

fn identity(number: u8) -> Identity {
    Identity::from_seed(&[number; 32])
}

type BoxError = Box<dyn std::error::Error + Send + Sync>;

/// The benchmark's configuration, from environment variables.
struct Config {
    file: PathBuf,
    out: PathBuf,
    /// This host's number, or `None` for the origin.
    number: Option<u8>,
    ip: String,
    origin_ip: String,
    /// The numbers of the hosts that accept no incoming connections.
    outbound_only: Vec<u8>,
    upload_limit: Option<UploadLimit>,
}

impl Config {
    fn from_env() -> Self {
        let var = |name: &str| env::var(name).unwrap_or_default();
        let outbound_only = var("SW_DIALOUT");
        Self {
            file: var("SW_FILE").into(),
            out: var("SW_OUT").into(),
            outbound_only: outbound_only
                .split_whitespace()
                .filter_map(|n| n.parse().ok())
                .collect(),
            number: var("SW_I").parse().ok(),
            upload_limit: (var("SW_UPLOAD") == "half").then_some(UploadLimit::HalfOfMeasured),
            ip: var("SW_IP"),
            origin_ip: var("SW_ORIGIN_IP"),
        }
    }

    fn identity(&self) -> Identity {
        identity(self.number.unwrap_or(ORIGIN))
    }

    fn origin(&self) -> Result<(Address, PublicKey), BoxError> {
        let address = format!("{}:{PORT}", self.origin_ip).parse()?;
        Ok((address, identity(ORIGIN).public_key()))
    }

    fn metadata_path(&self) -> PathBuf {
        self.out.join("blob.note")
    }

    /// Reads the digest and size that `prepare` wrote.
    fn blob(&self) -> Result<(Digest, u64), BoxError> {
        let metadata = fs::read_to_string(self.metadata_path())?;
        let (digest, size_bytes) = metadata.split_once(' ').ok_or("blob.note is malformed")?;
        Ok((digest.parse()?, size_bytes.parse()?))
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), BoxError> {
    tracing_subscriber::fmt().with_env_filter(env::var("SW_TRACE").unwrap_or_default()).init();
    let config = Config::from_env();
    match env::args().nth(1).as_deref() {
        Some("prepare") => prepare(&config),
        Some("tracker") => Ok(fs::write("ready", "")?),
        Some("origin") => origin(&config).await,
        Some("leech") => leech(&config).await,
        Some("poison") => poison::run(&config).await,
        _ => Err("usage: swarm_host prepare|tracker|origin|leech|poison".into()),
    }
}

fn prepare(config: &Config) -> Result<(), BoxError> {
    let content = fs::read(&config.file)?;
    Ok(fs::write(config.metadata_path(), format!("{} {}", Digest::of(&content), content.len()))?)
}

async fn origin(config: &Config) -> Result<(), BoxError> {
    let (digest, _) = config.blob()?;
    let blob = Blob::complete(&config.file, Path::new("outboard"), digest)?;
    let budget_bytes = blob.geometry().size_bytes() / 16 * 17;
    let tracker = Arc::new(Mutex::new(records::tracker(config)?));
    let swarm = swarm(config, PeerDirectory::Tracker(tracker));
    swarm.seed(blob, budget_bytes)?;
    let listener = listener(config).await?;
    fs::write("ready", "")?;
    serve(config, &swarm, listener).await
}

async fn leech(config: &Config) -> Result<(), BoxError> {
    let (digest, size_bytes) = config.blob()?;
    let swarm = swarm(config, PeerDirectory::Table(Arc::new(Mutex::new(records::table(config)))));
    let listener = listener(config).await?;
    let blob = Blob::partial(Path::new("out"), Path::new("outboard"), digest, size_bytes)?;
    swarm.share(blob, &[config.origin()?])?;
    let download = async {
        swarm.wait_until_complete(digest).await?;
        let banned = swarm.status(digest).map_or(0, |status| status.blamed.len());
        fs::write("blamed", format!("{banned}\n"))?;
        fs::write("done", "")?;
        std::future::pending::<Result<(), BoxError>>().await
    };
    tokio::select! {
        result = serve(config, &swarm, listener) => result,
        result = download => result,
    }
}

fn swarm(config: &Config, directory: PeerDirectory) -> Swarm {
    let identity = config.identity();
    let pace = Arc::new(Pacer::new(config.upload_limit));
    Swarm::new(Settings { identity, known: directory, is_near_only: false, pace })
}

async fn listener(config: &Config) -> Result<TcpListener, BoxError> {
    Ok(TcpListener::bind(SocketAddr::new(config.ip.parse()?, PORT)).await?)
}

async fn serve(config: &Config, swarm: &Swarm, listener: TcpListener) -> Result<(), BoxError> {
    let tls = link::server_config(&config.identity())?;
    let incoming = Incoming::tls(listener, tls, Bounds::default());
    let server = Server::builder().add_service(swarm.service()).serve_with_incoming(incoming);
    tokio::select! {
        result = server => Ok(result?),
        result = report_uplink(swarm) => result,
    }
}

/// Every second, writes the upload limit and the measured capacity to `./uplink`, in bytes/s.
async fn report_uplink(swarm: &Swarm) -> Result<(), BoxError> {
    let mut ticks = tokio::time::interval(Duration::from_secs(1));
    while let Some(uplink) = swarm.uplink() {
        let measured = uplink.measured_bytes_per_s.unwrap_or_default();
        fs::write("uplink", format!("{} {measured}\n", uplink.bytes_per_s))?;
        ticks.tick().await;
    }
    std::future::pending().await
}

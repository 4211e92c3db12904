//! `manyhands peers`: lists a worker's peers and its traffic with them. The worker sends a
//! [`PeersView`] for each project, whose documentation explains the fields.

use clap::Args;
use manyhands_console::failure::Failure;
use manyhands_console::terminal::{Terminal, plain};
use manyhands_worker::control::{self, Request};
use manyhands_worker::{PeerView, PeersView, UploadView};

use crate::context::Context;
use crate::selector::WorkerSelector;

/// List the peers of this machine's worker, and its traffic with them
///
/// SOURCE is how the worker discovered the peer: from the coordinator, from another peer, on the
/// local network (lan), from an earlier run (disk), or through an incoming connection. Files are
/// shared in parts, and PIECES is how many parts the peer has. Each project has a separate list.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands peers")]
pub struct Peers {
    #[command(flatten)]
    worker: WorkerSelector,
    /// Print JSON
    #[arg(long)]
    json: bool,
}

/// Length of an abbreviated key.
const KEY_DIGITS: usize = 12;

impl Peers {
    /// Runs the command.
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let folder = self.worker.folder(context)?;
        let response = control::call(&folder, Request::Peers).await.map_err(Failure::failed)?;
        let views: Vec<PeersView> = serde_json::from_str(&response).map_err(|_other| {
            Failure::failed(format!("cannot list the worker's peers: {}", plain(response.trim())))
        })?;
        if self.json {
            return context.terminal.json(&views);
        }
        for view in &views {
            if views.len() > 1 {
                context.terminal.line(&format!("project {}", plain(&view.project)))?;
            }
            show(view, context.terminal)?;
        }
        Ok(())
    }
}

fn show(view: &PeersView, terminal: Terminal) -> Result<(), Failure> {
    for line in summary(view) {
        terminal.line(&line)?;
    }
    if view.peers.is_empty() {
        return Ok(());
    }
    let rows: Vec<Vec<String>> = view.peers.iter().map(row).collect();
    let titles = [
        "PEER",
        "ROLE",
        "SOURCE",
        "NETWORK",
        "ADDRESS",
        "LAST SEEN",
        "PIECES",
        "SENT",
        "RECEIVED",
        "NOTE",
    ];
    terminal.table(&titles, &rows)
}

fn summary(view: &PeersView) -> Vec<String> {
    let mode = match view.mode.as_str() {
        "off" => "file sharing is off: all files come from the coordinator".to_owned(),
        "lan" => "sharing files with workers on the local network".to_owned(),
        _ => "sharing files with all workers of the project".to_owned(),
    };
    let reachability = match &view.reached_at {
        Some(address) => format!("reachable by peers at {address}"),
        None => "not reachable by peers: the coordinator has not been able to connect".to_owned(),
    };
    let blobs = format!(
        "shared files: {}; downloaded directly from the coordinator: {}",
        view.blobs.len(),
        bytes(view.whole_bytes) // downloaded directly, outside a swarm
    );
    if view.mode == "off" {
        return vec![mode, blobs];
    }
    let upload = view.upload.as_ref().map(upload);
    [mode, reachability].into_iter().chain(upload).chain([blobs]).collect()
}

fn upload(view: &UploadView) -> String {
    let rate = |per_second: u64| format!("{}/s", bytes(per_second));
    let UploadView { now: current_rate, most: max_rate, measured } = *view;
    let limit = match (max_rate, measured.map(rate)) {
        (None, _) => "upload speed not measured yet".to_owned(),
        (Some(max), None) => format!("limit {}", rate(max)),
        (Some(max), Some(uplink)) => {
            format!("limit {}, half of the {uplink} upload speed", rate(max))
        }
    };
    format!("upload to other networks: {} ({limit})", rate(current_rate))
}

fn row(peer: &PeerView) -> Vec<String> {
    let last_seen = match peer.answered_ms_ago {
        Some(ms) => format!("{} ago", manyhands_core::base::time::Span(ms / 1_000 * 1_000)),
        None => "-".to_owned(),
    };
    let note = match (peer.is_banned(), peer.failures) {
        (true, _) => "blocked: sent corrupt data".to_owned(),
        (false, 0) => String::new(),
        (false, failures) => format!("failed connections: {failures}"),
    };
    vec![
        plain(&peer.key.chars().take(KEY_DIGITS).collect::<String>()),
        plain(&peer.role),
        plain(&peer.known_from), // how the peer was discovered
        plain(&peer.reach),
        plain(peer.address.as_deref().unwrap_or("-")),
        last_seen,
        format_pieces(peer),
        bytes(peer.sent_bytes),
        bytes(peer.received_bytes),
        note,
    ]
}

fn format_pieces(peer: &PeerView) -> String {
    let (held, total) = peer.holds.iter().fold((0_u64, 0_u64), |(held, total), blob| {
        (held + u64::from(blob.held), total + u64::from(blob.pieces))
    });
    if total == 0 { "-".to_owned() } else { format!("{held} of {total}") }
}

fn bytes(bytes: u64) -> String {
    match bytes {
        0..10_240 => format!("{bytes} B"),
        10_240..10_485_760 => format!("{} KiB", bytes >> 10),
        _ => format!("{} MiB", bytes >> 20),
    }
}

#[cfg(test)]
mod tests {
    use manyhands_worker::BlobView;

    use super::*;

    fn peer() -> PeerView {
        let blob = |held| BlobView { digest: "d".to_owned(), held, pieces: 64 };
        PeerView {
            key: "ivwhxdfoakdtjjz3jfchp7bcv5".to_owned(),
            role: "worker".to_owned(),
            known_from: "lan".to_owned(),
            reach: "site".to_owned(),
            address: None,
            answered_ms_ago: Some(61_234),
            failures: 0,
            sent_bytes: 10_239,
            received_bytes: 20 << 20,
            holds: vec![blob(64), blob(3)],
            is_blamed: true,
        }
    }

    #[test]
    fn row_shows_key_pieces_traffic_and_note() {
        let row = row(&peer());
        assert_eq!(row[0], "ivwhxdfoakdt");
        assert_eq!(row[6..], ["67 of 128", "10239 B", "20 MiB", "blocked: sent corrupt data"]);
        let other = PeerView { is_blamed: false, failures: 2, holds: Vec::new(), ..peer() };
        assert_eq!(super::row(&other)[6..], ["-", "10239 B", "20 MiB", "failed connections: 2"]);
    }

    #[test]
    fn upload_line_explains_the_limit() {
        let describe = |now, most, measured| upload(&UploadView { now, most, measured });
        assert_eq!(
            describe(65_536, None, None),
            "upload to other networks: 64 KiB/s (upload speed not measured yet)"
        );
        assert_eq!(
            describe(65_536, Some(1 << 20), None),
            "upload to other networks: 64 KiB/s (limit 1024 KiB/s)"
        );
        assert_eq!(
            describe(1 << 20, Some(1 << 20), Some(2 << 20)),
            "upload to other networks: 1024 KiB/s (limit 1024 KiB/s, half of the 2048 KiB/s \
             upload speed)"
        );
    }

    #[test]
    fn summary_omits_reachability_when_sharing_is_off() {
        let view = PeersView {
            project: "primes".to_owned(),
            mode: "off".to_owned(),
            reached_at: None,
            whole_bytes: 5,
            upload: None,
            blobs: Vec::new(),
            peers: Vec::new(),
        };
        let lines = summary(&view);
        assert_eq!(lines[1], "shared files: 0; downloaded directly from the coordinator: 5 B");
        assert_eq!(lines.len(), 2);
    }
}

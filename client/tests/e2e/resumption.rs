//! A worker dies during a long unit, and another worker resumes it from its checkpoint.

use manyhands_net::link;
use manyhands_proto::identity::Identity;
use manyhands_proto::invite::{Invite, Token};
use manyhands_proto::v1;
use manyhands_proto::v1::coordinator_message::Message as Incoming;
use manyhands_proto::v1::work_client::WorkClient;
use manyhands_proto::v1::worker_message::Message as Outgoing;
use manyhands_test_support::messages;
use tokio::sync::mpsc;
use tokio_stream::StreamExt as _;
use tokio_stream::wrappers::ReceiverStream;

use crate::grid::{Grid, JobNumber};
use crate::process::TIMEOUT;

/// Takes several seconds. 2^40009 - 1 is composite, so its residue shows whether every step ran.
const EXPONENT: u32 = 40_009;

/// A worker that shuts down checkpoints its unit and returns the lease.
#[test]
fn stopped_worker_hands_over_its_unit_immediately() {
    let mut grid = Grid::start();
    grid.add_worker("ada", "ada", "");
    let job = submit(&grid, "handed over");
    grid.wait_until(|grid| grid.status("ada")["slots"][0]["work"]["replica"] == "1/0.0");
    grid.stop_worker("ada");
    assert_eq!(grid.job(job)["replicas_leased"], 0);
    grid.add_worker("grace", "grace", "");
    grid.finish(job);
}

#[test]
fn killed_workers_unit_resumes_from_its_checkpoint_on_another_host() {
    let mut grid = Grid::start();
    grid.add_worker("ada", "ada", "checkpoint_interval = \"1 s\"");
    let blobs = blobs(&grid);
    let job = submit(&grid, "interrupted");
    // Once the second checkpoint is uploaded, the first has been registered with the coordinator.
    grid.wait_until(|grid| self::blobs(grid) >= blobs + 4);
    grid.crash_worker("ada");

    // The next host must be offered a checkpoint.
    let step = offered_step(&grid.invite(&["--role", "worker", "--volunteer", "peek"]));
    assert!(step > 0, "the unit restarted from the beginning");

    grid.add_worker("grace", "grace", "");
    let resumed = grid.finish(job);
    // Computes the same unit without interruption, for comparison.
    let straight = submit(&grid, "straight");
    let straight = grid.finish(straight);
    assert_eq!(resumed["0-result.txt"], straight["0-result.txt"]);
    let text = String::from_utf8_lossy(&resumed["0-result.txt"]);
    assert!(text.starts_with("p=40009 composite residue=0x"), "{text}");
}

fn submit(grid: &Grid, name: &str) -> JobNumber {
    let module = concat!(env!("CARGO_MANIFEST_DIR"), "/../tasks/wasm/mersenne.wasm");
    let text = format!(
        "name = {name:?}\nmodule = {module:?}\nargs = [\"{EXPONENT}\"]\n\
         outputs = [\"result.txt\"]\nmemory = \"64 MiB\"\n\
         [quorum]\nsize = 1\n[limits]\nlease = \"10 s\"\n"
    );
    grid.submit_text(&text)
}

/// The number of complete blobs on the coordinator, excluding partial uploads and piece hashes.
pub(crate) fn blobs(grid: &Grid) -> usize {
    let files = crate::grid::files(&grid.path("coordinator/blobs"));
    let is_digest = |name: &str| name.chars().filter(char::is_ascii_hexdigit).count() == 64;
    files.keys().filter(|name| is_digest(name) && name.len() == "ab/".len() + 62).count()
}

/// Enrols a host, leases the unit and aborts it. Returns the step from which it would resume.
pub(crate) fn offered_step(invite: &str) -> u64 {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let peek = async { tokio::time::timeout(TIMEOUT, peek(invite)).await };
    runtime.block_on(peek).expect("the unit is offered in time")
}

async fn peek(invite: &str) -> u64 {
    let invite: Invite = invite.parse().unwrap();
    let identity = Identity::generate().unwrap();
    let channel = link::connect(invite.endpoint(), &identity).await.unwrap();
    let mut work = WorkClient::new(channel);
    let capabilities = v1::Capabilities {
        slots: 1,
        profiles: vec![manyhands_prepare::PROFILE],
        ..messages::capabilities()
    };
    let enrol = messages::enrolment("peek", invite.token().map(Token::as_str).unwrap());
    let enrol = v1::EnrolRequest { capabilities: Some(capabilities.clone()), ..enrol };
    work.enrol(enrol).await.unwrap();
    let (sender, messages) = mpsc::channel(8);
    let send = async |message| {
        sender.send(v1::WorkerMessage { message: Some(message) }).await.unwrap();
    };
    send(Outgoing::Hello(v1::Hello { capabilities: Some(capabilities), ..Default::default() }))
        .await;
    send(Outgoing::Want(v1::Want { leases: 1, ..Default::default() })).await;
    let mut stream = work.attach(ReceiverStream::new(messages)).await.unwrap().into_inner();
    let lease = loop {
        let message = stream.next().await.unwrap().unwrap().message;
        if let Some(Incoming::Leases(leases)) = message {
            break leases.leases.into_iter().next().unwrap();
        }
    };
    let step = lease.resume.map_or(0, |checkpoint| checkpoint.step);
    let outcome = v1::report::Outcome::Aborted(v1::Aborted::default());
    let report =
        v1::Report { replica: lease.replica, outcome: Some(outcome), ..Default::default() };
    send(Outgoing::Reports(v1::Reports { batch: 1, reports: vec![report], ..Default::default() }))
        .await;
    while let Some(Ok(message)) = stream.next().await {
        if matches!(message.message, Some(Incoming::Acknowledged(_))) {
            break;
        }
    }
    step
}

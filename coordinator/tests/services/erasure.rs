//! A host can export and erase its own data, and only its own.

use std::fs;
use std::path::Path;

use manyhands_core::base::digest::Digest;
use manyhands_core::base::time::Span;
use manyhands_proto::pushback::pushback;
use manyhands_proto::v1;
use manyhands_test_support::messages::{capabilities, enrolment, success};
use tonic::{Code, Status};

use crate::grid::{Client, Grid, fresh_identity, manifest};
use crate::worker::Worker;

const NICKNAME: &str = "attic-of-the-countess";
const VOLUNTEER: &str = "ada-of-the-engine";

/// Enrols and attaches a host with `NICKNAME` and `VOLUNTEER`.
async fn named_host(grid: &Grid) -> Worker {
    let token = grid.token(v1::Role::Host, VOLUNTEER).await;
    let mut client = Client::new(grid, fresh_identity()).await;
    client.work.enrol(enrolment(NICKNAME, &token)).await.unwrap();
    Worker::attach(client, Vec::new()).await.unwrap()
}

async fn export_data(client: &mut Client) -> Result<v1::KeptReply, Status> {
    Ok(client.work.kept(v1::KeptRequest {}).await?.into_inner())
}

async fn forget(client: &mut Client) -> Result<v1::ForgetReply, Status> {
    Ok(client.work.forget(v1::ForgetRequest {}).await?.into_inner())
}

async fn hosts(grid: &Grid) -> Vec<v1::Host> {
    let page = v1::HostsRequest { after: 0, limit: 0 };
    grid.operator().await.admin.hosts(page).await.unwrap().into_inner().hosts
}

/// Whether any database file contains `text`.
fn is_in_database(folder: &Path, text: &str) -> bool {
    let files = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let mut files = files.filter(|path| path.is_file());
    files.any(|path| fs::read(path).unwrap().windows(text.len()).any(|it| it == text.as_bytes()))
}

#[tokio::test]
async fn host_exports_only_its_own_data() {
    let grid = Grid::start().await;
    let mut scientist = grid.scientist().await;
    scientist.submit(&manifest("seen", 1)).await;
    let mut worker = named_host(&grid).await;
    let replica = worker.lease().await;
    let data = export_data(&mut worker.client).await.unwrap();
    let host = data.host.unwrap();
    assert_eq!((host.id, host.nickname.as_str(), host.leases), (worker.host, NICKNAME, 1));
    assert_eq!(data.volunteer_name, VOLUNTEER);
    assert_eq!(host.capabilities, Some(capabilities()));
    assert_eq!(host.key, worker.client.identity.public_key().as_bytes().as_slice());
    assert!(host.connected && data.enrolled_at_ms > 0 && host.seen_at_ms >= data.enrolled_at_ms);
    assert_eq!((data.block.as_str(), data.has_contradicted), ("", false), "no block on loopback");
    assert_eq!(worker.report(vec![success(replica, b"x")]).await, []);

    // Keys without a host have no data, not even the scientist's or the operator's.
    let mut operator = grid.operator().await;
    let mut outsider = Client::new(&grid, fresh_identity()).await;
    for other in [&mut scientist, &mut operator, &mut outsider] {
        assert_eq!(export_data(other).await.unwrap_err().code(), Code::NotFound);
    }
    let mut other = grid.host().await;
    let other_export = export_data(&mut other.client).await.unwrap();
    assert_eq!(other_export.host.unwrap().id, other.host);
    grid.stop().await;
}

#[tokio::test]
async fn key_can_erase_only_its_own_host() {
    let grid = Grid::start().await;
    let (mut worker, mut other) = (named_host(&grid).await, grid.host().await);
    let mut operator = grid.operator().await;
    let mut outsider = Client::new(&grid, fresh_identity()).await;
    for client in [&mut operator, &mut outsider] {
        let refused = forget(client).await.unwrap_err();
        assert_eq!(refused.code(), Code::NotFound, "{refused}");
        assert!(refused.message().contains("no data is stored"), "{refused}");
    }
    assert_eq!(forget(&mut other.client).await.unwrap().host, other.host);
    let list = hosts(&grid).await;
    let names: Vec<&str> = list.iter().map(|host| host.nickname.as_str()).collect();
    assert_eq!(names, [NICKNAME, "forgotten"]);
    assert!(worker.is_silent().await, "the other host's stream stays open");
    grid.stop().await;
}

#[tokio::test]
async fn erased_host_is_disconnected_and_removed_from_database() {
    let grid = Grid::start().await;
    let mut scientist = grid.scientist().await;
    scientist.submit(&manifest("left", 1)).await;
    let mut worker = named_host(&grid).await;
    let held = worker.lease().await;
    assert!(is_in_database(grid.dir(), NICKNAME) && is_in_database(grid.dir(), VOLUNTEER));

    let reply = forget(&mut worker.client).await.unwrap();
    assert_eq!((reply.host, reply.was_forgotten), (worker.host, false));
    for text in [NICKNAME, VOLUNTEER] {
        assert!(!is_in_database(grid.dir(), text), "{text}");
    }
    let status = worker.stream_error().await;
    assert_eq!(status.code(), Code::PermissionDenied, "{status}");
    assert!(status.message().contains("was erased"), "{status}");
    assert_eq!(pushback(&status), Some(Span::hours(24)), "the worker must back off");

    // Its unit is leased to other hosts, and its key cannot enrol again.
    let (mut second, mut third) = (grid.host().await, grid.host().await);
    for worker in [&mut second, &mut third] {
        assert_eq!(worker.lease().await.unit, held.unit);
    }
    let identity = worker.client.identity.clone();
    let mut client = Client::new(&grid, identity.clone()).await;
    let enrol = enrolment(NICKNAME, "");
    assert_eq!(client.work.enrol(enrol).await.unwrap_err().code(), Code::PermissionDenied);
    assert_eq!(client.read(Digest([1; 32])).await.unwrap_err().code(), Code::PermissionDenied);
    let again = Worker::attach(Client::new(&grid, identity.clone()).await, Vec::new()).await;
    assert_eq!(again.err().map(|status| status.code()), Some(Code::PermissionDenied));

    // Erasure is idempotent, even after a restart.
    let grid = grid.restart().await;
    let mut client = Client::new(&grid, identity).await;
    assert!(forget(&mut client).await.unwrap().was_forgotten);
    let data = export_data(&mut client).await.unwrap();
    let host = data.host.unwrap();
    assert_eq!((data.volunteer_name.as_str(), data.enrolled_at_ms, host.seen_at_ms), ("", 0, 0));
    assert!(host.forgotten_at_ms.is_some_and(|at| at > 0));
    let list = hosts(&grid).await;
    assert_eq!((list[0].nickname.as_str(), list[0].leases), ("forgotten", 0));
    assert_eq!(list[0], host);
    grid.stop().await;
}

//! Coordinator shutdown and restart, and the state that survives them.

use manyhands_coordinator::{Coordinator, RunError};
use manyhands_proto::v1;
use manyhands_proto::v1::coordinator_message::Message as In;
use manyhands_test_support::messages::success;

use crate::grid::{Grid, config, manifest};

#[tokio::test]
async fn restart_preserves_identity_jobs_and_leases() {
    let grid = Grid::start().await;
    let mut scientist = grid.scientist().await;
    let reply = scientist.submit(&manifest("restart", 2)).await;
    let mut first = grid.host().await;
    let replicas = first.replicas(2).await;
    assert_eq!(first.report(vec![success(replicas[0], b"x")]).await, []);
    let key = grid.invite.endpoint().clone();

    let grid = grid.restart().await;
    let manyhands_net::link::Endpoint::Pinned { key: before, .. } = key else { panic!() };
    let manyhands_net::link::Endpoint::Pinned { key: after, .. } = grid.invite.endpoint() else {
        panic!()
    };
    assert_eq!(before, *after, "the same identity");
    let mut scientist = crate::grid::Client::new(&grid, scientist.identity.clone()).await;
    let units = scientist.job(reply.job).await.units.unwrap();
    assert_eq!((units.total, units.open), (2, 2));

    // The host continues with its existing lease.
    let mut first = first.reattach(&grid, vec![replicas[1]]).await;
    assert!(matches!(first.next().await.unwrap(), Some(In::Renewed(r)) if r.leases.len() == 1));
    assert_eq!(first.report(vec![success(replicas[1], b"x")]).await, []);
    let mut second = grid.host().await;
    for _ in 0..2 {
        let replica = second.lease().await;
        assert_eq!(second.report(vec![success(replica, b"x")]).await, []);
    }
    assert_eq!(scientist.finished(reply.job).await.state(), v1::JobState::Finished);
    let receipt = scientist.receipt(reply.job).await;
    assert_eq!(receipt.replicas.leased, 4, "nothing was computed twice");
}

/// The reconnect window grows with the number of hosts. After a restart, that also holds for the
/// first host to reconnect, although no others are connected yet.
#[tokio::test]
async fn reconnect_window_grows_with_host_count() {
    let grid = Grid::start().await;
    let (first, second) = (grid.host().await, grid.host().await);
    assert_eq!((first.return_ms, second.return_ms), (20, 40));
    let grid = grid.restart().await;
    assert_eq!(first.reattach(&grid, Vec::new()).await.return_ms, 40);
    grid.stop().await;
}

#[tokio::test]
async fn shutdown_drains_workers_and_accepts_final_reports() {
    let grid = Grid::with_job("drain", 1).await;
    let mut worker = grid.host().await;
    let replica = worker.lease().await;
    let stopping = async { grid.stop().await };
    let working = async {
        assert!(matches!(worker.next().await.unwrap(), Some(In::Drain(_))));
        assert_eq!(worker.report(vec![success(replica, b"x")]).await, []);
        // The worker sends nothing more, so the coordinator closes the stream.
        assert!(matches!(worker.next().await, Ok(None)));
    };
    tokio::join!(stopping, working);
}

#[tokio::test]
async fn folder_in_use_is_refused() {
    let grid = Grid::start().await;
    let refused = Coordinator::start(config(grid.dir())).await.unwrap_err();
    assert!(matches!(refused, RunError::Folder(_)), "{refused}");
    assert!(refused.to_string().contains("another coordinator uses"), "{refused}");
}

#[tokio::test]
async fn address_file_is_written_for_local_clients() {
    let grid = Grid::start().await;
    let address = std::fs::read_to_string(grid.dir().join("address")).unwrap();
    assert_eq!(address.trim(), grid.invite.to_string());
}

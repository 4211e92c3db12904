//! A revocation takes effect at once, also on open streams and sessions.

use manyhands_coordinator::config::Browsers;
use manyhands_proto::internal::WireAdminRole;
use manyhands_proto::v1;
use manyhands_proto::v1::revoke_request::What;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Code, Status, Streaming};

use crate::grid::{Grid, digest_bytes, manifest};
use crate::tab::Tab;
use crate::visitor::{Visitor, with_site};

async fn revoke(grid: &Grid, what: What) {
    let request = v1::RevokeRequest { what: Some(what), reason: "stolen".to_owned() };
    grid.operator().await.admin.revoke(request).await.unwrap();
}

/// Skips messages until the stream fails.
async fn error_of<T>(mut stream: Streaming<T>) -> Status {
    loop {
        match stream.message().await {
            Ok(Some(_before)) => {}
            Ok(None) => panic!("the stream ended without an error"),
            Err(status) => return status,
        }
    }
}

#[tokio::test]
async fn revoked_host_loses_its_streams_downloads_and_session() {
    let grid = Grid::with(with_site).await;
    let mut scientist = grid.scientist().await;
    let job = scientist.submit(&manifest("open", 1)).await.job;
    // Flow control stops the download of this blob until the host reads it.
    let digest = digest_bytes(scientist.put(&vec![7; 48 << 20]).await.unwrap());
    let mut host = grid.host().await;
    host.lease().await;
    let session = Visitor::signed_in(&grid, &host.client).await;
    let watch = host.client.jobs.watch(v1::GetJobRequest { job }).await.unwrap();
    let download = host.client.blobs.get(v1::GetRequest { digest, offset: 0, length: 0 }).await;
    assert_eq!(session.status("/me").await, 200);

    revoke(&grid, What::Host(host.host)).await;
    assert_eq!(error_of(download.unwrap().into_inner()).await.code(), Code::PermissionDenied);
    assert_eq!(error_of(watch.into_inner()).await.code(), Code::PermissionDenied);
    assert!(host.stream_error().await.message().contains("revoked"));
    assert_eq!(session.status("/me").await, 403);
    grid.stop().await;
}

#[tokio::test]
async fn revoked_scientist_loses_their_own_jobs_and_an_upload_in_progress() {
    let grid = Grid::with(with_site).await;
    let mut scientist = grid.scientist().await;
    let job = scientist.submit(&manifest("own", 1)).await.job;
    let session = Visitor::signed_in(&grid, &scientist).await;
    let watch = scientist.jobs.watch(v1::GetJobRequest { job }).await.unwrap();
    let (chunks, received) = mpsc::channel(1);
    let head = v1::PutHead {
        offset: None,
        digest: vec![1; 32].into(),
        size_bytes: 10,
        confidential: false,
    };
    chunks.send(v1::PutChunk { head: Some(head), data: vec![1].into() }).await.unwrap();
    let mut blobs = scientist.blobs.clone();
    let revocation = async {
        // The call has started once it has taken the first chunk.
        drop(chunks.reserve().await);
        revoke(&grid, What::Scientist(scientist.key())).await;
    };
    let (upload, ()) = tokio::join!(blobs.put(ReceiverStream::new(received)), revocation);

    assert_eq!(upload.unwrap_err().code(), Code::PermissionDenied);
    assert_eq!(error_of(watch.into_inner()).await.code(), Code::PermissionDenied);
    let outputs =
        scientist.jobs.outputs(v1::OutputsRequest { job, from: 0, include_withdrawn: false }).await;
    assert_eq!(outputs.unwrap_err().code(), Code::PermissionDenied);
    assert_eq!(session.status(&format!("/jobs/{job}/results.csv")).await, 403);
    grid.stop().await;
}

#[tokio::test]
async fn operator_who_loses_the_role_stops_watching_a_confidential_job() {
    let grid = Grid::start().await;
    let (mut submitter, mut other) = (grid.scientist().await, grid.scientist().await);
    submitter.is_confidential = true;
    let job = submitter.submit(&manifest("private", 1)).await.job;
    let (mut owner, key) = (grid.operator().await, other.key());
    let appoint = |rank: WireAdminRole| v1::AppointRequest { key: key.clone(), rank: rank.into() };
    owner.admin.appoint(appoint(WireAdminRole::OPERATOR)).await.unwrap();
    let watch = other.jobs.watch(v1::GetJobRequest { job }).await.unwrap();
    owner.admin.appoint(appoint(WireAdminRole::VIEWER)).await.unwrap();
    assert!(error_of(watch.into_inner()).await.message().contains("permissions have changed"));
    let again = other.jobs.watch(v1::GetJobRequest { job }).await;
    assert_eq!(again.unwrap_err().code(), Code::NotFound);
    grid.stop().await;
}

#[tokio::test]
async fn revoked_tab_is_disconnected() {
    let grid = Grid::with(|config| {
        with_site(config);
        config.site.as_mut().unwrap().browsers = Browsers::Anonymous;
    })
    .await;
    grid.scientist().await.submit(&manifest("open", 1)).await;
    let mut tab = Tab::open(&grid).await;
    tab.lease().await;
    revoke(&grid, What::Host(1)).await;
    assert!(tab.closed().await.message().contains("revoked"));
    grid.stop().await;
}

//! Invalid requests get a clear error and change no state.

use std::time::Duration;

use manyhands_core::base::digest::Digest;
use manyhands_net::link;
use manyhands_proto::convert::{MANIFEST_SIGNATURE, encode_manifest};
use manyhands_proto::identity::Identity;
use manyhands_proto::v1;
use manyhands_proto::v1::worker_message::Message as Out;
use manyhands_test_support::messages::{enrolment, success};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tonic::Code;

use crate::grid::{Client, Grid, digest_bytes, fresh_identity, manifest};
use crate::worker::Worker;

#[tokio::test]
async fn client_rejects_server_with_wrong_key() {
    let grid = Grid::start().await;
    let link::Endpoint::Pinned { address, .. } = grid.invite.endpoint() else { panic!() };
    let key = Identity::from_seed(&[99; 32]).public_key();
    let wrong = link::Endpoint::Pinned { address: address.clone(), key };
    let refused = link::connect(&wrong, &fresh_identity()).await.unwrap_err();
    assert!(matches!(refused, link::LinkError::WrongKey { .. }), "{refused:?}");
}

#[tokio::test]
async fn unknown_key_cannot_enrol_submit_or_upload() {
    let grid = Grid::with(|config| config.open_enrolment = false).await;
    let mut outsider = Client::new(&grid, fresh_identity()).await;
    let refused = outsider.work.enrol(enrolment("box", "")).await.unwrap_err();
    assert_eq!(refused.code(), Code::PermissionDenied);
    assert!(refused.message().contains("invite"), "{refused}");
    let wrong = enrolment("box", "guess");
    assert_eq!(outsider.work.enrol(wrong).await.unwrap_err().code(), Code::PermissionDenied);
    assert_eq!(outsider.put(b"spam").await.unwrap_err().code(), Code::PermissionDenied);
    let submitted = outsider.try_submit(&manifest("spam", 1)).await;
    assert_eq!(submitted.unwrap_err().code(), Code::PermissionDenied);
    let status = outsider.admin.status(v1::StatusRequest {}).await;
    assert_eq!(status.unwrap_err().code(), Code::PermissionDenied);
    let attached = Worker::attach(outsider, Vec::new()).await.err().unwrap();
    assert_eq!(attached.code(), Code::FailedPrecondition);
}

#[tokio::test]
async fn single_use_invite_admits_only_one_key() {
    let grid = Grid::with(|config| config.open_enrolment = false).await;
    let token = grid.token(v1::Role::Scientist, "").await;
    let join = v1::JoinRequest { token, ..Default::default() };
    let mut first = Client::new(&grid, fresh_identity()).await;
    first.jobs.join(join.clone()).await.unwrap();
    first.jobs.join(join.clone()).await.unwrap();
    let mut second = Client::new(&grid, fresh_identity()).await;
    let refused = second.jobs.join(join).await.unwrap_err();
    assert_eq!(refused.code(), Code::FailedPrecondition, "{refused}");
}

#[tokio::test]
async fn blob_with_wrong_digest_is_not_stored() {
    let grid = Grid::start().await;
    let mut scientist = grid.scientist().await;
    let digest = Digest::of(b"right");
    let refused = scientist.put_as(digest, b"wrong").await.unwrap_err();
    assert_eq!(refused.code(), Code::InvalidArgument, "{refused}");
    let request = v1::MissingRequest { digests: vec![digest_bytes(digest)] };
    let missing = scientist.blobs.missing(request).await.unwrap().into_inner();
    assert_eq!(missing.digests, [digest_bytes(digest)]);
    assert_eq!(scientist.read(digest).await.unwrap_err().code(), Code::NotFound);
}

#[tokio::test]
async fn submission_lists_missing_blobs() {
    let grid = Grid::start().await;
    let mut scientist = grid.scientist().await;
    let job = manifest("missing", 1);
    let (bytes, digest) = encode_manifest(&job).unwrap();
    let reply = scientist.try_submit(&job).await.unwrap();
    assert_eq!(reply.missing, [digest_bytes(digest)]);
    scientist.put(&bytes).await.unwrap();
    let reply = scientist.try_submit(&job).await.unwrap();
    assert_eq!(reply.missing, [digest_bytes(job.draft().app.module)]);
    assert_eq!(reply.job, 0);
}

#[tokio::test]
async fn manifest_must_be_valid_and_signed_by_caller() {
    let grid = Grid::start().await;
    let mut scientist = grid.scientist().await;
    let job = manifest("signed", 1);
    scientist.submit(&job).await;
    let (_, digest) = encode_manifest(&job).unwrap();
    let forged = v1::SubmitRequest {
        manifest: digest_bytes(digest),
        signature: vec![7; 64].into(),
        ..Default::default()
    };
    let refused = scientist.jobs.submit(forged).await.unwrap_err();
    assert_eq!(refused.code(), Code::InvalidArgument);
    assert!(refused.message().starts_with("signature"), "{refused}");

    let junk = scientist.put(b"no manifest at all").await.unwrap();
    let signature = scientist.identity.sign(MANIFEST_SIGNATURE, &junk.0).to_vec().into();
    let request =
        v1::SubmitRequest { manifest: digest_bytes(junk), signature, ..Default::default() };
    let refused = scientist.jobs.submit(request).await.unwrap_err();
    assert_eq!(refused.code(), Code::InvalidArgument, "{refused}");
}

#[tokio::test]
async fn oversized_message_is_refused() {
    let grid = Grid::with(|config| config.limits.message_bytes_max = 64 << 10).await;
    let mut scientist = grid.scientist().await;
    let digests = vec![digest_bytes(Digest::of(b"x")); 5_000];
    let refused = scientist.blobs.missing(v1::MissingRequest { digests }).await.unwrap_err();
    assert_eq!(refused.code(), Code::OutOfRange, "{refused}");
    assert!(refused.message().contains("65536"), "{refused}");
}

#[tokio::test]
async fn invalid_reports_are_refused_individually() {
    let grid = Grid::with_job("unknown", 1).await;
    let (mut worker, mut other) = (grid.host().await, grid.host().await);
    let mine = worker.lease().await;
    let theirs = other.lease().await;
    let unknown_replica = v1::ReplicaId { number: 9, ..mine };
    let unknown_job = v1::ReplicaId { job: 77, ..mine };
    let mut broken = success(mine, b"x");
    broken.outcome = None;
    let reports = [unknown_replica, unknown_job, theirs].map(|replica| success(replica, b"x"));
    let reports = [reports.to_vec(), vec![broken, success(mine, b"x")]].concat();
    let refused = worker.report(reports).await;
    assert!(refused.iter().all(|r| r.replica.is_some()), "{refused:?}");
    assert_eq!(refused.len(), 4, "{refused:?}");
    assert!(refused.iter().any(|r| r.reason.contains("outcome")), "{refused:?}");
}

#[tokio::test]
async fn results_without_valid_signature_are_refused() {
    let grid = Grid::with_job("unsigned", 2).await;
    let mut worker = grid.host().await;
    let replicas = worker.replicas(2).await;
    let reports: Vec<_> = replicas.iter().map(|replica| success(*replica, b"x")).collect();
    let mut forged = worker.signed(reports.clone());
    forged.signature = grid.host().await.signed(reports.clone()).signature;
    let refused = worker.send_batch(forged).await;
    assert_eq!(refused.len(), 2);
    assert!(refused[0].reason.contains("signature: missing or invalid"), "{refused:?}");
    // A report that differs from its signed statement is refused; the other one is accepted.
    let mut tampered = worker.signed(reports.clone());
    tampered.reports[0].outcome = success(replicas[0], b"y").outcome;
    let refused = worker.send_batch(tampered).await;
    assert_eq!(refused.len(), 1);
    assert!(refused[0].reason.contains("the result that it reported"), "{refused:?}");
    // The refusal changed nothing, so the original report is still accepted.
    assert_eq!(worker.report(reports).await, []);
}

#[tokio::test]
async fn oversized_batch_closes_stream() {
    let grid = Grid::with(|config| config.limits.batch_max = 2).await;
    let mut worker = grid.host().await;
    let replica = v1::ReplicaId { job: 1, unit: 0, number: 0 };
    let reports = vec![success(replica, b"x"); 3];
    let batch = worker.signed(reports);
    worker.send(Out::Reports(batch)).await;
    let refused = worker.next().await.unwrap_err();
    assert_eq!(refused.code(), Code::InvalidArgument);
    assert!(refused.message().contains("the limit is 2"), "{refused}");
}

#[tokio::test]
async fn new_stream_of_host_closes_old_stream() {
    let grid = Grid::start().await;
    let mut older = grid.host().await;
    let client = Client::new(&grid, older.client.identity.clone()).await;
    let mut newer = Worker::attach(client, Vec::new()).await.unwrap();
    assert_eq!(older.next().await.unwrap_err().code(), Code::Aborted);
    assert!(newer.is_silent().await);
}

#[tokio::test]
async fn rate_limit_applies_per_key() {
    let grid = Grid::with(|config| {
        config.limits.requests_per_s = 1;
        config.limits.requests_burst = 3;
    })
    .await;
    let mut busy = Client::new(&grid, fresh_identity()).await;
    let mut codes = Vec::new();
    for _ in 0..4 {
        codes.push(busy.jobs.get(v1::GetJobRequest { job: 1 }).await.unwrap_err().code());
    }
    assert_eq!(codes[2..], [Code::PermissionDenied, Code::ResourceExhausted]);
    let mut other_client = Client::new(&grid, fresh_identity()).await;
    let code = other_client.jobs.get(v1::GetJobRequest { job: 1 }).await.unwrap_err().code();
    assert_eq!(code, Code::PermissionDenied);
}

#[tokio::test]
async fn stalled_upload_times_out() {
    // The operator needs no enrolment, which could itself exceed so short a limit.
    let grid = Grid::with(|config| config.limits.request_time = Duration::from_millis(50)).await;
    let mut operator = grid.operator().await;
    let head = v1::PutHead {
        offset: None,
        confidential: false,
        digest: digest_bytes(Digest::of(b"")),
        size_bytes: 10,
    };
    let first = v1::PutChunk { head: Some(head), data: Vec::new().into() };
    let chunks = tokio_stream::StreamExt::chain(tokio_stream::once(first), tokio_stream::pending());
    let refused = operator.blobs.put(chunks).await.unwrap_err();
    assert_eq!(refused.code(), Code::DeadlineExceeded, "{refused}");
}

#[tokio::test]
async fn calls_above_concurrency_limit_are_refused() {
    let grid = Grid::with(|config| config.limits.requests_max = 1).await;
    let mut worker = grid.host().await;
    let mut other = Client::new(&grid, fresh_identity()).await;
    let head = v1::PutHead {
        offset: None,
        confidential: false,
        digest: digest_bytes(Digest::of(b"")),
        size_bytes: 10,
    };
    let first = v1::PutChunk { head: Some(head), data: Vec::new().into() };
    let chunks = tokio_stream::StreamExt::chain(tokio_stream::once(first), tokio_stream::pending());
    let stalled_upload = worker.client.blobs.put(chunks);
    // Retry until the server has started to handle the first call.
    let refused = async {
        loop {
            let refused = other.jobs.get(v1::GetJobRequest { job: 1 }).await.unwrap_err();
            if refused.code() == Code::ResourceExhausted {
                return refused;
            }
        }
    };
    tokio::select! {
        _ = stalled_upload => panic!("the first call ended"),
        refused = refused => assert!(refused.message().contains("busy"), "{refused}"),
    }
}

#[tokio::test]
async fn health_check_needs_no_authorisation() {
    let grid = Grid::start().await;
    let channel = grid.connect(&fresh_identity()).await;
    let mut health = tonic_health::pb::health_client::HealthClient::new(channel);
    let request = tonic_health::pb::HealthCheckRequest { service: String::new() };
    let response = health.check(request).await.unwrap().into_inner();
    assert_eq!(response.status(), tonic_health::pb::health_check_response::ServingStatus::Serving);
}

#[tokio::test]
async fn connection_limits_concurrent_streams() {
    let grid = Grid::with(|config| config.plain = true).await;
    let link::Endpoint::Plain(address) = grid.invite.endpoint() else { panic!() };
    let mut socket = TcpStream::connect(address.to_string()).await.unwrap();
    socket.write_all(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n").await.unwrap();
    // The server's first frame has its settings; 3 is SETTINGS_MAX_CONCURRENT_STREAMS.
    let mut head = [0; 9];
    socket.read_exact(&mut head).await.unwrap();
    let mut settings = vec![0; head[2].into()];
    socket.read_exact(&mut settings).await.unwrap();
    let limit = [&[0, 3][..], &link::CALLS_MAX.to_be_bytes()].concat();
    assert!(settings.chunks(6).any(|setting| setting == limit), "{settings:?}");
}

//! The digest of a confidential blob gives no access, and a colleague's job cannot be named.

use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::{Artefact, Axis, Manifest, Source, Values};
use manyhands_proto::convert::encode_manifest;
use manyhands_proto::v1;
use manyhands_proto::v1::plans_client::PlansClient;
use manyhands_test_support::messages::{blob_output, with_outputs};
use tonic::{Code, Status};

use crate::grid::{Client, Grid, MODULE, digest_bytes, draft, manifest};

const INPUTS: [&str; 2] = ["first patient", "second patient"];

/// A job with one unit for each of [`INPUTS`].
fn study(name: &str) -> Manifest {
    let file = |text: &str| {
        let (digest, bytes) = (Digest::of(text.as_bytes()), text.len() as u64);
        Artefact { name: text.replace(' ', "-"), digest, bytes, salt: None }
    };
    let mut draft = draft(name, 1);
    draft.axes =
        vec![Axis { name: "n".to_owned(), values: Values::Files(INPUTS.map(file).into()) }];
    draft.stdin = Some(Source::Axis("n".to_owned()));
    Manifest::new(draft).unwrap()
}

async fn grid_with_study() -> (Grid, Client) {
    let grid = Grid::start().await;
    let mut submitter = grid.scientist().await;
    submitter.is_confidential = true;
    for input in INPUTS {
        submitter.put(input.as_bytes()).await.unwrap();
    }
    assert_eq!(submitter.submit(&study("study")).await.job, 1);
    (grid, submitter)
}

/// Whether the client can read these bytes. It must not learn more from `Missing`.
async fn can_read(client: &mut Client, bytes: &[u8]) -> bool {
    let Err(status) = client.read(Digest::of(bytes)).await else { return true };
    let digests = vec![digest_bytes(Digest::of(bytes))];
    let missing = client.blobs.missing(v1::MissingRequest { digests }).await.unwrap();
    assert_eq!((status.code(), missing.into_inner().digests.len()), (Code::NotFound, 1));
    false
}

#[tokio::test]
async fn host_reads_only_its_own_unit_and_only_during_the_lease() {
    let (grid, _submitter) = grid_with_study().await;
    let mut host = grid.host().await;
    assert!(!can_read(&mut host.client, MODULE).await);
    let replica = host.lease().await;
    let [own, other] = [0, 1].map(|offset| INPUTS[(replica.unit as usize + offset) % 2].as_bytes());
    assert!(can_read(&mut host.client, MODULE).await && can_read(&mut host.client, own).await);
    assert!(!can_read(&mut host.client, other).await);
    assert_eq!(host.report(vec![with_outputs(replica, Vec::new())]).await, []);

    let grid = grid.restart().await;
    let mut client = Client::new(&grid, host.client.identity.clone()).await;
    assert!(!can_read(&mut client, own).await && !can_read(&mut client, MODULE).await);
    grid.stop().await;
}

#[tokio::test]
async fn output_is_for_the_submitter_and_cannot_be_reported_by_digest_alone() {
    let (grid, mut submitter) = grid_with_study().await;
    let (mut first, mut second) = (grid.host().await, grid.host().await);
    let result = b"diagnosis".repeat(1_000);
    let report = |replica| vec![with_outputs(replica, vec![blob_output("stdout", &result)])];
    let replicas = [first.lease().await, second.lease().await];
    first.client.is_confidential = true;
    first.client.put(&result).await.unwrap();
    assert_eq!(first.report(report(replicas[0])).await, []);
    assert!(can_read(&mut submitter, &result).await);
    assert!(!can_read(&mut second.client, &result).await);
    assert!(!can_read(&mut grid.scientist().await, &result).await);
    assert_eq!(second.report(report(replicas[1])).await.len(), 1);
    grid.stop().await;
}

#[tokio::test]
async fn colleague_must_have_the_content_of_an_input() {
    let (grid, _submitter) = grid_with_study().await;
    let (mut colleague, mut third) = (grid.scientist().await, grid.scientist().await);
    colleague.is_confidential = true;
    let (same, digest) = (study("study"), encode_manifest(&study("study")).unwrap().1);
    assert_eq!(colleague.try_submit(&same).await.unwrap().missing, [digest_bytes(digest)]);
    assert_eq!(colleague.submit(&study("copy")).await.missing.len(), INPUTS.len());
    for input in INPUTS {
        colleague.put(input.as_bytes()).await.unwrap();
    }
    assert_eq!(colleague.submit(&study("copy")).await.job, 2);
    assert!(!can_read(&mut third, INPUTS[0].as_bytes()).await);

    // Whoever has the content may publish it, which tells nobody that another job uses it.
    colleague.is_confidential = false;
    assert_eq!(colleague.submit(&study("ordinary")).await.job, 3);
    assert!(can_read(&mut third, INPUTS[0].as_bytes()).await);
    assert_eq!(third.read(digest).await.unwrap_err().code(), Code::NotFound);
    grid.stop().await;
}

async fn plan(grid: &Grid, client: &Client, request: v1::SubmitPlanRequest) -> Result<(), Status> {
    let submit = Some(client.submission(&manifest("guess", 1)));
    let stages = vec![v1::submit_plan_request::Stage { submit, ..Default::default() }];
    let mut plans = PlansClient::new(grid.connect(&client.identity).await);
    let mut replies = plans.submit(v1::SubmitPlanRequest { stages, ..request }).await?.into_inner();
    while replies.message().await?.is_some() {}
    Ok(())
}

#[tokio::test]
async fn plan_cannot_name_a_colleagues_job_even_in_a_dry_run() {
    let (grid, mut submitter) = grid_with_study().await;
    submitter.is_confidential = false;
    let ordinary = submitter.submit(&manifest("ordinary", 1)).await.job;
    let colleague = grid.scientist().await;
    for (job, code) in [(1, Code::NotFound), (ordinary, Code::PermissionDenied)] {
        let dry_run = v1::SubmitPlanRequest { dry_run: true, ..Default::default() };
        for request in [
            v1::SubmitPlanRequest { sources: vec![job], ..dry_run.clone() },
            v1::SubmitPlanRequest { extends: Some(job), ..dry_run },
        ] {
            plan(&grid, &submitter, request.clone()).await.unwrap();
            assert_eq!(plan(&grid, &colleague, request).await.unwrap_err().code(), code);
        }
    }
    grid.stop().await;
}

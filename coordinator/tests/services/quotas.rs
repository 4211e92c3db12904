//! Scientists' quotas and resource usage.

use bytes::Bytes;
use manyhands_proto::convert::encode_manifest;
use manyhands_proto::internal::WireQuota;
use manyhands_proto::v1;
use manyhands_test_support::messages::{blob_output, success, with_outputs};
use tonic::Code;

use crate::grid::{Client, Grid, MODULE, manifest};

async fn list(operator: &mut Client) -> Vec<v1::Scientist> {
    let request = v1::ScientistsRequest { after: Bytes::new(), limit: 0 };
    operator.admin.scientists(request).await.unwrap().into_inner().scientists
}

#[tokio::test]
async fn operator_sees_each_scientists_usage() {
    let grid = Grid::start().await;
    let (mut ada, bob) = (grid.scientist().await, grid.scientist().await);
    let mut operator = grid.operator().await;
    let job = manifest("seen", 5);
    ada.submit(&job).await;
    let mut worker = grid.host().await;
    let replica = worker.lease().await;

    let all = list(&mut operator).await;
    assert!(all.is_sorted_by(|one, next| one.key < next.key));
    let find = |all: &[v1::Scientist], client: &Client| {
        all.iter().find(|scientist| scientist.key == client.key()).unwrap().clone()
    };
    let job_bytes = (encode_manifest(&job).unwrap().0.len() + MODULE.len()) as u64;
    let usage = find(&all, &ada);
    assert_eq!((usage.jobs_open, usage.units_begun, usage.stored_bytes), (1, 1, job_bytes));
    assert_eq!(usage.quota(), WireQuota { share: 1, ..Default::default() });
    assert_eq!(find(&all, &bob).stored_bytes, 0);

    assert_eq!(worker.report(vec![success(replica, b"four")]).await, []);
    assert_eq!(find(&list(&mut operator).await, &ada).stored_bytes, job_bytes + 4);
    let request = v1::ScientistsRequest { after: all[0].key.clone(), limit: 1 };
    let page = operator.admin.scientists(request).await.unwrap().into_inner().scientists;
    assert_eq!(page.iter().map(|it| &it.key).collect::<Vec<_>>(), [&all[1].key]);
}

#[tokio::test]
async fn refusal_names_exceeded_quota() {
    let grid = Grid::start().await;
    let mut ada = grid.scientist().await;
    let mut operator = grid.operator().await;
    let one_job = v1::AllotRequest {
        key: ada.key(),
        jobs_max: Some(v1::Bound { max: Some(1) }),
        share: Some(2),
        ..Default::default()
    };
    let quota = operator.admin.allot(one_job).await.unwrap().into_inner();
    assert_eq!(quota, WireQuota { share: 2, jobs_max: Some(1), ..Default::default() });
    ada.submit(&manifest("first", 1)).await;
    ada.put(&encode_manifest(&manifest("second", 1)).unwrap().0).await.unwrap();
    let refused = ada.try_submit(&manifest("second", 1)).await.unwrap_err();
    assert_eq!(refused.code(), Code::ResourceExhausted);
    assert!(refused.message().contains("limit of open jobs (1 of 1); wait"), "{refused}");

    let no_limit = v1::AllotRequest {
        key: ada.key(),
        jobs_max: Some(v1::Bound::default()),
        ..Default::default()
    };
    let quota = operator.admin.allot(no_limit).await.unwrap().into_inner();
    assert_eq!(quota, WireQuota { share: 2, ..Default::default() });
    assert!(!ada.try_submit(&manifest("second", 1)).await.unwrap().existed);
}

#[tokio::test]
async fn report_with_wrong_output_size_is_refused() {
    let grid = Grid::with_job("modest", 1).await;
    let mut worker = grid.host().await;
    let replica = worker.lease().await;
    let bytes = vec![3; 100_000];
    worker.client.put(&bytes).await.unwrap();
    let output = |size_bytes| v1::Artefact { size_bytes, ..blob_output("big", &bytes) };
    let refused = worker.report(vec![with_outputs(replica, vec![output(1 << 20)])]).await;
    assert!(refused[0].reason.contains("has 100000 bytes"), "{refused:?}");
    assert_eq!(worker.report(vec![with_outputs(replica, vec![output(100_000)])]).await, []);
}

#[tokio::test]
async fn only_operator_sets_quotas_and_invalid_requests_are_refused() {
    let grid = Grid::start().await;
    let mut ada = grid.scientist().await;
    let more = v1::AllotRequest { key: ada.key(), share: Some(9), ..Default::default() };
    assert_eq!(ada.admin.allot(more).await.unwrap_err().code(), Code::PermissionDenied);
    let all = v1::ScientistsRequest::default();
    assert_eq!(ada.admin.scientists(all).await.unwrap_err().code(), Code::PermissionDenied);

    let mut operator = grid.operator().await;
    let unknown_key = v1::AllotRequest {
        key: Bytes::from_static(&[9; 32]),
        share: Some(2),
        ..Default::default()
    };
    assert_eq!(operator.admin.allot(unknown_key).await.unwrap_err().code(), Code::NotFound);
    let no_change = v1::AllotRequest { key: ada.key(), ..Default::default() };
    assert_eq!(operator.admin.allot(no_change).await.unwrap_err().code(), Code::InvalidArgument);
    let too_many = v1::Bound { max: Some(1 << 32) };
    let too_many =
        v1::AllotRequest { key: ada.key(), units_max: Some(too_many), ..Default::default() };
    let refused = operator.admin.allot(too_many).await.unwrap_err();
    assert!(refused.message().contains("units_max"), "{refused}");
}

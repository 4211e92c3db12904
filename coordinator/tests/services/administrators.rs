//! Several people run a grid from afar, each with a key and a role.

use bytes::Bytes;
use manyhands_proto::v1;
use manyhands_proto::v1::revoke_request::What;
use tonic::Code;

use crate::grid::{Grid, Person, manifest};

async fn appoint(owner: &mut Person, person: &Person, rank: v1::Rank) -> Result<(), Code> {
    let request = v1::AppointRequest { key: person.key(), rank: rank.into() };
    owner.admin.appoint(request).await.map(drop).map_err(|status| status.code())
}

async fn revoke(by: &mut Person, what: What) -> Result<(), Code> {
    let request = v1::RevokeRequest { what: Some(what), reason: "it is noisy".to_owned() };
    by.admin.revoke(request).await.map(drop).map_err(|status| status.code())
}

async fn acts(by: &mut Person) -> Result<Vec<v1::Act>, Code> {
    let found = by.admin.acts(v1::ActsRequest::default()).await;
    found.map(|found| found.into_inner().acts).map_err(|status| status.code())
}

async fn invites(by: &mut Person) -> Result<Vec<v1::Invited>, Code> {
    let found = by.admin.invites(v1::InvitesRequest::default()).await;
    found.map(|found| found.into_inner().invites).map_err(|status| status.code())
}

#[tokio::test]
async fn each_role_may_do_what_it_says() {
    let grid = Grid::start().await;
    let mut owner = grid.operator().await;
    let (mut ada, mut bob, mut eve) =
        (grid.scientist().await, grid.scientist().await, grid.scientist().await);
    let denied = Code::PermissionDenied;
    assert_eq!(acts(&mut ada).await, Err(denied));
    appoint(&mut owner, &ada, v1::Rank::Look).await.unwrap();
    appoint(&mut owner, &bob, v1::Rank::Operate).await.unwrap();

    let job = eve.submit(&manifest("of eve", 3)).await.job;
    let cancel = v1::CancelRequest { job };
    assert!(ada.admin.hosts(v1::HostsRequest::default()).await.is_ok());
    assert_eq!(ada.jobs.cancel(cancel).await.unwrap_err().code(), denied);
    assert_eq!(revoke(&mut ada, What::Scientist(eve.key())).await, Err(denied));
    assert!(bob.jobs.cancel(cancel).await.is_ok());
    assert_eq!(appoint(&mut bob, &eve, v1::Rank::Own).await, Err(denied));
    assert_eq!(revoke(&mut bob, What::Scientist(ada.key())).await, Err(denied), "ada has a role");
    assert_eq!(revoke(&mut bob, What::Scientist(eve.key())).await, Ok(()));
    let refused = eve.try_submit(&manifest("another", 1)).await.unwrap_err();
    assert_eq!(refused.code(), denied);

    appoint(&mut owner, &bob, v1::Rank::Unspecified).await.unwrap();
    assert_eq!(acts(&mut bob).await, Err(denied), "a role that is taken back is gone at once");
    let said = acts(&mut ada).await.unwrap();
    let by_bob: Vec<_> = said
        .iter()
        .filter(|act| act.by.as_ref().is_some_and(|by| by.key == bob.key()))
        .map(|act| act.what.as_str())
        .collect();
    assert_eq!(by_bob, ["revoked the right to submit jobs", &format!("cancelled job {job}")]);

    revoke(&mut owner, What::Scientist(ada.key())).await.unwrap();
    assert_eq!(
        acts(&mut ada).await,
        Err(denied),
        "a revoked key counts for nothing on the link that it has"
    );
}

#[tokio::test]
async fn invites_are_seen_and_taken_back() {
    let grid = Grid::start().await;
    let mut owner = grid.operator().await;
    let before = invites(&mut owner).await.unwrap();
    let request = v1::InviteRequest {
        role: v1::Role::Host.into(),
        volunteer: "Ada".to_owned(),
        uses_max: 3,
        expires_at_ms: 0,
    };
    let token = owner.admin.invite(request).await.unwrap().into_inner().token;
    let mut all = invites(&mut owner).await.unwrap();
    all.retain(|invite| !before.contains(invite));
    let [invite] = &all[..] else { panic!("{all:?}") };
    assert_eq!((invite.uses_left, invite.volunteer.as_str()), (3, "Ada"));
    assert_ne!(invite.id, token.as_bytes(), "the secret itself is not told");
    revoke(&mut owner, What::Invite(invite.id.clone())).await.unwrap();
    let all = invites(&mut owner).await.unwrap();
    assert!(all.iter().any(|it| it.id == invite.id && it.uses_left == 0));
    let unknown = What::Invite(Bytes::from_static(&[1; 32]));
    assert_eq!(revoke(&mut owner, unknown).await, Err(Code::PermissionDenied));
}

//! Remote administration: roles, revocation and the audit log.

use bytes::Bytes;
use manyhands_proto::internal::{WireAdminRole, WireAuditLogEntry};
use manyhands_proto::v1;
use manyhands_proto::v1::revoke_request::What;
use tonic::Code;

use crate::grid::{Client, Grid, manifest};

async fn appoint(owner: &mut Client, client: &Client, rank: WireAdminRole) -> Result<(), Code> {
    let request = v1::AppointRequest { key: client.key(), rank: rank.into() };
    owner.admin.appoint(request).await.map(drop).map_err(|status| status.code())
}

async fn revoke(caller: &mut Client, target: What) -> Result<(), Code> {
    let request = v1::RevokeRequest { what: Some(target), reason: "it is noisy".to_owned() };
    caller.admin.revoke(request).await.map(drop).map_err(|status| status.code())
}

async fn audit_log(caller: &mut Client) -> Result<Vec<WireAuditLogEntry>, Code> {
    let response = caller.admin.acts(v1::ActsRequest::default()).await;
    response.map(|response| response.into_inner().acts).map_err(|status| status.code())
}

async fn invites(caller: &mut Client) -> Result<Vec<v1::Invited>, Code> {
    let response = caller.admin.invites(v1::InvitesRequest::default()).await;
    response.map(|response| response.into_inner().invites).map_err(|status| status.code())
}

#[tokio::test]
async fn each_role_has_exactly_its_permissions() {
    let grid = Grid::start().await;
    let mut owner = grid.operator().await;
    let (mut ada, mut bob, mut eve) =
        (grid.scientist().await, grid.scientist().await, grid.scientist().await);
    let denied = Code::PermissionDenied;
    assert_eq!(audit_log(&mut ada).await, Err(denied));
    appoint(&mut owner, &ada, WireAdminRole::VIEWER).await.unwrap();
    appoint(&mut owner, &bob, WireAdminRole::OPERATOR).await.unwrap();

    let job = eve.submit(&manifest("of eve", 3)).await.job;
    let cancel = v1::CancelRequest { job };
    assert!(ada.admin.hosts(v1::HostsRequest::default()).await.is_ok());
    assert_eq!(ada.jobs.cancel(cancel).await.unwrap_err().code(), denied);
    assert_eq!(revoke(&mut ada, What::Scientist(eve.key())).await, Err(denied));
    assert!(bob.jobs.cancel(cancel).await.is_ok());
    assert_eq!(appoint(&mut bob, &eve, WireAdminRole::OWNER).await, Err(denied));
    assert_eq!(revoke(&mut bob, What::Scientist(ada.key())).await, Err(denied), "ada has a role");
    assert_eq!(revoke(&mut bob, What::Scientist(eve.key())).await, Ok(()));
    let refused = eve.try_submit(&manifest("another", 1)).await.unwrap_err();
    assert_eq!(refused.code(), denied);

    appoint(&mut owner, &bob, WireAdminRole::Unspecified).await.unwrap();
    assert_eq!(audit_log(&mut bob).await, Err(denied), "removing a role takes effect immediately");
    let entries = audit_log(&mut ada).await.unwrap();
    let by_bob: Vec<_> = entries
        .iter()
        .filter(|act| act.by.as_ref().is_some_and(|by| by.key == bob.key()))
        .map(|act| act.what.as_str())
        .collect();
    assert_eq!(by_bob, ["revoked the right to submit jobs", &format!("cancelled job {job}")]);

    revoke(&mut owner, What::Scientist(ada.key())).await.unwrap();
    assert_eq!(
        audit_log(&mut ada).await,
        Err(denied),
        "revocation also applies to open connections"
    );
}

#[tokio::test]
async fn invites_can_be_listed_and_revoked() {
    let grid = Grid::start().await;
    let mut owner = grid.operator().await;
    let before = invites(&mut owner).await.unwrap();
    let request = v1::InviteRequest {
        group: String::new(),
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
    assert_ne!(invite.id, token.as_bytes(), "the list must not reveal the token");
    revoke(&mut owner, What::Invite(invite.id.clone())).await.unwrap();
    let all = invites(&mut owner).await.unwrap();
    assert!(all.iter().any(|it| it.id == invite.id && it.uses_left == 0));
    let unknown = What::Invite(Bytes::from_static(&[1; 32]));
    assert_eq!(revoke(&mut owner, unknown).await, Err(Code::PermissionDenied));
}

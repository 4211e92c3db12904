//! The `Admin` service, for operators.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use manyhands_core::account::invite::{Invite, Role};
use manyhands_core::api::audit_log::describe;
use manyhands_core::api::command::{Administer, Appoint, Command, Pardon, Revoke};
use manyhands_core::api::reply::Reply;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{HostId, JobId, VolunteerId};
use manyhands_core::base::key::Key;
use manyhands_core::base::limits::JOBS_OPEN_MAX;
use manyhands_core::base::time::Timestamp;
use manyhands_core::internal::access::{Object, rules};
use manyhands_core::internal::{
    AdminRole, AuditLogAnswer, AuditLogQuery, HostGroup, InvalidGroup, RECOVERY_CODE_KEY, SetGroup,
    SetQuota, SetQuotaCommand,
};
use manyhands_core::query::{Answer, Query};
use manyhands_core::store::{Store, StoreError};
use manyhands_proto::identity::PublicKey;
use manyhands_proto::internal::WireQuota;
use manyhands_proto::{convert, v1};
use tonic::{Request, Response, Status};

use super::access::Access;
use super::jobs::leases_by_job;
use super::types::{RpcResult, page_size};
use crate::auth::engine_key;
use crate::clock;
use crate::shared::{Shared, run_blocking, status, unexpected_reply};

#[derive(Debug)]
pub(crate) struct Admin(pub(crate) Arc<Shared>);

impl Admin {
    /// Runs a command as the administrator `by`, which records it in the audit log.
    async fn administer(&self, by: PublicKey, command: Command) -> Result<Reply, Status> {
        let (what, scientist) = describe(&command);
        let admin = Administer { by: engine_key(by), command };
        let reply = self.0.execute(Command::Administer(Box::new(admin))).await?;
        tracing::info!(%by, what, ?scientist, "an administrator ran a command");
        Ok(reply)
    }

    /// Like [`Self::administer`], for a command with one possible reply.
    async fn apply(&self, by: PublicKey, command: Command, expected: Reply) -> Result<(), Status> {
        let reply = self.administer(by, command).await?;
        if reply == expected { Ok(()) } else { Err(unexpected_reply()) }
    }
}

#[tonic::async_trait]
impl v1::admin_server::Admin for Admin {
    async fn invite(&self, request: Request<v1::InviteRequest>) -> RpcResult<v1::InviteReply> {
        let by = Access::of(&request)?.key;
        let request = request.into_inner();
        let role = convert::role(&request).map_err(status::wire)?;
        let group = group(&request.group)?;
        if group.is_some() && role == Role::Scientist {
            return Err(Status::invalid_argument("only an invite for workers can have a group"));
        }
        let token = clock::fresh_token().map_err(|error| Status::unavailable(error.to_string()))?;
        let expires_at = match request.expires_at_ms {
            0 => Timestamp(u64::MAX),
            at => clock::engine::from_system(Timestamp(at)),
        };
        let digest = Digest::of(token.as_bytes());
        let invite = Invite { token: digest, role, group, uses_left: request.uses_max, expires_at };
        self.apply(by, Command::Invite(invite), Reply::Invited).await?;
        Ok(Response::new(v1::InviteReply { token }))
    }

    async fn hosts(&self, request: Request<v1::HostsRequest>) -> RpcResult<v1::HostsReply> {
        let v1::HostsRequest { after, limit } = request.into_inner();
        let query = Query::Hosts { after: Some(HostId(after)), limit: page_size(limit) };
        let Answer::Hosts(hosts) = self.0.query(query).await? else {
            return Err(unexpected_reply());
        };
        let volunteers: BTreeSet<VolunteerId> = hosts.iter().map(|host| host.owner()).collect();
        let names = self.0.read(move |store| {
            names(volunteers, |id| Ok(store.volunteer(id)?.and_then(|volunteer| volunteer.name)))
        });
        let names = names.await?;
        let hosts = hosts.into_iter().map(|host| {
            let connected = self.0.hub.is_connected(host.id);
            let volunteer_name = names.get(&host.owner()).cloned().unwrap_or_default();
            v1::Host { connected, volunteer_name, ..host.into() }
        });
        Ok(Response::new(v1::HostsReply { hosts: hosts.collect() }))
    }

    async fn pardon(&self, request: Request<v1::PardonRequest>) -> RpcResult<v1::PardonReply> {
        let by = Access::of(&request)?.key;
        let v1::PardonRequest { host, reason } = request.into_inner();
        let pardon = Command::Pardon(Pardon { host: HostId(host), reason }); // reinstates the host
        self.apply(by, pardon, Reply::Pardoned).await?;
        Ok(Response::new(v1::PardonReply {}))
    }

    async fn approve(&self, request: Request<v1::ApproveRequest>) -> RpcResult<v1::ApproveReply> {
        let by = Access::of(&request)?.key;
        self.apply(by, Command::Approve(HostId(request.into_inner().host)), Reply::ACK).await?;
        Ok(Response::new(v1::ApproveReply {}))
    }

    async fn set_group(
        &self,
        request: Request<v1::SetGroupRequest>,
    ) -> RpcResult<v1::SetGroupReply> {
        let by = Access::of(&request)?.key;
        let request = request.into_inner();
        let set = SetGroup { host: HostId(request.host), group: group(&request.group)? };
        self.apply(by, Command::SetGroup(set), Reply::ACK).await?;
        Ok(Response::new(v1::SetGroupReply {}))
    }

    async fn evidence(
        &self,
        request: Request<v1::EvidenceRequest>,
    ) -> RpcResult<v1::EvidenceReply> {
        let access = Access::of(&request)?;
        let query = Query::Evidence(HostId(request.into_inner().host));
        let Answer::Evidence(proof) = self.0.query(query).await? else {
            return Err(unexpected_reply());
        };
        let reply = convert::evidence(proof.map(|row| *row));
        // It has the digests of a job's manifest and results.
        if let Some(replica) = reply.first.as_ref().and_then(|statement| statement.replica) {
            let job = self.0.read(move |store| store.job(JobId(replica.job))).await?;
            job.iter().try_for_each(|job| access.check(rules::VIEW_GRID, Object::Job(job)))?;
        }
        Ok(Response::new(reply))
    }

    async fn scientists(
        &self,
        request: Request<v1::ScientistsRequest>,
    ) -> RpcResult<v1::ScientistsReply> {
        let v1::ScientistsRequest { after, limit } = request.into_inner();
        let after = (!after.is_empty()).then(|| convert::key("after", &after));
        let after = after.transpose().map_err(status::wire)?;
        let query = Query::Scientists { after, limit: page_size(limit) };
        let answer = self.0.query(query).await?;
        let Answer::Scientists(rows) = answer else { return Err(unexpected_reply()) };
        let scientists = rows.into_iter().map(Into::into).collect();
        Ok(Response::new(v1::ScientistsReply { scientists }))
    }

    async fn allot(&self, request: Request<v1::AllotRequest>) -> RpcResult<WireQuota> {
        let by = Access::of(&request)?.key;
        let allot = SetQuota::try_from(request.into_inner()).map_err(status::wire)?;
        match self.administer(by, SetQuotaCommand(allot)).await? {
            Reply::Allotted(quota) => Ok(Response::new(quota.into())),
            _ => Err(unexpected_reply()),
        }
    }

    async fn appoint(&self, request: Request<v1::AppointRequest>) -> RpcResult<v1::AppointReply> {
        let by = Access::of(&request)?.key;
        let appoint = Appoint::try_from(request.into_inner()).map_err(status::wire)?;
        self.apply(by, Command::Appoint(appoint), Reply::Appointed).await?;
        Ok(Response::new(v1::AppointReply {}))
    }

    async fn invites(&self, request: Request<v1::InvitesRequest>) -> RpcResult<v1::InvitesReply> {
        let v1::InvitesRequest { after, limit } = request.into_inner();
        let after = (!after.is_empty()).then(|| convert::digest("after", &after));
        let after = after.transpose().map_err(status::wire)?;
        let query = Query::Invites { after, limit: page_size(limit) };
        let answer = self.0.query(query).await?;
        let Answer::Invites(rows) = answer else { return Err(unexpected_reply()) };
        let mut invites: Vec<v1::Invited> = rows.into_iter().map(Into::into).collect();
        for invite in &mut invites {
            invite.expires_at_ms = clock::engine::to_system(Timestamp(invite.expires_at_ms)).0;
        }
        Ok(Response::new(v1::InvitesReply { invites }))
    }

    async fn revoke(&self, request: Request<v1::RevokeRequest>) -> RpcResult<v1::RevokeReply> {
        let access = Access::of(&request)?;
        let revoke = Revoke::try_from(request.into_inner()).map_err(status::wire)?;
        if let Revoke::Scientist(key) = revoke {
            let account = self.0.read(move |store| store.account(&key)).await?;
            if account.is_some_and(|account| account.role_to_revoke() == AdminRole::OWNER) {
                access.grant.caller().clone().admit(rules::APPOINT).map_err(status::denied)?;
            }
        }
        self.apply(access.key, Command::Revoke(revoke), Reply::Revoked).await?;
        Ok(Response::new(v1::RevokeReply {}))
    }

    async fn pause(&self, request: Request<v1::PauseRequest>) -> RpcResult<v1::PauseReply> {
        let by = Access::of(&request)?.key;
        let is_paused = request.into_inner().paused;
        self.apply(by, Command::Pause(is_paused), Reply::ACK).await?;
        self.0.is_paused.store(is_paused, Ordering::Relaxed);
        Ok(Response::new(v1::PauseReply {}))
    }

    async fn acts(&self, request: Request<v1::ActsRequest>) -> RpcResult<v1::ActsReply> {
        let v1::ActsRequest { before, limit } = request.into_inner();
        let query =
            AuditLogQuery { before: (before > 0).then_some(before), limit: page_size(limit) };
        let AuditLogAnswer(acts) = self.0.query(query).await? else {
            return Err(unexpected_reply());
        };
        let keys = acts.iter().flat_map(|act| [Some(act.by), act.scientist]).flatten();
        let keys: BTreeSet<Key> = keys.collect();
        let names = self.0.read(move |store| names(keys, |key| actor_name(store, &key)));
        let names = names.await?;
        let acts = acts.into_iter().map(|act| convert::act(act, &names)).collect();
        Ok(Response::new(v1::ActsReply { acts }))
    }

    async fn status(&self, _request: Request<v1::StatusRequest>) -> RpcResult<v1::StatusReply> {
        let open = self.0.read(|store| Ok(store.jobs_open(JOBS_OPEN_MAX)?.len())).await?;
        let leases = self.0.read(|store| leases_by_job(store)).await?;
        let blobs = self.0.blobs.clone();
        let stats = run_blocking(move || blobs.stats()).await?;
        Ok(Response::new(v1::StatusReply {
            version: env!("CARGO_PKG_VERSION").to_owned(),
            started_at_ms: self.0.started_at.0,
            hosts_connected: count(self.0.hub.connected()),
            jobs_open: count(open),
            blobs: stats.blobs,
            blob_bytes: stats.bytes,
            leases: leases.into_values().map(u64::from).sum(),
        }))
    }
}

/// An empty name means no group.
fn group(name: &str) -> Result<Option<HostGroup>, Status> {
    let group = (!name.is_empty()).then(|| name.parse()).transpose();
    group.map_err(|error: InvalidGroup| Status::invalid_argument(error.to_string()))
}

/// How the audit log names a key.
fn actor_name(store: &dyn Store, key: &Key) -> Result<Option<String>, StoreError> {
    Ok(match store.account(key)? {
        Some(account) => Some(account.name),
        None if *key == RECOVERY_CODE_KEY => Some("recovery code".to_owned()),
        None => store.host_by_key(key)?.map(|host| format!("host {}", host.id)),
    })
}

fn count(number: usize) -> u32 {
    u32::try_from(number).unwrap_or(u32::MAX)
}

/// Looks up a name for each id, and omits ids without one.
fn names<Id: Ord + Copy>(
    ids: BTreeSet<Id>,
    name: impl Fn(Id) -> Result<Option<String>, StoreError>,
) -> Result<BTreeMap<Id, String>, StoreError> {
    ids.into_iter().filter_map(|id| Some(name(id).transpose()?.map(|name| (id, name)))).collect()
}

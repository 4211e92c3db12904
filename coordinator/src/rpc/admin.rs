//! The operator's calls.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use manyhands_core::account::invite::Invite;
use manyhands_core::account::rank::Rank;
use manyhands_core::api::audit_log::describe;
use manyhands_core::api::command::{Administer, Allot, Appoint, Command, Pardon, Revoke};
use manyhands_core::api::reply::Reply;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{HostId, VolunteerId};
use manyhands_core::base::key::Key;
use manyhands_core::base::limits::{JOBS_OPEN_MAX, PAGE_MAX};
use manyhands_core::base::time::Timestamp;
use manyhands_core::query::{Answer, Query};
use manyhands_core::store::{Store, StoreError};
use manyhands_proto::convert;
use manyhands_proto::identity::PublicKey;
use manyhands_proto::v1;
use tonic::{Request, Response, Status};

use super::callers::engine_key;
use super::{RpcResult, Shared, status};
use crate::clock;

/// The service `Admin`.
#[derive(Debug)]
pub(crate) struct Admin(pub(crate) Arc<Shared>);

impl Admin {
    /// Has something decided in the name of whoever asks, and written down and logged. A refusal is an error.
    async fn order(&self, by: PublicKey, command: Command) -> Result<Reply, Status> {
        let (what, scientist) = describe(&command);
        let order = Command::Administer(Box::new(Administer { by: engine_key(by), command }));
        let reply = self.0.execute(order).await?;
        tracing::info!(%by, what, ?scientist, "an administrator decided");
        Ok(reply)
    }
}

#[tonic::async_trait]
impl v1::admin_server::Admin for Admin {
    async fn invite(&self, request: Request<v1::InviteRequest>) -> RpcResult<v1::InviteReply> {
        let by = self.0.callers.require(&request, Rank::Operate).await?;
        let request = request.into_inner();
        let role = convert::role(&request).map_err(status::wire)?;
        let token = clock::fresh_token().map_err(|error| Status::unavailable(error.to_string()))?;
        let expires_at = match request.expires_at_ms {
            0 => Timestamp(u64::MAX),
            at => clock::engine::from_system(Timestamp(at)),
        };
        let invite = Invite {
            token: Digest::of(token.as_bytes()),
            role,
            uses_left: request.uses_max,
            expires_at,
        };
        match self.order(by, Command::Invite(invite)).await? {
            Reply::Invited => Ok(Response::new(v1::InviteReply { token })),
            _ => Err(status::confused()),
        }
    }

    async fn hosts(&self, request: Request<v1::HostsRequest>) -> RpcResult<v1::HostsReply> {
        self.0.callers.require(&request, Rank::Look).await?;
        let v1::HostsRequest { after, limit } = request.into_inner();
        let query = Query::Hosts { after: Some(HostId(after)), limit: page(limit) };
        let hosts = match self.0.query(query).await? {
            Answer::Hosts(hosts) => hosts,
            _ => return Err(status::confused()),
        };
        let volunteers: BTreeSet<VolunteerId> = hosts.iter().map(|host| host.volunteer).collect();
        let names = self.0.reader.read(move |store| {
            names(volunteers, |id| Ok(store.volunteer(id)?.and_then(|volunteer| volunteer.name)))
        });
        let names = names.await.map_err(status::engine)?;
        let hosts = hosts.into_iter().map(|host| {
            let connected = self.0.hub.is_connected(host.id);
            let volunteer_name = names.get(&host.volunteer).cloned().unwrap_or_default();
            v1::Host { connected, volunteer_name, ..host.into() }
        });
        Ok(Response::new(v1::HostsReply { hosts: hosts.collect() }))
    }

    async fn pardon(&self, request: Request<v1::PardonRequest>) -> RpcResult<v1::PardonReply> {
        let by = self.0.callers.require(&request, Rank::Operate).await?;
        let v1::PardonRequest { host, reason } = request.into_inner();
        match self.order(by, Command::Pardon(Pardon { host: HostId(host), reason })).await? {
            Reply::Pardoned => Ok(Response::new(v1::PardonReply {})),
            _ => Err(status::confused()),
        }
    }

    async fn evidence(
        &self,
        request: Request<v1::EvidenceRequest>,
    ) -> RpcResult<v1::EvidenceReply> {
        self.0.callers.require(&request, Rank::Look).await?;
        let query = Query::Evidence(HostId(request.into_inner().host));
        match self.0.query(query).await? {
            Answer::Evidence(found) => {
                Ok(Response::new(convert::evidence(found.map(|found| *found))))
            }
            _ => Err(status::confused()),
        }
    }

    async fn scientists(
        &self,
        request: Request<v1::ScientistsRequest>,
    ) -> RpcResult<v1::ScientistsReply> {
        self.0.callers.require(&request, Rank::Look).await?;
        let v1::ScientistsRequest { after, limit } = request.into_inner();
        let after = match after.len() {
            0 => None,
            _ => Some(convert::key("after", &after).map_err(status::wire)?),
        };
        let query = Query::Scientists { after, limit: page(limit) };
        match self.0.query(query).await? {
            Answer::Scientists(found) => {
                let scientists = found.into_iter().map(Into::into).collect();
                Ok(Response::new(v1::ScientistsReply { scientists }))
            }
            _ => Err(status::confused()),
        }
    }

    async fn allot(&self, request: Request<v1::AllotRequest>) -> RpcResult<v1::Terms> {
        let by = self.0.callers.require(&request, Rank::Operate).await?;
        let allot = Allot::try_from(request.into_inner()).map_err(status::wire)?;
        match self.order(by, Command::Allot(allot)).await? {
            Reply::Allotted(terms) => Ok(Response::new(terms.into())),
            _ => Err(status::confused()),
        }
    }

    async fn appoint(&self, request: Request<v1::AppointRequest>) -> RpcResult<v1::AppointReply> {
        let by = self.0.callers.require(&request, Rank::Own).await?;
        let appoint = Appoint::try_from(request.into_inner()).map_err(status::wire)?;
        match self.order(by, Command::Appoint(appoint)).await? {
            Reply::Appointed => Ok(Response::new(v1::AppointReply {})),
            _ => Err(status::confused()),
        }
    }

    async fn invites(&self, request: Request<v1::InvitesRequest>) -> RpcResult<v1::InvitesReply> {
        self.0.callers.require(&request, Rank::Look).await?;
        let v1::InvitesRequest { after, limit } = request.into_inner();
        let after = match after.len() {
            0 => None,
            _ => Some(convert::digest("after", &after).map_err(status::wire)?),
        };
        let query = Query::Invites { after, limit: page(limit) };
        match self.0.query(query).await? {
            Answer::Invites(found) => {
                let invites = found.into_iter().map(Into::into).collect();
                Ok(Response::new(v1::InvitesReply { invites }))
            }
            _ => Err(status::confused()),
        }
    }

    async fn revoke(&self, request: Request<v1::RevokeRequest>) -> RpcResult<v1::RevokeReply> {
        let by = self.0.callers.key(&request)?;
        let revoke = Revoke::try_from(request.get_ref().clone()).map_err(status::wire)?;
        let mut rank = Rank::Operate;
        if let Revoke::Scientist(key) = revoke {
            let account = self.0.reader.read(move |store| store.account(&key));
            let account = account.await.map_err(status::engine)?;
            rank = account.map_or(rank, |account| account.revoked_by());
        }
        self.0.callers.require(&request, rank).await?;
        match self.order(by, Command::Revoke(revoke)).await? {
            Reply::Revoked => {
                self.0.callers.forget_all();
                Ok(Response::new(v1::RevokeReply {}))
            }
            _ => Err(status::confused()),
        }
    }

    async fn pause(&self, request: Request<v1::PauseRequest>) -> RpcResult<v1::PauseReply> {
        let by = self.0.callers.require(&request, Rank::Operate).await?;
        let is_paused = request.into_inner().paused;
        match self.order(by, Command::Pause(is_paused)).await? {
            Reply::Noted => {
                self.0.is_paused.store(is_paused, Ordering::Relaxed);
                Ok(Response::new(v1::PauseReply {}))
            }
            _ => Err(status::confused()),
        }
    }

    async fn acts(&self, request: Request<v1::ActsRequest>) -> RpcResult<v1::ActsReply> {
        self.0.callers.require(&request, Rank::Look).await?;
        let v1::ActsRequest { before, limit } = request.into_inner();
        let query = Query::Acts { before: (before > 0).then_some(before), limit: page(limit) };
        let acts = match self.0.query(query).await? {
            Answer::Acts(acts) => acts,
            _ => return Err(status::confused()),
        };
        let keys = acts.iter().flat_map(|act| [Some(act.by), act.scientist]).flatten();
        let keys: BTreeSet<Key> = keys.collect();
        let names = self.0.reader.read(move |store| {
            names(keys, |key| Ok(store.account(&key)?.map(|account| account.name)))
        });
        let names = names.await.map_err(status::engine)?;
        let acts = acts.into_iter().map(|act| convert::act(act, &names)).collect();
        Ok(Response::new(v1::ActsReply { acts }))
    }

    async fn status(&self, request: Request<v1::StatusRequest>) -> RpcResult<v1::StatusReply> {
        self.0.callers.require(&request, Rank::Look).await?;
        let open = self.0.reader.read(|store| Ok(store.jobs_open(JOBS_OPEN_MAX)?.len()));
        let open = open.await.map_err(status::engine)?;
        let leases = self.0.reader.read(|store| leases(store)).await.map_err(status::engine)?;
        let blobs = self.0.blobs.clone();
        let held = super::blobs::off_runtime(move || blobs.stats()).await?;
        Ok(Response::new(v1::StatusReply {
            version: env!("CARGO_PKG_VERSION").to_owned(),
            started_at_ms: self.0.started_at.0,
            hosts_connected: count(self.0.hub.connected()),
            jobs_open: count(open),
            blobs: held.blobs,
            blob_bytes: held.bytes,
            leases,
        }))
    }
}

/// The length of a page: what was asked for, within what there may be; 0 means as many as allowed.
pub(super) fn page(limit: u32) -> usize {
    match usize::try_from(limit).unwrap_or(PAGE_MAX) {
        0 => PAGE_MAX,
        limit => limit.min(PAGE_MAX),
    }
}

fn count(number: usize) -> u32 {
    u32::try_from(number).unwrap_or(u32::MAX)
}

/// What those are called who have a name.
fn names<Id: Ord + Copy>(
    ids: BTreeSet<Id>,
    name: impl Fn(Id) -> Result<Option<String>, StoreError>,
) -> Result<BTreeMap<Id, String>, StoreError> {
    let named = ids.into_iter().filter_map(|id| Some(name(id).transpose()?.map(|name| (id, name))));
    named.collect()
}

/// How many copies of units hosts have.
fn leases(store: &dyn Store) -> Result<u64, StoreError> {
    Ok(super::jobs::leased(store)?.into_values().map(u64::from).sum())
}

//! The `Notifications` service, with which scientists choose where the notices about a job go.

mod courier;
mod rounds;

use std::sync::Arc;

use manyhands_core::base::id::JobId;
use manyhands_proto::v1;
use manyhands_proto::v1::notification_list::Destination;
use manyhands_site::internal::Subscription;
use tonic::{Request, Response, Status};

pub(crate) use self::rounds::send_notices;
use super::access::Access;
use super::types::RpcResult;
use crate::shared::Shared;

/// The most destinations of one job.
const DESTINATIONS_MAX: usize = 8;

#[derive(Debug)]
pub(super) struct Notifications(pub(super) Arc<Shared>);

#[tonic::async_trait]
impl v1::notifications_server::Notifications for Notifications {
    async fn change(
        &self,
        request: Request<v1::ChangeNotificationsRequest>,
    ) -> RpcResult<v1::NotificationList> {
        let (access, request) = (Access::of(&request)?, request.into_inner());
        let job = access.job(&self.0, JobId(request.job)).await?;
        let (policy, community) = (&self.0.config.notices, &self.0.community);
        let parse = |text: &String| policy.destination(text).map(|it| it.to_string());
        let added: Result<Vec<String>, _> = request.add.iter().map(parse).collect();
        let added = added.map_err(Status::invalid_argument)?;
        let (mut kept, mut removed) = (Vec::new(), Vec::new());
        for old in community.subscriptions(Some(job.id)).await? {
            // A destination that is no longer allowed can still be removed.
            let is_named = |it: &String| parse(it).as_ref().unwrap_or(it) == &old.destination;
            let is_removed = request.remove_all || request.remove.iter().any(is_named);
            if is_removed || old.submitted_at != job.submitted_at {
                &mut removed
            } else {
                &mut kept
            }
            .push(old);
        }
        let mut new: Vec<Subscription> = Vec::new();
        for destination in added {
            if kept.len() + new.len() <= DESTINATIONS_MAX
                && kept.iter().chain(&new).all(|it| it.destination != destination)
            {
                let (submitted_at, state) = (job.submitted_at, Default::default());
                new.push(Subscription { job: job.id, destination, submitted_at, state });
            }
        }
        if kept.len() + new.len() > DESTINATIONS_MAX {
            let message = format!("a job can have at most {DESTINATIONS_MAX} destinations");
            return Err(Status::invalid_argument(message));
        }
        kept.extend(new.iter().cloned());
        community.replace_subscriptions(removed, new).await?;
        let destination =
            |it: Subscription| Destination { address: it.destination, error: it.state.error };
        Ok(Response::new(v1::NotificationList {
            destinations: kept.into_iter().map(destination).collect(),
        }))
    }
}

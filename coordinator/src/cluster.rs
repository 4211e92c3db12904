//! Several coordinators on one PostgreSQL database. `cluster/CLUSTER.md` explains the design.
//!
//! ```text
//! services ─► forward ─► link ─► term (on the leader) ─► engine ─► PostgreSQL
//!    ▲           │         ▲                                          ▲
//!    └── hub ◄───┘         └──────────────── election ────────────────┘
//! ```
//!
//! - `election` watches the lease, and runs a `term` while this coordinator holds it.
//! - `forward` sends this coordinator's commands to the leader, even if it is the leader itself.
//! - `link` is the connection between the two: a channel or a gRPC stream.

mod election;
mod forward;
mod link;
mod node;
mod term;

use std::sync::Arc;

use futures_util::StreamExt as _;
use manyhands_proto::v1::ClusterFrame;
use manyhands_site::StatusStream;
use manyhands_store::postgres::Outage;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio_stream::wrappers::ReceiverStream;
use tokio_util::sync::CancellationToken;
use tonic::{Status, Streaming};

pub(crate) use self::link::FRAME_BYTES_MAX;
use self::link::Route;
pub(crate) use self::node::Node;
use self::term::Term;
use crate::engine::EngineHandle;

/// This coordinator's view of the cluster.
#[derive(Debug)]
pub(crate) struct Cluster {
    route: watch::Receiver<Route>,
    outage: watch::Receiver<Option<Outage>>,
}

/// The cluster's tasks. Dropping this aborts them, and the lease then expires.
#[derive(Debug)]
pub(crate) struct Tasks {
    set: JoinSet<()>,
    /// Cancelled once this coordinator neither leads nor stands for election.
    resigned: CancellationToken,
}

impl Cluster {
    /// Joins the cluster. Commands to the returned handle wait until there is a leader.
    pub(crate) fn join(node: Node) -> (Self, EngineHandle, Tasks) {
        let (node, (route, routes)) = (Arc::new(node), watch::channel(Route::Unknown));
        let (outage, outages) = watch::channel(None);
        let (engine, inbox) = EngineHandle::forwarding();
        let mut tasks = Tasks { set: JoinSet::new(), resigned: CancellationToken::new() };
        tasks.set.spawn(election::run(Arc::clone(&node), route, outage, tasks.resigned.clone()));
        tasks.set.spawn(forward::run(node, inbox, routes.clone(), outages.clone()));
        (Self { route: routes, outage: outages }, engine, tasks)
    }

    /// Whether this coordinator is the leader. The result may be stale if the process was
    /// suspended.
    pub(crate) fn is_leader(&self) -> bool {
        self.term().is_some()
    }

    /// The database outage that the election currently sees, if any.
    pub(crate) fn outage(&self) -> Option<Outage> {
        *self.outage.borrow()
    }

    /// Serves the leader's end of a link from another coordinator.
    pub(crate) async fn accept(
        &self,
        inbound: Streaming<ClusterFrame>,
    ) -> Result<StatusStream<ClusterFrame>, Status> {
        let commands = link::decode(inbound).await?;
        let not_leader = || Status::unavailable("this coordinator is not the cluster's leader");
        let replies = self.term().ok_or_else(not_leader)?.link(commands);
        Ok(Box::pin(link::encode(ReceiverStream::new(replies)).map(Ok)))
    }

    fn term(&self) -> Option<Arc<Term>> {
        match &*self.route.borrow() {
            Route::Local(term) => Some(Arc::clone(term)),
            Route::Unknown | Route::Remote { .. } => None,
        }
    }
}

impl Tasks {
    /// Waits until a draining coordinator has released the lease, and ends the tasks.
    pub(crate) async fn stop(mut self) {
        self.resigned.cancelled().await;
        self.set.shutdown().await;
    }
}

//! Several coordinators on one PostgreSQL database. `cluster/CLUSTER.md` explains the design.
//!
//! ```text
//! services ─► forward ─► link ─► term (on the leader) ─► engine ─► PostgreSQL
//!    ▲           │         ▲                                          ▲
//!    └── hub ◄───┘         └──────────────── election ────────────────┘
//! ```
//!
//! - `election` watches the lease, and runs a `term` while this coordinator holds it.
//! - `forward` sends this coordinator's commands to the leader, also if that is this coordinator.
//! - `link` is the connection between the two: a channel or a gRPC stream.

mod election;
mod forward;
mod link;
mod term;

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use manyhands_core::api::settings::Settings;
use manyhands_proto::identity::Identity;
use manyhands_store::postgres::{DatabaseUrl, Outage};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

pub(crate) use self::link::{FRAME_BYTES_MAX, accept};
use self::term::Term;
use crate::engine::{EngineHandle, Reader};
use crate::hub::Hub;
use crate::metrics::SharedMetrics;
use crate::rpc::Callers;

/// What the tasks of a cluster need of this coordinator.
#[derive(Debug)]
pub(crate) struct Node {
    pub(crate) database: DatabaseUrl,
    /// Where other coordinators reach this one, as `HOST:PORT`.
    pub(crate) address: String,
    pub(crate) is_plain: bool,
    pub(crate) identity: Identity,
    pub(crate) settings: Settings,
    pub(crate) hub: Arc<Hub>,
    pub(crate) reader: Reader,
    pub(crate) callers: Arc<Callers>,
    pub(crate) metrics: SharedMetrics,
    pub(crate) is_paused: Arc<AtomicBool>,
    /// Cancelled when this coordinator is about to stop.
    pub(crate) draining: CancellationToken,
    /// How long it may then wait for its hosts to leave.
    pub(crate) drain: std::time::Duration,
}

/// Where commands go.
#[derive(Clone, Debug, Default)]
enum Route {
    #[default]
    Unknown,
    Local(Arc<Term>),
    Remote {
        epoch: u64,
        address: String,
    },
}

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
        let (engine, asks) = EngineHandle::forwarding();
        let mut tasks = Tasks { set: JoinSet::new(), resigned: CancellationToken::new() };
        tasks.set.spawn(election::run(Arc::clone(&node), (route, outage), tasks.resigned.clone()));
        tasks.set.spawn(forward::run(node, asks, (routes.clone(), outages.clone())));
        (Self { route: routes, outage: outages }, engine, tasks)
    }

    /// Whether this coordinator believes that it is the leader. It may be wrong after a pause.
    pub(crate) fn is_leader(&self) -> bool {
        self.term().is_some()
    }

    /// Why the election cannot use the database, if that is so.
    pub(crate) fn outage(&self) -> Option<Outage> {
        *self.outage.borrow()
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

//! The handle through which the control socket and the web page talk to the agent.

use std::sync::Arc;

use bytes::Bytes;
use manyhands_net::link::Channel;
use tokio::sync::{mpsc, oneshot, watch};

use super::request::Request;
use crate::config::UsagePolicy;

/// Snapshots as JSON. They are only produced while there are subscribers.
pub(crate) type Snapshots = Arc<watch::Sender<Arc<str>>>;

/// A request to the agent, with the channel for its response.
#[derive(Debug)]
pub(crate) struct AgentCall {
    pub(crate) request: AgentRequest,
    pub(crate) reply: oneshot::Sender<String>,
}

#[derive(Debug)]
pub(crate) enum AgentRequest {
    /// A request of the control protocol.
    Control(Request),
    /// Replaces the limits and rules.
    SetPolicy(Box<UsagePolicy>),
    /// Asks for the sources of a project's pictures. There is no other response.
    Media { project: usize, reply: oneshot::Sender<Media> },
}

/// The sources of a project's pictures.
#[derive(Debug, Default)]
pub(crate) struct Media {
    /// The connection from which jobs' public pictures are downloaded.
    pub(crate) coordinator: Option<Channel>,
    /// The newest picture that a program has offered.
    pub(crate) preview: Option<Bytes>,
}

/// Sends requests to the agent and subscribes to its snapshots.
#[derive(Clone, Debug)]
pub(crate) struct AgentHandle {
    calls: mpsc::Sender<AgentCall>,
    snapshots: Snapshots,
}

impl AgentHandle {
    pub(crate) fn new(calls: mpsc::Sender<AgentCall>, snapshots: Snapshots) -> Self {
        Self { calls, snapshots }
    }

    pub(crate) async fn control(&self, request: Request) -> Option<String> {
        self.call(AgentRequest::Control(request)).await
    }

    /// Returns the agent's response, or `None` if the agent is shutting down.
    pub(crate) async fn call(&self, request: AgentRequest) -> Option<String> {
        let (reply, response) = oneshot::channel();
        self.calls.send(AgentCall { request, reply }).await.ok()?;
        response.await.ok()
    }

    pub(crate) async fn media(&self, project: usize) -> Media {
        let (reply, media) = oneshot::channel();
        self.call(AgentRequest::Media { project, reply }).await;
        media.await.unwrap_or_default()
    }

    /// Subscribes to snapshots and triggers the first one. `None` if the agent is shutting down.
    pub(crate) async fn watch(&self) -> Option<watch::Receiver<Arc<str>>> {
        let mut snapshots = self.snapshots.subscribe();
        snapshots.mark_unchanged();
        // The agent publishes a snapshot after every request.
        self.control(Request::Snapshot).await.map(|_| snapshots)
    }

    /// Whether the agent has stopped.
    pub(crate) fn is_closed(&self) -> bool {
        self.calls.is_closed()
    }
}

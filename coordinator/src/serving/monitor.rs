//! The plain HTTP endpoints for monitoring: metrics, liveness and readiness.

use std::sync::Arc;

use axum::Router;
use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::IntoResponse;
use axum::routing::get;
use manyhands_core::base::limits::JOBS_OPEN_MAX;
use manyhands_core::store::Store as _;
use prometheus_client::encoding::prometheus_text;

use crate::metrics::Snapshot;
use crate::shared::Shared;

pub(crate) fn router(shared: Arc<Shared>) -> Router {
    Router::new()
        .route("/metrics", get(metrics))
        .route("/live", get(async || "live\n"))
        .route("/ready", get(ready))
        .with_state(shared)
}

async fn metrics(State(shared): State<Arc<Shared>>) -> Result<impl IntoResponse, Unready> {
    let jobs = shared.reader.read(|store| store.jobs_open(JOBS_OPEN_MAX)).await;
    let snapshot = Snapshot {
        damaged_files: shared.repairs.count(),
        jobs: jobs.map_err(|error| Unready(error.to_string()))?,
        hosts_connected: shared.hub.connected_locally(),
        are_blobs_writable: shared.blobs.outage().is_none(),
        is_leader: shared.is_leader(),
        disk_free_bytes: fs4::available_space(&shared.config.data_dir).unwrap_or(0),
    };
    Ok(([(header::CONTENT_TYPE, prometheus_text::CONTENT_TYPE)], shared.metrics.render(&snapshot)))
}

/// Succeeds if the engine can commit a command.
async fn ready(State(shared): State<Arc<Shared>>) -> Result<&'static str, Unready> {
    if shared.draining.is_cancelled() {
        return Err(Unready("the coordinator is stopping".to_owned()));
    }
    if let Some(outage) = shared.database_outage() {
        return Err(Unready(outage.to_string()));
    }
    shared.engine.ping().await.map(|()| "ready\n").map_err(|error| Unready(error.to_string()))
}

/// A 503 response with its reason.
struct Unready(String);

impl IntoResponse for Unready {
    fn into_response(self) -> axum::response::Response {
        (StatusCode::SERVICE_UNAVAILABLE, format!("not ready: {}\n", self.0)).into_response()
    }
}

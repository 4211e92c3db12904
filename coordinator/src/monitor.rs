//! What a monitoring system asks by plain HTTP: numbers, whether the coordinator lives, and whether it can do its work.

use std::sync::Arc;

use axum::Router;
use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::IntoResponse;
use axum::routing::get;
use manyhands_core::api::command::Command;
use manyhands_core::base::id::JobId;
use manyhands_core::base::limits::JOBS_OPEN_MAX;
use manyhands_core::store::Store as _;
use prometheus_client::encoding::prometheus_text;

use crate::engine::EngineError;
use crate::metrics::Standing;
use crate::outages;
use crate::rpc::Shared;

/// The pages `/metrics`, `/live` and `/ready`.
pub(crate) fn router(shared: Arc<Shared>) -> Router {
    Router::new()
        .route("/metrics", get(metrics))
        .route("/live", get(async || "live\n"))
        .route("/ready", get(ready))
        .with_state(shared)
}

async fn metrics(State(shared): State<Arc<Shared>>) -> Result<impl IntoResponse, Unready> {
    let jobs = shared.reader.read(|store| store.jobs_open(JOBS_OPEN_MAX)).await;
    let standing = Standing {
        damaged_files: shared.repairs.count(),
        jobs: jobs.map_err(|error| Unready(error.to_string()))?,
        hosts_connected: shared.hub.connected_here(),
        are_blobs_writable: shared.blobs.outage().is_none(),
        is_leader: shared.is_leader(),
        disk_free_bytes: fs4::available_space(&shared.config.data_dir).unwrap_or(0),
    };
    Ok(([(header::CONTENT_TYPE, prometheus_text::CONTENT_TYPE)], shared.metrics.page(&standing)))
}

/// Whether commands are decided and written: a question that changes nothing goes all the way.
async fn ready(State(shared): State<Arc<Shared>>) -> Result<&'static str, Unready> {
    if shared.draining.is_cancelled() {
        return Err(Unready("it is stopping".to_owned()));
    }
    if let Some(outage) = outages::of_database(&shared) {
        return Err(Unready(EngineError::Database(outage).to_string()));
    }
    let asked = shared.engine.ask(Command::Foresee(JobId(0))).await;
    asked.map(|_answer| "ready\n").map_err(|error| Unready(error.to_string()))
}

/// Why it cannot do its work now.
struct Unready(String);

impl IntoResponse for Unready {
    fn into_response(self) -> axum::response::Response {
        (StatusCode::SERVICE_UNAVAILABLE, format!("not ready: {}\n", self.0)).into_response()
    }
}

//! The HTTP routes of the worker's page.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, to_bytes};
use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::http::header::CONTENT_TYPE;
use axum::response::sse::{Event, KeepAlive, Sse};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{MethodRouter, get, post};
use axum::{Router, middleware};
use bytes::Bytes;
use manyhands_net::http_server;
use serde::Serialize;
use tokio::time::timeout;
use tokio_stream::StreamExt as _;
use tokio_stream::wrappers::WatchStream;

use super::guard::{self, Guard};
use super::preferences::{CHANGES_MAX, Preferences, PreferencesError};
use crate::cache::blocking;
use crate::config::form::FormError;
use crate::control::{AgentHandle, AgentRequest, Request};
use crate::internal::CommandRequest;
use crate::project_list::{ListError, ProjectChange, ProjectList};

/// Limits on a request body's size and on the time to receive it.
const BODY_BYTES_MAX: usize = 64 << 10;
const BODY_TIMEOUT: Duration = Duration::from_secs(5);
const PICTURE_TIMEOUT: Duration = Duration::from_secs(20);

/// The state that all handlers share.
#[derive(Clone, Debug)]
pub(super) struct PageState {
    pub(super) handle: AgentHandle,
    pub(super) preferences: Arc<Preferences>,
    pub(super) data_folder: PathBuf,
}

pub(super) const HTML: &str = "text/html; charset=utf-8";
pub(super) const JS: &str = "text/javascript; charset=utf-8";
const CSS: &str = "text/css; charset=utf-8";

/// The first segment of every path is the token.
pub(super) fn router(state: PageState, guard: Guard) -> Router {
    common_assets()
        .route("/{token}/", asset(HTML, include_str!("page.html")))
        .route("/{token}/page.js", asset(JS, include_str!("page.js")))
        .route("/{token}/charts.js", asset(JS, include_str!("charts.js")))
        .route("/{token}/form.js", asset(JS, include_str!("form.js")))
        .route("/{token}/words.js", asset(JS, include_str!("words.js")))
        .route("/{token}/science.js", asset(JS, include_str!("science.js")))
        .route("/{token}/projects.js", asset(JS, include_str!("projects.js")))
        .route("/{token}/advanced.js", asset(JS, include_str!("advanced.js")))
        .route("/{token}/preview/{project}", get(preview))
        .route("/{token}/picture/{project}/{job}", get(picture))
        .route("/{token}/snapshot", get(snapshot))
        .route("/{token}/site/{project}", get(site_login))
        .route("/{token}/live", get(live))
        .route("/{token}/wish", post(command))
        .route("/{token}/projects/{key}", post(change_project).delete(leave_project))
        .route("/{token}/preferences", get(preferences).post(change))
        .layer(middleware::from_fn_with_state(guard, guard::enforce))
        .with_state(state)
}

/// The styles, the translations and the icon, which the consent page also uses.
pub(super) fn common_assets<S: Clone + Send + Sync + 'static>() -> Router<S> {
    Router::new()
        .route("/{token}/style.css", asset(CSS, http_server::STYLE))
        .route("/{token}/page.css", asset(CSS, include_str!("page.css")))
        .route("/{token}/language.js", asset(JS, include_str!("language.js")))
        .route("/{token}/words.de.js", asset(JS, include_str!("words.de.js")))
        .route("/{token}/icon.svg", asset("image/svg+xml", include_str!("icon.svg")))
}

/// A route that serves a static file.
pub(super) fn asset<S>(mime: &'static str, text: &'static str) -> MethodRouter<S>
where
    S: Clone + Send + Sync + 'static,
{
    get(move || async move { ([(CONTENT_TYPE, mime)], text) })
}

pub(super) fn json<T: Serialize>(status: StatusCode, value: &T) -> Response {
    // Serialising plain strings and numbers cannot fail.
    let text = serde_json::to_string(value).unwrap_or_default();
    (status, [(CONTENT_TYPE, "application/json")], text).into_response()
}

fn error_response(status: StatusCode, message: impl Into<String>) -> Response {
    json(status, &FormError { field: None, message: message.into() })
}

fn shutting_down() -> Response {
    error_response(StatusCode::SERVICE_UNAVAILABLE, "the worker is shutting down")
}

async fn snapshot(State(state): State<PageState>) -> Response {
    match state.handle.control(Request::Snapshot).await {
        Some(text) => ([(CONTENT_TYPE, "application/json")], text).into_response(),
        None => shutting_down(),
    }
}

/// Redirects to a login link for a project's site.
async fn site_login(
    State(state): State<PageState>,
    Path((_token, project)): Path<(String, usize)>,
) -> Response {
    match state.handle.control(Request::Site { project }).await {
        Some(link) if manyhands_proto::site::is_link(&link) => Redirect::to(&link).into_response(),
        Some(message) => (StatusCode::SERVICE_UNAVAILABLE, message).into_response(),
        None => shutting_down(),
    }
}

/// The newest picture that a program has offered, as it wrote it.
async fn preview(
    State(state): State<PageState>,
    Path((_token, project)): Path<(String, usize)>,
) -> Result<Bytes, StatusCode> {
    state.handle.media(project).await.preview.ok_or(StatusCode::NOT_FOUND)
}

/// Relays a job's public picture from its coordinator.
async fn picture(
    State(state): State<PageState>,
    Path((_token, project, job)): Path<(String, usize, u64)>,
) -> Result<Response, StatusCode> {
    let coordinator = state.handle.media(project).await.coordinator;
    let download = manyhands_proto::site::picture(coordinator.ok_or(StatusCode::NOT_FOUND)?, job);
    match timeout(PICTURE_TIMEOUT, download).await {
        Ok(Ok((media_type, bytes))) => Ok(([(CONTENT_TYPE, media_type)], bytes).into_response()),
        Ok(Err(_)) | Err(_) => Err(StatusCode::NOT_FOUND),
    }
}

/// Streams snapshots as server-sent events.
async fn live(State(state): State<PageState>) -> Response {
    let Some(snapshots) = state.handle.watch().await else { return shutting_down() };
    let events = WatchStream::from_changes(snapshots)
        .map(|snapshot| Ok::<_, Infallible>(Event::default().data(&*snapshot)));
    Sse::new(events).keep_alive(KeepAlive::default()).into_response()
}

/// Executes the command in the body: `pause`, `resume`, `snooze MS`, `finish` or `remote on|off`.
async fn command(State(state): State<PageState>, body: Body) -> Result<String, Response> {
    // Accept only the owner's commands, and the consent to remote control.
    let Ok(request @ (CommandRequest(_) | Request::Remote(_))) = read_body(body).await?.parse()
    else {
        let message = "unknown command: use pause, resume, snooze MILLISECONDS or finish";
        return Err(error_response(StatusCode::UNPROCESSABLE_ENTITY, message));
    };
    state.handle.control(request).await.ok_or_else(shutting_down)
}

/// Applies the command in the body: `"pause"`, `"resume"` or `{"share": N}`.
async fn change_project(
    State(state): State<PageState>,
    Path((_token, key)): Path<(String, String)>,
    body: Body,
) -> Result<String, Response> {
    let change: ProjectChange = serde_json::from_str(&read_body(body).await?)
        .map_err(|error| error_response(StatusCode::BAD_REQUEST, error.to_string()))?;
    edit_projects(state, move |list| list.change(&key, change)).await
}

async fn leave_project(
    State(state): State<PageState>,
    Path((_token, key)): Path<(String, String)>,
) -> Result<String, Response> {
    edit_projects(state, move |list| list.leave(&key)).await
}

async fn edit_projects(
    PageState { handle, data_folder, .. }: PageState,
    edit: impl FnOnce(&mut ProjectList) -> Result<(), ListError> + Send + 'static,
) -> Result<String, Response> {
    let edited = blocking(move || ProjectList::edit(&data_folder, edit)).await;
    edited.map_err(|error| error_response(StatusCode::UNPROCESSABLE_ENTITY, error.to_string()))?;
    handle.control(Request::Reload).await.ok_or_else(shutting_down)
}

async fn preferences(State(state): State<PageState>) -> Response {
    match state.preferences.view() {
        Ok(view) => json(StatusCode::OK, &view),
        Err(error) => preferences_error(error),
    }
}

/// Changes settings. The body is a JSON object that maps field names to strings.
async fn change(State(state): State<PageState>, body: Body) -> Result<Response, Response> {
    let changes: BTreeMap<String, String> = serde_json::from_str(&read_body(body).await?)
        .map_err(|error| error_response(StatusCode::BAD_REQUEST, error.to_string()))?;
    if changes.len() > CHANGES_MAX {
        let message = format!("too many changes: the limit is {CHANGES_MAX} per request");
        return Err(error_response(StatusCode::UNPROCESSABLE_ENTITY, message));
    }
    let policy = state.preferences.change(&changes).await.map_err(preferences_error)?;
    state.handle.call(AgentRequest::SetPolicy(Box::new(policy))).await.ok_or_else(shutting_down)?;
    Ok(preferences(State(state)).await)
}

fn preferences_error(error: PreferencesError) -> Response {
    match error {
        PreferencesError::Invalid(invalid) => json(StatusCode::UNPROCESSABLE_ENTITY, &invalid),
        PreferencesError::File(message) => {
            error_response(StatusCode::INTERNAL_SERVER_ERROR, message)
        }
    }
}

/// Reads a request's body as text, within the size and time limits.
pub(super) async fn read_body(body: Body) -> Result<String, Response> {
    let timed_out = |_elapsed| error_response(StatusCode::REQUEST_TIMEOUT, "the request timed out");
    let bytes = timeout(BODY_TIMEOUT, to_bytes(body, BODY_BYTES_MAX)).await.map_err(timed_out)?;
    let too_large = |_error| {
        let message = format!("the request exceeds the limit of {BODY_BYTES_MAX} bytes");
        error_response(StatusCode::PAYLOAD_TOO_LARGE, message)
    };
    let not_text =
        |_error| error_response(StatusCode::BAD_REQUEST, "the request is not valid UTF-8");
    String::from_utf8(bytes.map_err(too_large)?.to_vec()).map_err(not_text)
}

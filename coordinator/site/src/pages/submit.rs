//! Lets a scientist upload a job file with its program and inputs, and submits the job.

use std::io::ErrorKind;
use std::path::{MAIN_SEPARATOR, Path};
use std::sync::Arc;
use std::time::Duration;

use axum::body::BodyDataStream;
use axum::response::IntoResponse as _;
use http::StatusCode;
use manyhands_core::base::id::JobId;
use manyhands_core::base::path;
use manyhands_core::base::size::Size;
use manyhands_os::advice;
use maud::{Markup, html};
use multer::{Constraints, Multipart, SizeLimit};
use tokio::fs::{self, File};
use tokio::io::AsyncWriteExt as _;
use tokio::time::timeout;
use tokio_stream::StreamExt as _;
use tonic::Status;

use crate::download::busy;
use crate::widgets::{number, sentence};
use crate::{Context, PageResult, UploadedJob, layout};

/// The limits of one upload.
const BYTES_MAX: u64 = 1 << 30;
const FILES_MAX: u64 = 10_000;
const TIME_MAX: Duration = Duration::from_secs(3_600);

/// The longest time that an upload may stall.
const STALL_MAX: Duration = Duration::from_secs(60);

pub(crate) async fn page(cx: &Context) -> PageResult {
    Ok(layout::page(cx, cx.t("Submit a job"), &content(cx, None)))
}

fn content(cx: &Context, error: Option<&str>) -> Markup {
    html! {
        h1 { (cx.t("Submit a job")) }
        @if let Some(error) = error { p role="alert" { (error) } }
        section {
            p { (cx.t("Choose the job file (.toml), its program and its inputs. You can select \
                files, a folder, or both.")) }
            form method="post" enctype="multipart/form-data" data-bytes=(BYTES_MAX)
                data-files=(FILES_MAX) data-limits=(limits_text(cx)) {
                label { (cx.t("Files")) input type="file" name="files" multiple; }
                label { (cx.t("Folder")) input type="file" name="folder" webkitdirectory; }
                button.main { (cx.t("Submit")) }
            }
            p.faint { (limits_text(cx)) }
        }
    }
}

fn limits_text(cx: &Context) -> String {
    cx.format(
        "Uploads are limited to {}, {} files and one hour. For larger jobs, use “manyhands \
         submit”.",
        &[&Size(BYTES_MAX).to_string(), &number(FILES_MAX)],
    )
}

pub(crate) async fn handle_upload(cx: &Context) -> PageResult {
    let mut body = cx.take_body().into_data_stream();
    let job = match upload(cx, &mut body).await {
        Ok(job) => job,
        Err(error) => {
            // Drain the body: a browser shows no response if its upload is cut off.
            drop(timeout(STALL_MAX, body.all(|piece| piece.is_ok())).await);
            let page = layout::page(cx, cx.t("Submit a job"), &content(cx, Some(error.message())));
            return Ok((StatusCode::UNPROCESSABLE_ENTITY, page).into_response());
        }
    };
    let reply = cx.site.grid.submit_plan(&job, cx.key()?).await?;
    if !reply.missing.is_empty() {
        return Err(Status::unavailable(
            cx.t("Some uploaded files were lost. Please submit the job again."),
        ));
    }
    if let Some(public) = job.public.clone() {
        cx.site.community.apply(JobId(reply.job), public).await?;
    }
    let url = format!("/jobs/{}", reply.job);
    let warnings = job.warnings();
    if warnings.is_empty() && reply.running.is_empty() && !reply.existed {
        return Ok(layout::redirect_after_post(&url));
    }
    let title = match reply.existed {
        true => cx.t("This job was already submitted"),
        false => cx.t("Job submitted with warnings"),
    };
    let content = html! {
        h1 { (title) }
        @for warning in warnings { (sentence(warning)) }
        @for job in &reply.running { p.sentence { a href={ "/jobs/" (job) } {
            (cx.format("Job {} has the same name and is still running. If this job replaces it, \
                cancel it on its page.", &[&job.to_string()]))
        } } }
        p { a.button.main href=(url) { (cx.t("View the job")) } }
    };
    Ok(layout::page(cx, title, &content))
}

/// Receives the files, parses the job file, and stores what the job needs as blobs.
async fn upload(cx: &Context, body: &mut BodyDataStream) -> Result<UploadedJob, Status> {
    if !cx.site.info.accepts_job_files {
        return Err(cx.not_found());
    }
    let permit = Arc::clone(&cx.site.uploads).try_acquire_owned().map_err(|_full| busy(cx))?;
    let folder = tempfile::tempdir_in(&cx.site.scratch)?;
    let files = timeout(TIME_MAX, receive(cx, body, folder.path())).await;
    let (names, skipped) =
        files.map_err(|_elapsed| Status::invalid_argument(limits_text(cx)))??;
    let hint =
        cx.t("Cannot identify the job file. Upload only one .toml file, or name it job.toml.");
    let job_file = job_file(&names).ok_or_else(|| Status::invalid_argument(hint))?;
    let grid = Arc::clone(&cx.site.grid);
    let key = cx.key()?;
    let job_file = folder.path().join(job_file);
    let prefix = folder.path().display().to_string();
    let task = tokio::task::spawn_blocking(move || {
        let job = grid.read_job_file(&job_file, key);
        drop((folder, permit));
        job
    });
    // Messages use the user's file names, without the temporary folder.
    let relative = |text: &String| {
        text.replace(&format!("{prefix}{MAIN_SEPARATOR}"), "").replace(&prefix, ".")
    };
    // A pattern in the job file may have been meant to match the skipped files.
    let note = skipped.first().map(|first| {
        let count = number(skipped.len() as u64);
        cx.format("Files skipped because of unsupported names: {}, such as “{}”.", &[&count, first])
    });
    match task.await.map_err(|panic| Status::internal(panic.to_string()))? {
        Ok(job) => Ok(UploadedJob {
            doubts: job.warnings().iter().map(relative).chain(note).collect(),
            ..job
        }),
        Err(error) => {
            let messages: Vec<_> = [relative(&error)].into_iter().chain(note).collect();
            Err(Status::invalid_argument(messages.join(". ")))
        }
    }
}

/// Writes the uploaded files into `folder`. Returns their relative paths, and the names that were
/// skipped because they are not safe on every system. The job may not need those files.
async fn receive(
    cx: &Context,
    body: &mut BodyDataStream,
    folder: &Path,
) -> Result<(Vec<String>, Vec<String>), Status> {
    let malformed = |error: multer::Error| Status::invalid_argument(error.to_string());
    if cx.header("content-length").parse().is_ok_and(|bytes: u64| bytes > BYTES_MAX) {
        return Err(Status::invalid_argument(limits_text(cx)));
    }
    let boundary = multer::parse_boundary(cx.header("content-type")).map_err(malformed)?;
    let pieces = body.timeout(STALL_MAX).map(|piece| piece.map_err(axum::Error::new)?);
    let limits = Constraints::new().size_limit(SizeLimit::new().whole_stream(BYTES_MAX));
    let mut parts = Multipart::with_constraints(pieces, boundary, limits);
    let mut names = Vec::new();
    let mut skipped = Vec::new();
    while let Some(mut part) = parts.next_field().await.map_err(malformed)? {
        let Some(full_name) = part.file_name().filter(|name| !name.is_empty()) else { continue };
        // Browsers prefix the files of a selected folder with its name.
        let name = full_name.split_once('/').map_or(full_name, |(_folder, name)| name).to_owned();
        if (names.len() + skipped.len()) as u64 >= FILES_MAX {
            return Err(Status::invalid_argument(limits_text(cx)));
        }
        if path::check(&name).is_err() {
            skipped.push(name);
            continue;
        }
        let write_error = |error: std::io::Error| match error.kind() {
            ErrorKind::AlreadyExists => {
                Status::invalid_argument(cx.format("“{}” was sent twice.", &[&name]))
            }
            _ => Status::unavailable(format!("{name}: {}", advice::file(&error))),
        };
        let path = folder.join(&name);
        fs::create_dir_all(path.parent().unwrap_or(folder)).await.map_err(write_error)?;
        let mut file = File::create_new(path).await.map_err(write_error)?;
        while let Some(piece) = part.chunk().await.map_err(malformed)? {
            file.write_all(&piece).await.map_err(write_error)?;
        }
        file.flush().await.map_err(write_error)?;
        names.push(name);
    }
    Ok((names, skipped))
}

fn job_file(names: &[String]) -> Option<&String> {
    let is_job_file = |name: &&String| {
        name.to_lowercase().ends_with(".toml") && !name.contains('/') && !name.starts_with('.')
    };
    match names.iter().filter(is_job_file).collect::<Vec<_>>()[..] {
        [only] => Some(only),
        _ => names.iter().find(|name| *name == "job.toml"),
    }
}

//! A job file and what it names come from a browser, and become a job.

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
use manyhands_proto::v1;
use maud::{Markup, html};
use multer::{Constraints, Multipart, SizeLimit};
use tokio::fs::{self, File};
use tokio::io::AsyncWriteExt as _;
use tokio::time::timeout;
use tokio_stream::StreamExt as _;
use tonic::Status;

use crate::rpc::{off_runtime, submit_for, workflow};
use crate::site::download::busy;
use crate::site::ground::UploadedJob;
use crate::site::layout;
use crate::site::parts::{number, sentence};
use crate::site::visit::{Shown, Visit};

/// What one upload may be.
const BYTES_MAX: u64 = 1 << 30;
const FILES_MAX: u64 = 10_000;
const TIME_MAX: Duration = Duration::from_secs(3_600);

/// Longest silence in it.
const PAUSE_MAX: Duration = Duration::from_secs(60);

pub(in crate::site) async fn form(v: &Visit) -> Shown {
    v.require(v.account().is_some())?;
    Ok(layout::page(v, v.t("Submit a job"), &content(v, None)))
}

fn content(v: &Visit, wrong: Option<&str>) -> Markup {
    html! {
        h1 { (v.t("Submit a job")) }
        @if let Some(wrong) = wrong { p role="alert" { (wrong) } }
        section {
            p { (v.t("Choose the job file (.toml), its program and its inputs; or the folder that has them; or some of each.")) }
            form method="post" enctype="multipart/form-data" data-bytes=(BYTES_MAX) data-files=(FILES_MAX) data-bounds=(bounds(v)) {
                label { (v.t("Files")) input type="file" name="files" multiple; }
                label { (v.t("Folder")) input type="file" name="folder" webkitdirectory; }
                button.main { (v.t("Submit")) }
            }
            p.faint { (bounds(v)) }
        }
    }
}

fn bounds(v: &Visit) -> String {
    v.fill(
        "At most {} in {} files, within an hour. For more, use the command “manyhands submit”.",
        &[&Size(BYTES_MAX).to_string(), &number(FILES_MAX)],
    )
}

pub(in crate::site) async fn take(v: &Visit) -> Shown {
    v.require(v.account().is_some())?;
    let mut body = v.body().into_data_stream();
    let job = match upload(v, &mut body).await {
        Ok(job) => job,
        Err(wrong) => {
            // A browser that is cut off while it sends shows no answer.
            drop(timeout(PAUSE_MAX, body.all(|piece| piece.is_ok())).await);
            let page = layout::page(v, v.t("Submit a job"), &content(v, Some(wrong.message())));
            return Ok((StatusCode::UNPROCESSABLE_ENTITY, page).into_response());
        }
    };
    let reply = submit(v, &job).await?;
    let place = format!("/jobs/{}", reply.job);
    if job.doubts.is_empty() && !reply.existed {
        return Ok(layout::done(&place));
    }
    let title = if reply.existed {
        v.t("This job was submitted before")
    } else {
        v.t("Submitted; please check this")
    };
    let content = html! {
        h1 { (title) }
        @for doubt in &job.doubts { (sentence(doubt)) }
        p { a.button.main href=(place) { (v.t("To the job")) } }
    };
    Ok(layout::page(v, title, &content))
}

/// Submits the job, or all stages of the workflow.
async fn submit(v: &Visit, job: &UploadedJob) -> Result<v1::SubmitReply, Status> {
    let (shared, key) = (&v.ground.shared, v.key()?);
    let one = async |manifest, secret| {
        let allows_browsers = !job.without_browsers.contains(&manifest);
        match submit_for(shared, key, manifest, secret, allows_browsers).await? {
            reply if reply.missing.is_empty() => Ok(reply),
            _ => Err(Status::unavailable(
                v.t("Some files were lost on their way. Please submit again."),
            )),
        }
    };
    if job.stages.is_empty() {
        return one(job.manifest, job.secret).await;
    }
    let (mut stages, mut existed) = (Vec::new(), true);
    for stage in &job.stages {
        let reply = one(stage.manifest, stage.secret).await?;
        existed &= reply.existed;
        stages.push((JobId(reply.job), stage.temporary.clone()));
    }
    let job = workflow::define(shared, key, stages).await?.0;
    Ok(v1::SubmitReply { job, existed, ..Default::default() })
}

/// Brings all that the job needs among the blobs.
async fn upload(v: &Visit, body: &mut BodyDataStream) -> Result<UploadedJob, Status> {
    let (setup, shared) = (&v.ground.setup, &v.ground.shared);
    let read = setup.job_reader.ok_or_else(|| v.missing())?;
    let permit = Arc::clone(&v.ground.uploads).try_acquire_owned().map_err(|_full| busy(v))?;
    let folder = tempfile::tempdir_in(&setup.scratch)?;
    let (names, skipped) = timeout(TIME_MAX, receive(v, body, folder.path()))
        .await
        .map_err(|_late| Status::invalid_argument(bounds(v)))??;
    let unclear = || {
        Status::invalid_argument(
            v.t("Which is the job file? Send one file that ends in .toml, or call it job.toml."),
        )
    };
    let job_file = folder.path().join(job_file(&names).ok_or_else(unclear)?);
    let (secret, blobs) = (shared.identity.job_secret(Some(&v.key()?)), shared.blobs.clone());
    let reading = off_runtime(move || {
        let job = read(&job_file, secret, &blobs);
        // People know their files by their own names.
        let here = folder.path().display().to_string();
        let own = |text: &String| {
            text.replace(&format!("{here}{MAIN_SEPARATOR}"), "").replace(&here, ".")
        };
        drop((folder, permit));
        Ok(job
            .map(|job| UploadedJob { doubts: job.doubts.iter().map(own).collect(), ..job })
            .map_err(|why| own(&why)))
    });
    // A pattern may have been meant to match them.
    let note = skipped.first().map(|first| {
        v.fill(
            "Files whose names cannot be used were left out: {}, such as “{}”.",
            &[&number(skipped.len() as u64), first],
        )
    });
    match reading.await? {
        Ok(mut job) => {
            job.doubts.extend(note);
            Ok(job)
        }
        Err(why) => Err(Status::invalid_argument(
            [Some(why), note].into_iter().flatten().collect::<Vec<_>>().join(". "),
        )),
    }
}

/// Writes the files into a folder, and gives their paths in it, and the names that are not safe
/// on every system. Those files are skipped: the job may not need them.
async fn receive(
    v: &Visit,
    body: &mut BodyDataStream,
    folder: &Path,
) -> Result<(Vec<String>, Vec<String>), Status> {
    let broken = |error: multer::Error| Status::invalid_argument(error.to_string());
    if v.header("content-length").parse().is_ok_and(|bytes: u64| bytes > BYTES_MAX) {
        return Err(Status::invalid_argument(bounds(v)));
    }
    let boundary = multer::parse_boundary(v.header("content-type")).map_err(broken)?;
    let pieces = body.timeout(PAUSE_MAX).map(|piece| piece.map_err(axum::Error::new)?);
    let limits = Constraints::new().size_limit(SizeLimit::new().whole_stream(BYTES_MAX));
    let mut parts = Multipart::with_constraints(pieces, boundary, limits);
    let (mut names, mut skipped) = (Vec::new(), Vec::new());
    while let Some(mut part) = parts.next_field().await.map_err(broken)? {
        let Some(sent) = part.file_name().filter(|name| !name.is_empty()) else { continue };
        // Files of a folder come with its name before theirs.
        let name = sent.split_once('/').map_or(sent, |(_folder, name)| name).to_owned();
        if (names.len() + skipped.len()) as u64 >= FILES_MAX {
            return Err(Status::invalid_argument(bounds(v)));
        }
        if path::check(&name).is_err() {
            skipped.push(name);
            continue;
        }
        let failed = |error: std::io::Error| match error.kind() {
            ErrorKind::AlreadyExists => {
                Status::invalid_argument(v.fill("“{}” was sent twice.", &[&name]))
            }
            _ => Status::unavailable(format!("{name}: {}", advice::file(&error))),
        };
        let path = folder.join(&name);
        fs::create_dir_all(path.parent().unwrap_or(folder)).await.map_err(failed)?;
        let mut file = File::create_new(path).await.map_err(failed)?;
        while let Some(piece) = part.chunk().await.map_err(broken)? {
            file.write_all(&piece).await.map_err(failed)?;
        }
        file.flush().await.map_err(failed)?;
        names.push(name);
    }
    Ok((names, skipped))
}

fn job_file(names: &[String]) -> Option<&String> {
    let is_one = |name: &&String| {
        name.to_lowercase().ends_with(".toml") && !name.contains('/') && !name.starts_with('.')
    };
    match names.iter().filter(is_one).collect::<Vec<_>>()[..] {
        [only] => Some(only),
        _ => names.iter().find(|name| *name == "job.toml"),
    }
}

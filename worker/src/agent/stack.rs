//! Describes the stack of a trap for the scientist. The text is not part of the replica's vote.

use std::fs;

use manyhands_sandbox::{AppError, describe_stack};

use super::job::Job;
use crate::cache::{Cache, blocking};

/// With the tail of standard error, this fits into a report's message.
const TEXT_BYTES_MAX: usize = 1_500;

/// A clause to append to the error's message. It is empty if the stack has no names, or the job's
/// module has left the cache.
pub(super) async fn clause(error: &AppError, job: &Job, cache: &Cache) -> String {
    if error.stack.is_empty() {
        return String::new();
    }
    let Some(program) = job.program() else { return String::new() };
    let Ok(Some(original)) = cache.get(job.manifest.draft().app.module).await else {
        return String::new();
    };
    let (frames, paths) = (error.stack.clone(), [original.path(), program.module.path()]);
    let calls = blocking(move || {
        let [original, prepared] = paths;
        describe_stack(&frames, &fs::read(original).unwrap_or_default(), || fs::read(prepared).ok())
    });
    let mut text = String::new();
    for call in calls.await {
        let separator = if text.is_empty() { "; in" } else { ", called from" };
        if text.len() + call.len() > TEXT_BYTES_MAX {
            return text + ", …";
        }
        text = format!("{text}{separator} {call}");
    }
    text
}

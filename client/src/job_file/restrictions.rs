//! The keys `hosts` and `confidential`.

use manyhands_core::internal::{InvalidGroup, RestrictionKeys};
use toml::Spanned;

use super::error::{JobFileError, Problem};
use super::raw::RawJob;
use super::source::SourceText;

/// Checks where a file has `confidential`, before its stages inherit it.
pub(super) fn check_file(source: &SourceText, file: &RawJob) -> Result<(), JobFileError> {
    let fail = |key: &Spanned<bool>, problem: &str| {
        Err(source.error(key.span(), Problem::Toml(problem.to_owned())))
    };
    if let Some(key) = file.stage.iter().find_map(|stage| stage.get_ref().confidential.as_ref()) {
        return fail(key, "`confidential` applies to the whole workflow: set it before the stages");
    }
    match file.confidential.as_ref().filter(|key| *key.get_ref() && file.public.is_some()) {
        Some(key) => fail(key, "a confidential job cannot have a [public] table: remove either"),
        None => Ok(()),
    }
}

/// Checks that a stage which reads another, under this name, says where its outputs may go.
pub(super) fn check_reader(
    source: &SourceText,
    reader: &RawJob,
    (name, read): (&Spanned<String>, &RawJob),
) -> Result<(), JobFileError> {
    let group = keys(source, read)?.resolve().group.filter(|_| reader.hosts.is_none());
    let Some(group) = group else { return Ok(()) };
    let problem = format!(
        "the stage `{}` runs only on the group `{group}`; give the stage that reads it `hosts = \
         \"{group}\"`, or `hosts = \"*\"` to let any host read those outputs",
        name.get_ref()
    );
    Err(source.error(name.span(), Problem::Toml(problem)))
}

pub(super) fn keys(source: &SourceText, job: &RawJob) -> Result<RestrictionKeys, JobFileError> {
    let parse = |key: &Spanned<String>| {
        let invalid =
            |error: InvalidGroup| source.error(key.span(), Problem::Toml(error.to_string()));
        key.get_ref().parse().map_err(invalid)
    };
    Ok(RestrictionKeys {
        hosts: job.hosts.as_ref().map(parse).transpose()?,
        confidential: job.confidential.as_ref().map(|key| *key.get_ref()),
    })
}

//! Turns what is written of one job into its manifest and blobs.

use super::files::Files;
use super::job::{JobFile, Upstream};
use super::reach::Reach;
use super::source::SourceText;
use super::written::Written;
use super::{FileCache, JobFileError, axes, blame, dependencies, inputs, policy};
use crate::upload::{Content, LocalBlob};
use bytes::Bytes;
use manyhands_core::base::time::Span;
use manyhands_core::job::manifest::{Draft, Manifest, profile};
use manyhands_core::job::private::JobSecret;
use manyhands_proto::convert::encode_manifest;
use std::collections::BTreeMap;
use toml::Spanned;

/// A `limits.cpu` above this shows that the scientist expects long units.
const LONG_UNIT: Span = Span::hours(1);

/// What is the same for all stages of a file that is being read.
pub(super) struct Reading<'a> {
    pub(super) source: &'a SourceText,
    pub(super) secret: JobSecret,
    pub(super) reach: Reach,
    pub(super) cache: &'a FileCache,
}

/// What is written of one job, as it is meant, and its module as built if it was made resumable.
pub(super) fn describe(
    reading: &Reading<'_>,
    written: &Written,
    upstream: &Upstream<'_>,
) -> Result<(JobFile, Option<Bytes>), JobFileError> {
    let (source, secret) = (reading.source, written.private.then_some(reading.secret));
    let mut files = Files::new(source, secret, reading.reach, reading.cache);
    let stdin = written.stdin.as_ref();
    let mut doubts = Vec::new();
    let built = files.program(&written.module)?;
    built.check_kind(source, written)?;
    let resumable = built.checkpointed(source, written)?;
    let original = resumable.is_some().then(|| built.bytes());
    let program = resumable.unwrap_or_else(|| built.clone());
    let mut draft = Draft {
        name: written.name.get_ref().clone(),
        description: written
            .description
            .as_ref()
            .map_or_else(String::new, |it| it.get_ref().clone()),
        app: program.describe(source, written)?,
        args: written.args.iter().map(|arg| arg.get_ref().clone()).collect(),
        env: env(source, &written.env)?,
        inputs: inputs::inputs(source, &mut files, &written.input)?,
        stdin: stdin.map(|stdin| inputs::stdin(source, &mut files, stdin)).transpose()?.flatten(),
        outputs: inputs::outputs(&written.outputs),
        axes: axes::axes(source, &mut files, &written.axis, &mut doubts)?,
        policy: policy::policy(source, written)?,
        secret: secret.map(|secret| secret.commitment()),
    };
    let dependencies = dependencies::resolve((source, &mut files), written, upstream, &mut draft)?;
    axes::respell(&mut draft.axes, draft.args.iter().chain(draft.env.values()).map(String::as_str));
    let is_furnished =
        upstream.is_stage || built.need(&draft).is_some() || !program.fits_first_profile();
    draft.app.profile = profile_of(written, is_furnished, !dependencies.is_empty());
    let is_long = written.limits.cpu.is_some() && draft.policy.cpu_ms_max > LONG_UNIT;
    if is_long && program.is_command() && written.checkpoint.is_none() {
        doubts.push(format!(
            "hint: units may run for {}, and restart whenever a host is switched off; add \
             `checkpoint = true` to the job file",
            draft.policy.cpu_ms_max
        ));
    }
    let module = program.register(&mut draft.app);
    let content = Content::Memory(module.bytes.clone());
    files.add(LocalBlob { digest: draft.app.module, size_bytes: draft.app.module_bytes, content });
    let manifest = Manifest::new(draft)
        .map(|manifest| manifest.with_browsers(written.browsers.unwrap_or(true)))
        .and_then(|manifest| manifest.with_seed(written.seed)?.with_dependencies(dependencies));
    let manifest = manifest.map_err(|error| match blame::span(written, &error) {
        Some(span) => source.error(span, error.into()),
        None => source.whole(error.into()),
    })?;
    let (encoded, digest) =
        encode_manifest(&manifest).map_err(|error| source.whole(error.into()))?;
    let content = Content::Memory(encoded.clone());
    files.add(LocalBlob { digest, size_bytes: encoded.len() as u64, content });
    let blobs = files.into_blobs();
    Ok((JobFile { manifest, encoded, digest, module, blobs, secret, doubts }, original))
}

/// The profile that the file names, or else the lowest one that the job can have.
fn profile_of(written: &Written, is_furnished: bool, is_dependent: bool) -> u32 {
    match written.profile.as_ref().map(|profile| *profile.get_ref()) {
        // Programs cannot tell these profiles apart.
        None | Some(profile::FURNISHED | profile::SEEDED) if is_dependent => profile::DEPENDENT,
        Some(told) => told,
        None if written.seed.is_some() => profile::SEEDED,
        None if is_furnished => profile::FURNISHED,
        None => profile::FIRST,
    }
}

/// The environment, with values as texts.
fn env(
    source: &SourceText,
    written: &BTreeMap<String, Spanned<toml::Value>>,
) -> Result<BTreeMap<String, String>, JobFileError> {
    let variable =
        |(name, value): (&String, _)| Ok((name.clone(), axes::text(source, "env", value)?));
    written.iter().map(variable).collect()
}

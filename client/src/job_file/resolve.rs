//! Resolves a parsed job into its manifest and blobs.

use std::collections::BTreeMap;

use bytes::Bytes;
use manyhands_core::base::time::Span;
use manyhands_core::job::manifest::{AppVersion, Draft, Manifest, ManifestError, profile};
use manyhands_core::job::stage::{check_units, match_column_case};
use manyhands_proto::convert::encode_manifest;
use toml::Spanned;

use super::context::ReadContext;
use super::dependencies::Connections;
use super::edition::Edition;
use super::files::Files;
use super::job::{JobFile, Upstream};
use super::raw::{Command, RawJob};
use super::source::SourceText;
use super::{
    JobFileError, Module, axes, dependencies, error_span, inputs, native, order, outputs, policy,
    restrictions, sheets,
};
use crate::upload::{Content, LocalBlob};

/// A `limits.cpu` above this shows that the scientist expects long units.
const LONG_UNIT: Span = Span::hours(1);

/// A stage that is being resolved.
struct Resolver<'a> {
    context: &'a ReadContext<'a>,
    raw: &'a RawJob,
    upstream: &'a Upstream<'a>,
    files: Files<'a>,
    warnings: Vec<String>,
}

/// Resolves one job. Also returns the original module if the job runs a resumable form of it.
pub(super) fn resolve_job(
    context: &ReadContext<'_>,
    raw: &RawJob,
    upstream: &Upstream<'_>,
) -> Result<(JobFile, Option<Bytes>), JobFileError> {
    let secret = raw.private.then_some(context.secret);
    let files = Files::new(context.source, secret, context.scope, context.cache, context.edition);
    let resolver = Resolver { context, raw, upstream, files, warnings: Vec::new() };
    match &raw.command {
        Some(command) => resolver.with_command(command).map(|job| (job, None)),
        None => resolver.with_module(),
    }
}

impl Resolver<'_> {
    fn with_module(mut self) -> Result<(JobFile, Option<Bytes>), JobFileError> {
        let Self { context, raw, upstream, .. } = self;
        let source = context.source;
        let loaded = self.files.program(&raw.module)?;
        loaded.check_kind(source, raw)?;
        let loaded = loaded.with_clock(source, raw)?;
        let resumable = loaded.resumable_form(source, raw)?;
        let original = resumable.is_some().then(|| loaded.bytes());
        let program = resumable.unwrap_or_else(|| loaded.clone());
        let args = raw.args.iter().map(|arg| arg.get_ref().clone()).collect();
        let (mut draft, connections) = self.draft(program.app_version(source, raw)?, args)?;
        let needs_newer_profile = upstream.is_stage
            || loaded.needs_newer_profile(&draft)
            || !program.fits_first_profile();
        draft.app.profile = choose_profile(raw, &draft, needs_newer_profile, &connections);
        if context.edition == Edition::Second
            && draft.app.profile == profile::PIPELINE
            && order::lists_outputs(&draft, &connections.dependencies)
        {
            draft.app.profile = profile::NATURAL_ORDER;
        }
        let is_long = raw.limits.cpu.is_some() && draft.policy.cpu_ms_max > LONG_UNIT;
        if is_long && program.is_command() && raw.checkpoint.is_none() {
            self.warnings.push(format!(
                "hint: units may run for up to {} and start over if their host is switched off; \
                 to save their progress, add `checkpoint = true` to the job file",
                draft.policy.cpu_ms_max
            ));
        }
        let module = program.into_module(&mut draft.app);
        let content = Content::Memory(module.bytes.clone());
        Ok((self.finish(draft, connections, (module, content))?, original))
    }

    fn with_command(mut self, command: &Spanned<Command>) -> Result<JobFile, JobFileError> {
        let (source, raw) = (self.context.source, self.raw);
        // A mistake in the other keys should not have to wait for the image.
        let placeholder = native::app_version(source, raw)?;
        let (mut draft, connections) = self.draft(placeholder, native::arguments(command))?;
        let image = native::build_image(source, &self.files, raw)?;
        native::apply(source, command, &image, &mut draft)?;
        if !draft.returns_stdout() {
            self.warnings.push(format!(
                "hint: with a quorum, `{}` returns only its `outputs`; add \"stdout\" to them to \
                 return and compare that too",
                draft.name
            ));
        }
        self.finish(draft, connections, (Module::none(), Content::File(image.path, None)))
    }

    /// Resolves everything but the program.
    fn draft(
        &mut self,
        app: AppVersion,
        args: Vec<String>,
    ) -> Result<(Draft, Connections), JobFileError> {
        let Self { context, raw, upstream, ref mut files, ref mut warnings } = *self;
        let (source, stdin) = (context.source, raw.stdin.as_ref());
        let mut draft = Draft {
            name: raw.name.get_ref().clone(),
            description: raw.description.clone().map(Spanned::into_inner).unwrap_or_default(),
            app,
            args,
            env: env(source, &raw.env)?,
            inputs: inputs::inputs(source, files, &raw.input)?,
            stdin: stdin.map(|stdin| inputs::stdin(source, files, stdin)).transpose()?.flatten(),
            outputs: inputs::outputs(&raw.outputs),
            axes: axes::axes(context, files, &raw.axis, warnings)?,
            policy: policy::policy(source, raw)?,
            secret: raw.private.then(|| context.secret.commitment()),
        };
        let connections = dependencies::resolve(context, files, raw, upstream, &mut draft)?;
        let columns = raw.columns_read();
        match_column_case(&mut draft, columns.iter().map(|(name, _)| name.get_ref().as_str()));
        sheets::attach_files(source, files, (raw, upstream), &mut draft.axes)?;
        Ok((draft, connections))
    }

    /// Validates and encodes the manifest. `content` is that of the module or image.
    fn finish(
        self,
        draft: Draft,
        connections: Connections,
        (module, content): (Module, Content),
    ) -> Result<JobFile, JobFileError> {
        let Self { context, raw, upstream, mut files, mut warnings } = self;
        let source = context.source;
        warnings.extend(outputs::warnings(&draft));
        files.add(LocalBlob {
            digest: draft.app.module,
            size_bytes: draft.app.module_bytes,
            content,
        });
        let manifest = build_manifest(draft, raw, connections, upstream);
        let manifest = manifest.map_err(|error| match error_span::span(raw, &error) {
            Some(span) => source.error(span, error.into()),
            None => source.file_error(error.into()),
        })?;
        let manifest = manifest.with_restrictions(restrictions::keys(source, raw)?);
        let (encoded, digest) =
            encode_manifest(&manifest).map_err(|error| source.file_error(error.into()))?;
        let content = Content::Memory(encoded.clone());
        files.add(LocalBlob { digest, size_bytes: encoded.len() as u64, content });
        let (blobs, secret) = (files.into_blobs(), raw.private.then_some(context.secret));
        Ok(JobFile { manifest, encoded, digest, module, blobs, secret, doubts: warnings })
    }
}

fn build_manifest(
    draft: Draft,
    raw: &RawJob,
    Connections { dependencies, role, .. }: Connections,
    upstream: &Upstream<'_>,
) -> Result<Manifest, ManifestError> {
    let manifest = Manifest::new(draft)?
        .with_browsers(raw.browsers.unwrap_or(true))
        .with_seed(raw.seed)?
        .with_dependencies(dependencies)?
        .with_stop(outputs::stop(raw))?
        .with_role(role)?;
    check_units(&manifest, &upstream.sources()).map(|()| manifest)
}

/// Returns the sandbox profile that the job file sets, or else the lowest one that suffices.
fn choose_profile(
    raw: &RawJob,
    draft: &Draft,
    needs_newer_profile: bool,
    connections: &Connections,
) -> u32 {
    let is_dependent = !connections.dependencies.is_empty();
    let is_pipeline = connections.needs_names
        || raw.stop.is_some()
        || profile::has_table_files(draft)
        || profile::has_pipeline_placeholders(draft);
    match raw.profile.as_ref().map(|profile| *profile.get_ref()) {
        // Upgrading is safe: to a program, all profiles from `WORKING_FOLDER` on are identical.
        None | Some(profile::WORKING_FOLDER..=profile::DEPENDENT) if is_pipeline => {
            profile::PIPELINE
        }
        None | Some(profile::WORKING_FOLDER | profile::SEEDED) if is_dependent => {
            profile::DEPENDENT
        }
        Some(explicit) => explicit,
        None if raw.seed.is_some() => profile::SEEDED,
        None if needs_newer_profile => profile::WORKING_FOLDER,
        None => profile::FIRST,
    }
}

/// Converts the values of `env` to strings.
fn env(
    source: &SourceText,
    raw: &BTreeMap<String, Spanned<toml::Value>>,
) -> Result<BTreeMap<String, String>, JobFileError> {
    let variable =
        |(name, value): (&String, _)| Ok((name.clone(), axes::text(source, "env", value)?));
    raw.iter().map(variable).collect()
}

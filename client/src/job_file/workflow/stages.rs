//! Splits a job file into its stages, applies the file's defaults to them, and sorts them.

use manyhands_core::base::limits::STAGES_MAX;
use manyhands_core::job::manifest::StageError;
use toml::Spanned;

use crate::job_file::JobFileError;
use crate::job_file::edition::Edition;
use crate::job_file::raw::RawJob;
use crate::job_file::restrictions;
use crate::job_file::source::SourceText;
use crate::job_file::workflow_error::{WorkflowError, choices};

/// Returns the stages with their names, in dependency order.
pub(super) fn split(
    source: &SourceText,
    mut file: RawJob,
) -> Result<Vec<(String, RawJob)>, JobFileError> {
    restrictions::check_file(source, &file)?;
    let raw = std::mem::take(&mut file.stage);
    if raw.is_empty() {
        return sort_by_dependency(source, vec![(String::new(), file)]);
    }
    let fail = |span, error: WorkflowError| Err(source.error(span, error.into()));
    if let Some(stage) = raw.get(STAGES_MAX) {
        return fail(stage.span(), WorkflowError::TooManyStages(raw.len()));
    }
    let stage_only_keys = [
        ("args", file.args.first().map(Spanned::span)),
        ("command", file.command.as_ref().map(Spanned::span)),
        ("outputs", file.outputs.first().map(Spanned::span)),
        ("temporary", file.temporary.first().map(Spanned::span)),
        ("optional", file.optional.first().map(Spanned::span)),
        ("stop", file.stop.as_ref().map(Spanned::span)),
        ("stdin", file.stdin.as_ref().map(Spanned::span)),
        ("axis", file.axis.first().map(Spanned::span)),
        ("input", file.dependent_inputs().first().map(|(input, _)| input.span())),
    ];
    if let Some((key, span)) =
        stage_only_keys.into_iter().find_map(|(key, span)| Some((key, span?)))
    {
        return fail(span, WorkflowError::OutsideStage(key));
    }
    let mut stages: Vec<(String, RawJob)> = Vec::new();
    for stage in raw.into_iter().map(Spanned::into_inner) {
        let name = stage.name.get_ref().clone();
        if let Some(nested) = stage.stage.first() {
            return fail(nested.span(), WorkflowError::Nested);
        }
        if name.is_empty() || !name.chars().all(|it| it.is_alphanumeric() || "-_".contains(it)) {
            return fail(stage.name.span(), WorkflowError::StageName(name));
        }
        if stages.iter().any(|(other, _)| other.to_lowercase() == name.to_lowercase()) {
            return fail(stage.name.span(), WorkflowError::StageTwice(name));
        }
        stages.push((name, with_defaults(stage, &file)));
    }
    sort_by_dependency(source, stages)
}

fn with_defaults(mut stage: RawJob, file: &RawJob) -> RawJob {
    fn inherit<T: Clone>(value: &mut Option<T>, default: &Option<T>) {
        *value = value.take().or_else(|| default.clone());
    }
    match file.name.get_ref().as_str() {
        // Keep the name empty, so that manifest validation rejects it.
        "" => stage.name = file.name.clone(),
        name => *stage.name.get_mut() = format!("{name}/{}", stage.name.get_ref()),
    }
    if stage.command.is_some() {
        inherit(&mut stage.image, &file.image);
        inherit(&mut stage.cores, &file.cores);
    } else {
        if stage.module.span().is_empty() {
            stage.module = file.module.clone();
            inherit(&mut stage.kind, &file.kind);
        }
        inherit(&mut stage.checkpoint, &file.checkpoint);
        inherit(&mut stage.clock, &file.clock);
        inherit(&mut stage.profile, &file.profile);
    }
    // `confidence` and `quorum.size` exclude each other, so a stage that sets one inherits neither.
    if stage.confidence.is_none() && stage.quorum.size.is_none() {
        (stage.confidence, stage.quorum.size) = (file.confidence.clone(), file.quorum.size.clone());
    }
    inherit(&mut stage.description, &file.description);
    inherit(&mut stage.browsers, &file.browsers);
    inherit(&mut stage.hosts, &file.hosts);
    inherit(&mut stage.confidential, &file.confidential);
    inherit(&mut stage.seed, &file.seed);
    inherit(&mut stage.streams, &file.streams);
    inherit(&mut stage.memory, &file.memory);
    inherit(&mut stage.priority, &file.priority);
    inherit(&mut stage.quorum.replicas, &file.quorum.replicas);
    inherit(&mut stage.limits.deadline, &file.limits.deadline);
    inherit(&mut stage.limits.lease, &file.limits.lease);
    inherit(&mut stage.limits.cpu, &file.limits.cpu);
    inherit(&mut stage.limits.output, &file.limits.output);
    inherit(&mut stage.limits.log, &file.limits.log);
    stage.private |= file.private;
    stage.env = file.env.clone().into_iter().chain(stage.env).collect();
    stage.input.splice(..0, file.input.iter().cloned());
    stage
}

/// Sorts the stages topologically, keeping the file's order where possible.
fn sort_by_dependency(
    source: &SourceText,
    stages: Vec<(String, RawJob)>,
) -> Result<Vec<(String, RawJob)>, JobFileError> {
    let mut reads: Vec<Vec<(usize, Spanned<String>)>> = Vec::new();
    for (_, stage) in &stages {
        let find = |name: Spanned<String>| {
            let names = || stages.iter().map(|(name, _)| name.as_str()).filter(|it| !it.is_empty());
            let Some(number) = names().position(|it| it == name.get_ref()) else {
                let error = WorkflowError::UnknownStage {
                    name: name.get_ref().clone(),
                    known: choices(names()),
                };
                return Err(source.error(name.span(), error.into()));
            };
            restrictions::check_reader(source, stage, (&name, &stages[number].1))?;
            Ok((number, name))
        };
        let sources = stage.origins().into_iter().filter_map(|input| input.stage);
        let sources = sources.chain(stage.fan_outs().filter_map(|it| it.get_ref().stage.clone()));
        reads.push(sources.map(find).collect::<Result<_, _>>()?);
    }
    let mut order: Vec<usize> = Vec::new();
    while order.len() < stages.len() {
        let unsorted = |stage: usize| reads[stage].iter().find(|(read, _)| !order.contains(read));
        let remaining = || (0..stages.len()).filter(|stage| !order.contains(stage));
        if let Some(next) = remaining().find(|stage| unsorted(*stage).is_none()) {
            order.push(next);
            continue;
        }
        // Every remaining stage reads another remaining stage, so this walk must find a cycle.
        let mut walk: Vec<usize> = remaining().take(1).collect();
        while let Some((next, name)) = walk.last().and_then(|stage| unsorted(*stage)) {
            if let Some(from) = walk.iter().position(|stage| stage == next) {
                let names =
                    walk[from..].iter().chain([next]).map(|it| format!("`{}`", stages[*it].0));
                let cycle = names.collect::<Vec<_>>().join(" reads ");
                return Err(source.error(name.span(), WorkflowError::Cycle(cycle).into()));
            }
            walk.push(*next);
        }
    }
    let mut stages: Vec<_> = stages.into_iter().map(Some).collect();
    Ok(order.into_iter().filter_map(|number| stages[number].take()).collect())
}

/// The file's edition, which a stage cannot set.
pub(super) fn edition(source: &SourceText, file: &RawJob) -> Result<Edition, JobFileError> {
    let refuse = |span, text| Err(source.stage_error(span, StageError::Unsupported(text)));
    if let Some(key) = file.stage.iter().find_map(|stage| stage.get_ref().edition.as_ref()) {
        return refuse(key.span(), "edition: applies to the whole file; move it to the top");
    }
    let Some(key) = &file.edition else { return Ok(Edition::First) };
    match key.get_ref() {
        1 => Ok(Edition::First),
        2 => Ok(Edition::Second),
        _ => refuse(key.span(), "edition: this version of Manyhands reads editions 1 and 2"),
    }
}

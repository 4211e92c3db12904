//! Splits a job file into its stages, gives them the file's defaults, and sorts them.

use manyhands_core::base::limits::STAGES_MAX;
use toml::Spanned;

use crate::job_file::JobFileError;
use crate::job_file::source::SourceText;
use crate::job_file::workflow_error::{WorkflowError, choices};
use crate::job_file::written::Written;

/// The stages with their names, each after those that it reads.
pub(super) fn split(
    source: &SourceText,
    mut file: Written,
) -> Result<Vec<(String, Written)>, JobFileError> {
    let written = std::mem::take(&mut file.stage);
    if written.is_empty() {
        return sorted(source, vec![(String::new(), file)]);
    }
    let fail = |span, error: WorkflowError| Err(source.error(span, error.into()));
    if let Some(stage) = written.get(STAGES_MAX) {
        return fail(stage.span(), WorkflowError::TooManyStages(written.len()));
    }
    let own_keys = [
        ("args", file.args.first().map(Spanned::span)),
        ("outputs", file.outputs.first().map(Spanned::span)),
        ("temporary", file.temporary.first().map(Spanned::span)),
        ("stdin", file.stdin.as_ref().map(Spanned::span)),
        ("axis", file.axis.first().map(Spanned::span)),
        ("input", file.dependent_inputs().first().map(|(input, _)| input.span())),
    ];
    if let Some((key, span)) = own_keys.into_iter().find_map(|(key, span)| Some((key, span?))) {
        return fail(span, WorkflowError::OutsideStage(key));
    }
    let mut stages: Vec<(String, Written)> = Vec::new();
    for stage in written.into_iter().map(Spanned::into_inner) {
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
    sorted(source, stages)
}

fn with_defaults(mut stage: Written, file: &Written) -> Written {
    fn or<T: Clone>(own: &mut Option<T>, default: &Option<T>) {
        *own = own.take().or_else(|| default.clone());
    }
    match file.name.get_ref().as_str() {
        // It is refused like the empty name of any job.
        "" => stage.name = file.name.clone(),
        name => *stage.name.get_mut() = format!("{name}/{}", stage.name.get_ref()),
    }
    if stage.module.span().is_empty() {
        stage.module = file.module.clone();
        or(&mut stage.kind, &file.kind);
    }
    // A stage's own choice of either replaces the file's choice of the other.
    if stage.confidence.is_none() && stage.quorum.size.is_none() {
        (stage.confidence, stage.quorum.size) = (file.confidence.clone(), file.quorum.size.clone());
    }
    or(&mut stage.description, &file.description);
    or(&mut stage.checkpoint, &file.checkpoint);
    or(&mut stage.profile, &file.profile);
    or(&mut stage.browsers, &file.browsers);
    or(&mut stage.seed, &file.seed);
    or(&mut stage.memory, &file.memory);
    or(&mut stage.priority, &file.priority);
    or(&mut stage.quorum.replicas, &file.quorum.replicas);
    or(&mut stage.limits.deadline, &file.limits.deadline);
    or(&mut stage.limits.lease, &file.limits.lease);
    or(&mut stage.limits.cpu, &file.limits.cpu);
    or(&mut stage.limits.output, &file.limits.output);
    or(&mut stage.limits.log, &file.limits.log);
    stage.private |= file.private;
    stage.env = file.env.clone().into_iter().chain(stage.env).collect();
    stage.input.splice(..0, file.input.iter().cloned());
    stage
}

/// Keeps the order of the file as far as the dependencies allow.
fn sorted(
    source: &SourceText,
    stages: Vec<(String, Written)>,
) -> Result<Vec<(String, Written)>, JobFileError> {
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
            Ok((number, name))
        };
        reads.push(
            stage
                .origins()
                .into_iter()
                .filter_map(|it| it.stage)
                .map(find)
                .collect::<Result<_, _>>()?,
        );
    }
    let mut order: Vec<usize> = Vec::new();
    while order.len() < stages.len() {
        let unplaced = |stage: usize| reads[stage].iter().find(|(read, _)| !order.contains(read));
        let left = || (0..stages.len()).filter(|stage| !order.contains(stage));
        if let Some(next) = left().find(|stage| unplaced(*stage).is_none()) {
            order.push(next);
            continue;
        }
        // Every stage that is left reads another one that is left, so this walk must come round.
        let mut walk: Vec<usize> = left().take(1).collect();
        while let Some((next, name)) = walk.last().and_then(|stage| unplaced(*stage)) {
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

//! Builds the messages that describe units and summarise jobs.

use manyhands_core::internal::inspect::{
    Activity, Cause, Distribution, FailureGroup, Parameter, Stage, StageUsage, Summary, Timeline,
    UnitStatus, numbers, printable_error,
};
use manyhands_core::unit::replica::Output;
use manyhands_core::unit::results::is_kept;
use manyhands_core::unit::{UnitState, WorkUnit};

use super::field::digest_bytes;
use crate::v1;

/// The outputs that a record describes, and the length of their texts.
const OUTPUTS_MAX: usize = 8;
const TEXT_CHARS_MAX: usize = 200;

/// The record of unit `index`, whose row is `unit`. Its values are those of the parameters `names`.
#[must_use]
pub fn unit_record(
    stage: &Stage,
    (index, unit): (u32, Option<&WorkUnit>),
    names: &[String],
    with_outputs: bool,
) -> v1::UnitRecord {
    let parameters = Parameter::all(&stage.manifest);
    let value = |(at, name): (usize, &String)| {
        let same_place = parameters.get(at).filter(|it| it.name == name);
        let parameter = same_place.or_else(|| parameters.iter().find(|it| it.name == name));
        parameter.map(|it| it.of_unit(index).into_owned()).unwrap_or_default()
    };
    let mut record = v1::UnitRecord {
        job: stage.job.id.0,
        unit: index,
        stage: stage.name().unwrap_or_default().to_owned(),
        state: UnitStatus::of(&stage.job, unit.map(|it| &it.state)).name().to_owned(),
        values: names.iter().enumerate().map(value).collect(),
        ..Default::default()
    };
    let Some(unit) = unit else { return record };
    let (figures, logs) = (stage.figures(unit), Stage::logs(unit).map(|(logs, _)| logs));
    if let UnitState::Failed { reason } = &unit.state {
        let Cause { headline, detail, .. } = Cause::new(reason, logs);
        record.cause = if detail.is_empty() { headline } else { format!("{headline}: {detail}") };
        record.error = printable_error(&reason.to_string());
    }
    record.hosts = stage.attempts(unit).map(|it| it.host.0).collect();
    record.hosts.sort_unstable();
    record.hosts.dedup();
    let outputs = unit.canonical().filter(|_| with_outputs).into_iter().flat_map(|it| it.outputs());
    let outputs = outputs.filter(|it| is_kept(it) && !unit.discarded().contains(&it.name));
    v1::UnitRecord {
        attempts: figures.attempts,
        wait_ms: figures.wait_ms,
        cpu_ms: figures.cpu_ms,
        wall_ms: figures.wall_ms,
        memory_bytes: figures.memory_bytes,
        output_bytes: figures.output_bytes,
        ended_at_ms: figures.ended_at.map(|at| at.0),
        is_partial: figures.is_partial,
        is_reused: unit.reused_from.is_some(),
        logs: logs.cloned().map(Into::into),
        outputs_total: outputs.clone().fold(0, |count, _| count + 1),
        outputs: outputs.take(OUTPUTS_MAX).map(preview).collect(),
        ..record
    }
}

fn preview(output: &Output) -> v1::OutputPreview {
    let text = output.text().unwrap_or_default();
    let number = |(name, value)| v1::NamedNumber { name, value };
    v1::OutputPreview {
        name: output.name.clone(),
        digest: digest_bytes(&output.digest),
        size_bytes: output.bytes,
        text: text.chars().take(TEXT_CHARS_MAX).collect(),
        numbers: numbers(&output.name, text).into_iter().map(number).collect(),
    }
}

/// A unit's attempts, without the hosts' nicknames.
#[must_use]
pub fn unit_attempts(stage: &Stage, unit: &WorkUnit) -> Vec<v1::Attempt> {
    let attempts = stage.attempts(unit).map(|attempt| v1::Attempt {
        host: attempt.host.0,
        nickname: String::new(),
        outcome: attempt.outcome.to_owned(),
        message: printable_error(attempt.message.unwrap_or_default()),
        leased_at_ms: attempt.leased_at.0,
        reported_at_ms: attempt.reported_at.map(|at| at.0),
        usage: attempt.usage.map(Into::into),
        logs: attempt.logs.cloned().map(Into::into),
    });
    let mut attempts: Vec<v1::Attempt> = attempts.collect();
    attempts.sort_by_key(|it| it.leased_at_ms);
    attempts
}

/// The summary of these stages, without the hosts' nicknames.
#[must_use]
pub fn job_summary(summary: Summary, stages: &[Stage]) -> v1::JobSummary {
    let group = |group: FailureGroup| {
        Some(failure_group(stages.iter().find(|it| it.job.id == group.job)?, group))
    };
    v1::JobSummary {
        failures: summary.failures.into_iter().filter_map(group).collect(),
        stages: stages
            .iter()
            .zip(summary.stages)
            .map(|(it, usage)| stage_usage(it, usage))
            .collect(),
        timeline: Some(timeline(&summary.timeline)),
    }
}

fn failure_group(stage: &Stage, group: FailureGroup) -> v1::FailureGroup {
    v1::FailureGroup {
        check_options: group.check_options(stage).unwrap_or_default(),
        retry_options: group.retry_options(stage).unwrap_or_default(),
        job: group.job.0,
        stage: stage.name().unwrap_or_default().to_owned(),
        count: group.count,
        headline: group.cause.headline,
        detail: group.cause.detail,
        shared: group.shared,
        examples: group.examples,
        error: printable_error(&group.message),
        logs: group.logs.map(Into::into),
    }
}

fn stage_usage(stage: &Stage, usage: StageUsage) -> v1::StageUsage {
    let cpu_limit = stage.job.policy.cpu_ms_max.0;
    let memory_limit = stage.manifest.draft().app.memory_bytes_max;
    let (log_unit, log_line) = usage.first_log.unwrap_or_default();
    v1::StageUsage {
        job: stage.job.id.0,
        stage: stage.name().unwrap_or_default().to_owned(),
        cpu_ms: distribution(&usage.cpu_ms, cpu_limit, usage.cpu_fit.map(|it| it.0)),
        memory_bytes: distribution(&usage.memory_bytes, memory_limit, usage.memory_fit_bytes),
        cpu_ms_total: usage.cpu_ms_total,
        is_partial: usage.is_partial,
        units_with_logs: usage.units_with_logs,
        log_unit,
        log_line,
    }
}

fn distribution(values: &Distribution, limit: u64, fit: Option<u64>) -> Option<v1::Distribution> {
    let (means, counts) = values.buckets().unzip();
    Some(v1::Distribution { median: values.median()?, max: values.max, limit, fit, means, counts })
}

fn timeline(timeline: &Timeline) -> v1::Timeline {
    let lane = |host: u64, bins: &[Activity]| {
        let (amounts, failures) = bins.iter().map(|it| (it.amount, it.failures)).unzip();
        v1::timeline::Lane { host, nickname: String::new(), amounts, failures }
    };
    let hosts = timeline.hosts.iter().map(|(host, bins)| lane(host.map_or(0, |it| it.0), bins));
    v1::Timeline {
        start_ms: timeline.start.0,
        bin_ms: timeline.bin.0,
        units: Some(lane(0, &timeline.units)),
        hosts: hosts.collect(),
    }
}

//! Converts between the slot protocol's protobuf messages and the worker's types.
//!
//! An escaped guest may control the slot, so its messages are untrusted input.

use std::path::PathBuf;
use std::time::Duration;

use bytes::Bytes;
use manyhands_core::internal::tier::{FunctionProfile, Profile, Timings};
use manyhands_core::job::private::InputKey;
use manyhands_prepare::backtrace::{FRAMES_MAX, Frame};
use manyhands_proto::internal::{SlotReply, SlotReplyFrame, WireGuestEnvironment};
use manyhands_proto::slot::v1;
use manyhands_sandbox::checkpoint::Checkpointed;
use manyhands_sandbox::{
    AppError, AppErrorKind, Content, GuestEnvironment, Halt, Halted, HostError, HostErrorKind,
    Limit, Limits, Outcome, Output, RunEvent, RunReport, Trap, Usage,
};

use crate::os::{decode_path, encode_path};
use crate::slots::command::{CompileLimits, InputFile, RunSpec, TierMode};

/// A message that violates the slot protocol.
#[derive(Debug, thiserror::Error)]
#[error("internal error: invalid message to or from a program's process: {0}")]
pub(super) struct WireError(pub(super) &'static str);

/// A report with no usage, log or state hash.
pub(super) fn empty_report(outcome: Outcome) -> RunReport {
    let (usage, log, stdout_tail, left) = Default::default();
    RunReport { outcome, usage, state_hash: None, log, stdout_tail, left }
}

pub(super) fn reply_frame(reply: SlotReply) -> SlotReplyFrame {
    SlotReplyFrame { note: Some(reply) }
}

/// An empty path means `None`.
fn optional_path(bytes: &[u8]) -> Option<PathBuf> {
    (!bytes.is_empty()).then(|| decode_path(bytes))
}

pub(super) fn digest(bytes: &[u8]) -> Result<[u8; 32], WireError> {
    bytes.try_into().map_err(|_length| WireError("a checksum is not 32 bytes long"))
}

/// An empty key means `None`.
fn optional_key(bytes: &[u8]) -> Result<Option<InputKey>, WireError> {
    if bytes.is_empty() {
        return Ok(None);
    }
    let wrong_length = |_| WireError("a key is not 32 bytes long");
    bytes.try_into().map(|key| Some(InputKey(key))).map_err(wrong_length)
}

pub(super) fn from_spec(spec: &RunSpec, number: u64) -> v1::Run {
    let optional = |path: &Option<PathBuf>| path.as_deref().map(encode_path).unwrap_or_default();
    let inputs = spec.inputs.iter().map(|input| v1::Input {
        guest_path: input.guest_path.clone(),
        host_path: encode_path(&input.host_path),
        digest: Bytes::copy_from_slice(&input.digest),
        key: input.key.map_or_else(Bytes::new, |key| Bytes::copy_from_slice(&key.0)),
        is_common: input.is_common,
    });
    let Limits { memory_bytes, output_bytes, scratch_bytes, files, log_bytes, cpu_ms } =
        spec.limits;
    let inline = spec.inline_inputs.iter().cloned();
    let inline = inline.map(|(guest_path, content)| v1::InlineInput { guest_path, content });
    let halt = spec.halt.as_ref();
    let environment = spec.environment().cloned();
    v1::Run {
        inline_inputs: inline.collect(),
        module_path: encode_path(&spec.module_path),
        module_digest: Bytes::copy_from_slice(&spec.module_digest),
        args: spec.args.clone(),
        stdin: spec.stdin.clone(),
        inputs: inputs.collect(),
        seed: Bytes::copy_from_slice(&spec.seed),
        limits: Some(v1::Limits {
            memory_bytes,
            output_bytes,
            scratch_bytes,
            files,
            log_bytes,
            cpu_ms,
        }),
        resume_path: optional(&spec.resume),
        checkpoint_folder: optional(&spec.checkpoint_folder),
        checkpoint_interval_ms: u64::try_from(spec.checkpoint_interval.as_millis())
            .unwrap_or(u64::MAX),
        output_folder: encode_path(&spec.output_folder),
        wants_state_hash: spec.wants_state_hash,
        halt: halt.map(|halt| v1::Halt { step: halt.step, folder: optional(&halt.folder) }),
        number,
        furniture: environment
            .map(|GuestEnvironment { env, outputs }| WireGuestEnvironment { env, outputs }),
        compile: spec.compile.map(|limits| v1::Compile {
            memory_bytes: limits.memory_bytes,
            threads: limits.threads as u64,
        }),
        image_path: optional(&spec.image),
        is_sampled: spec.tier != TierMode::Off,
        has_disk_quota: false,
    }
}

pub(super) fn to_spec(mut run: v1::Run) -> Result<RunSpec, WireError> {
    let environment = run.take_environment();
    let limits = run.limits.ok_or(WireError("the request has no resource limits"))?;
    let inputs = run.inputs.into_iter().map(|input| {
        Ok(InputFile {
            host_path: decode_path(&input.host_path),
            digest: digest(&input.digest)?,
            key: optional_key(&input.key)?,
            is_common: input.is_common,
            guest_path: input.guest_path,
        })
    });
    let inline = run.inline_inputs.into_iter().map(|input| (input.guest_path, input.content));
    Ok(RunSpec {
        module_path: decode_path(&run.module_path),
        module_digest: digest(&run.module_digest)?,
        inputs: inputs.collect::<Result<_, _>>()?,
        inline_inputs: inline.collect(),
        seed: digest(&run.seed)?,
        args: run.args,
        stdin: run.stdin,
        limits: Limits {
            memory_bytes: limits.memory_bytes,
            output_bytes: limits.output_bytes,
            scratch_bytes: limits.scratch_bytes,
            files: limits.files,
            log_bytes: limits.log_bytes,
            cpu_ms: limits.cpu_ms,
        },
        resume: optional_path(&run.resume_path),
        checkpoint_folder: optional_path(&run.checkpoint_folder),
        checkpoint_interval: Duration::from_millis(run.checkpoint_interval_ms),
        output_folder: decode_path(&run.output_folder),
        wants_state_hash: run.wants_state_hash,
        halt: run.halt.map(|halt| Halt { step: halt.step, folder: optional_path(&halt.folder) }),
        furniture: environment
            .map(|WireGuestEnvironment { env, outputs }| GuestEnvironment { env, outputs }),
        compile: run.compile.map(|limits| CompileLimits {
            memory_bytes: limits.memory_bytes,
            threads: usize::try_from(limits.threads).unwrap_or(1),
        }),
        image: optional_path(&run.image_path),
        // The process knows whether it is sealed.
        tier: if run.is_sampled { TierMode::Sampled } else { TierMode::Off },
    })
}

pub(super) fn from_event(event: RunEvent) -> SlotReplyFrame {
    reply_frame(match event {
        RunEvent::Started { step } => SlotReply::Started(v1::Started { step }),
        RunEvent::Progress { ppm, step } => SlotReply::Progress(v1::Progress { ppm, step }),
        RunEvent::Preview(preview) => SlotReply::Preview(preview.into_bytes()),
        RunEvent::Checkpointed { checkpointed, pause: _ } => {
            SlotReply::Checkpointed(from_checkpointed(&checkpointed))
        }
    })
}

pub(super) fn from_profile(profile: &Profile) -> SlotReplyFrame {
    let function = |(&index, &FunctionProfile { active_us, code_bytes })| v1::FunctionProfile {
        index,
        active_us,
        code_bytes,
    };
    reply_frame(SlotReply::Profile(v1::Profile {
        functions: profile.functions.iter().map(function).collect(),
        wasmtime_us: profile.wasmtime_us,
        code_bytes: profile.code_bytes,
        wasmtime_timing: profile.timings.wasmtime,
        optimised_timing: profile.timings.optimised,
    }))
}

pub(super) fn to_profile(message: &v1::Profile) -> Profile {
    let function = |&v1::FunctionProfile { index, active_us, code_bytes }| {
        (index, FunctionProfile { active_us, code_bytes })
    };
    Profile {
        functions: message.functions.iter().map(function).collect(),
        wasmtime_us: message.wasmtime_us,
        code_bytes: message.code_bytes,
        timings: Timings { wasmtime: message.wasmtime_timing, optimised: message.optimised_timing },
    }
}

fn from_checkpointed(checkpointed: &Checkpointed) -> v1::Checkpointed {
    v1::Checkpointed {
        path: encode_path(&checkpointed.path),
        step: checkpointed.step,
        state_hash: Bytes::copy_from_slice(&checkpointed.state_hash),
        size_bytes: checkpointed.size_bytes,
    }
}

pub(super) fn to_checkpointed(message: &v1::Checkpointed) -> Result<Checkpointed, WireError> {
    Ok(Checkpointed {
        path: decode_path(&message.path),
        step: message.step,
        state_hash: digest(&message.state_hash)?,
        size_bytes: message.size_bytes,
    })
}

fn from_halted(halted: &Halted) -> v1::Halted {
    v1::Halted {
        step: halted.step,
        state_hash: Bytes::copy_from_slice(&halted.state_hash),
        checkpoint: halted.checkpoint.as_ref().map(from_checkpointed),
    }
}

fn to_halted(message: &v1::Halted) -> Result<Halted, WireError> {
    Ok(Halted {
        step: message.step,
        state_hash: digest(&message.state_hash)?,
        checkpoint: message.checkpoint.as_ref().map(to_checkpointed).transpose()?,
    })
}

pub(super) fn from_report(report: RunReport) -> SlotReplyFrame {
    use v1::ended::Outcome as O;
    let outcome = match report.outcome {
        Outcome::Success(outputs) => {
            O::Success(v1::Success { outputs: outputs.into_iter().map(from_output).collect() })
        }
        Outcome::AppError(error) => O::AppError(from_app_error(error)),
        Outcome::HostError(error) => O::HostError(v1::HostError {
            kind: error.kind.name().to_owned(),
            message: error.message,
        }),
        Outcome::Drained(checkpointed) => O::Drained(from_checkpointed(&checkpointed)),
        Outcome::Halted(halted) => O::Halted(from_halted(&halted)),
    };
    let state_hash = report.state_hash.map(|hash| Bytes::copy_from_slice(&hash));
    reply_frame(SlotReply::Ended(v1::Ended {
        outcome: Some(outcome),
        cpu_ms: report.usage.cpu_ms,
        wall_ms: report.usage.wall_ms,
        memory_bytes_peak: report.usage.memory_bytes_peak,
        steps: report.usage.steps,
        work: report.usage.work,
        ignored_seed: report.usage.ignored_seed,
        had_enough_memory: report.usage.had_enough_memory,
        is_resumed: report.usage.is_resumed,
        is_optimised: report.usage.is_optimised,
        file_bytes_peak: report.usage.file_bytes_peak,
        state_hash: state_hash.unwrap_or_default(),
        log: report.log.into_bytes().into(),
        stdout_tail: report.stdout_tail,
    }))
}

fn from_output(output: Output) -> v1::Output {
    let content = match output.content {
        Content::Inline(bytes) => v1::output::Content::Inline(bytes),
        Content::File(path) => v1::output::Content::Path(encode_path(&path)),
    };
    v1::Output {
        name: output.name,
        digest: Bytes::copy_from_slice(&output.digest),
        size_bytes: output.size_bytes,
        content: Some(content),
    }
}

fn from_app_error(error: AppError) -> v1::AppError {
    use v1::app_error::Kind;
    let kind = match error.kind {
        AppErrorKind::Exit(code) => Kind::ExitCode(code),
        AppErrorKind::Trap(trap) => Kind::Trap(trap.name().to_owned()),
        AppErrorKind::Limit(limit) => Kind::Limit(limit.name().to_owned()),
        AppErrorKind::Step(value) => Kind::StepValue(value),
    };
    let frame = |Frame { function, offset }| [function, offset];
    v1::AppError {
        kind: Some(kind),
        message: error.message.into_bytes().into(),
        memory_limit_bytes: error.memory_limit_bytes,
        stack: error.stack.into_iter().flat_map(frame).collect(),
    }
}

pub(super) fn to_report(ended: v1::Ended) -> Result<RunReport, WireError> {
    use v1::ended::Outcome as O;
    let outcome = match ended.outcome.ok_or(WireError("the report lacks the exit status"))? {
        O::Success(success) => {
            let outputs = success.outputs.into_iter().map(to_output);
            Outcome::Success(outputs.collect::<Result<_, _>>()?)
        }
        O::AppError(error) => Outcome::AppError(to_app_error(error)?),
        O::HostError(error) => Outcome::HostError(HostError {
            kind: HostErrorKind::from_name(&error.kind).ok_or(WireError("unknown host error"))?,
            message: error.message,
        }),
        O::Drained(checkpointed) => Outcome::Drained(to_checkpointed(&checkpointed)?),
        O::Halted(halted) => Outcome::Halted(to_halted(&halted)?),
    };
    let state_hash = match ended.state_hash.is_empty() {
        true => None,
        false => Some(digest(&ended.state_hash)?),
    };
    let usage = Usage {
        file_bytes_peak: ended.file_bytes_peak,
        cpu_ms: ended.cpu_ms,
        wall_ms: ended.wall_ms,
        memory_bytes_peak: ended.memory_bytes_peak,
        steps: ended.steps,
        work: ended.work,
        ignored_seed: ended.ignored_seed,
        had_enough_memory: ended.had_enough_memory,
        is_resumed: ended.is_resumed,
        is_optimised: ended.is_optimised,
    };
    let log = String::from_utf8_lossy(&ended.log).into_owned();
    Ok(RunReport {
        outcome,
        usage,
        state_hash,
        log,
        stdout_tail: ended.stdout_tail,
        left: Vec::new(),
    })
}

fn to_output(output: v1::Output) -> Result<Output, WireError> {
    let digest = digest(&output.digest)?;
    let content = match output.content.ok_or(WireError("an output file has no data"))? {
        v1::output::Content::Inline(bytes) => {
            // Inline content is verified here. A file is hashed when it moves into the cache.
            if blake3::hash(&bytes) != digest || bytes.len() as u64 != output.size_bytes {
                return Err(WireError("an output has the wrong checksum or size"));
            }
            Content::Inline(bytes)
        }
        v1::output::Content::Path(bytes) => Content::File(decode_path(&bytes)),
    };
    Ok(Output { name: output.name, digest, size_bytes: output.size_bytes, content })
}

fn to_app_error(error: v1::AppError) -> Result<AppError, WireError> {
    use v1::app_error::Kind;
    let kind = match error.kind.ok_or(WireError("the cause of a failure is missing"))? {
        Kind::ExitCode(code) => AppErrorKind::Exit(code),
        Kind::Trap(name) => {
            AppErrorKind::Trap(Trap::from_name(&name).ok_or(WireError("unknown trap"))?)
        }
        Kind::Limit(name) => {
            AppErrorKind::Limit(Limit::from_name(&name).ok_or(WireError("unknown limit"))?)
        }
        Kind::StepValue(value) => AppErrorKind::Step(value),
    };
    let frame = |&[function, offset]: &[u32; 2]| Frame { function, offset };
    Ok(AppError {
        kind,
        stack: error.stack.as_chunks().0.iter().take(FRAMES_MAX).map(frame).collect(),
        message: String::from_utf8_lossy(&error.message).into_owned(),
        memory_limit_bytes: error.memory_limit_bytes,
    })
}

#[cfg(test)]
mod tests;

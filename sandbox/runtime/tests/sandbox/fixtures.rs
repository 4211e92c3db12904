//! Shared fixtures: a sandbox, guest programs, a default unit, and accessors for run reports.

use std::sync::LazyLock;

use manyhands_prepare::prepare;
use manyhands_sandbox::{
    AppError, Content, Control, HostError, Limits, Outcome, Output, Program, RunReport, Sandbox,
    Unit, run,
};

/// A C command that uses wasi-libc; see `guests/tour.c`.
pub(crate) const TOUR_C: &[u8] = include_bytes!("../../../guests/tour-c.wasm");
/// A Rust command that uses the standard library; see `guests/tour.rs`.
pub(crate) const TOUR_RUST: &[u8] = include_bytes!("../../../guests/tour-rust.wasm");
/// A step program in C that runs for 200 steps; see `guests/walk.c`.
pub(crate) const WALK: &[u8] = include_bytes!("../../../guests/walk.wasm");

pub(crate) static SANDBOX: LazyLock<Sandbox> = LazyLock::new(|| Sandbox::new(None).unwrap());

pub(crate) fn load(wasm: &[u8]) -> Program {
    let prepared = prepare(wasm).unwrap();
    SANDBOX.load(&prepared.digest, || Ok(prepared.bytes)).unwrap()
}

pub(crate) fn load_wat(wat: impl AsRef<str>) -> Program {
    load(&wat::parse_str(wat).unwrap())
}

/// Loads a module with one page of memory, `declarations`, and `body` as its `_start`.
pub(crate) fn command(declarations: &str, body: &str) -> Program {
    load_wat(format!(
        r#"(module {declarations} (memory (export "memory") 1) (func (export "_start") {body}))"#
    ))
}

pub(crate) fn unit() -> Unit {
    Unit {
        args: vec!["program".to_owned()],
        seed: [7; 32],
        limits: Limits { memory_bytes: 64 << 20, ..Limits::default() },
        ..Unit::default()
    }
}

pub(crate) fn run_default(program: &Program, unit: Unit) -> RunReport {
    run(program, unit, Control::default())
}

#[track_caller]
pub(crate) fn outputs(report: &RunReport) -> &[Output] {
    let Outcome::Success(outputs) = &report.outcome else { panic!("expected success: {report:?}") };
    outputs
}

#[track_caller]
pub(crate) fn app_error(report: &RunReport) -> &AppError {
    let Outcome::AppError(error) = &report.outcome else { panic!("no app error: {report:?}") };
    error
}

#[track_caller]
pub(crate) fn host_error(report: &RunReport) -> &HostError {
    let Outcome::HostError(error) = &report.outcome else { panic!("no host error: {report:?}") };
    error
}

#[track_caller]
pub(crate) fn inline_bytes(output: &Output) -> Vec<u8> {
    let Content::Inline(bytes) = &output.content else { panic!("not in memory: {output:?}") };
    bytes.to_vec()
}

#[track_caller]
pub(crate) fn output_text(report: &RunReport, name: &str) -> String {
    let output = outputs(report).iter().find(|output| output.name == name);
    String::from_utf8(inline_bytes(output.unwrap_or_else(|| panic!("no output {name}")))).unwrap()
}

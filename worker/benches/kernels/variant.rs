//! The five variants in which a program runs: native for a generic CPU, native for this CPU, plain
//! wasmtime, wasmtime with its stock determinism options, and the Manyhands sandbox.

use std::process::{Command, Stdio};
use std::thread;
use std::time::Duration;

use manyhands_prepare::prepare;
use manyhands_worker::sandbox::{
    BenchmarkSandbox, Control, GUEST_THREAD_STACK_BYTES, Program, Sandbox, Unit, run_here,
};
use nix::sys::resource::{UsageWho, getrusage};
use nix::sys::time::TimeValLike as _;
use nix::time::ClockId;

use super::Failure;
use super::build::NativeBuilds;
use super::program::{Case, Outputs, guest_outputs};

pub(super) const VARIANTS: usize = 5;
/// Column indices, in the order listed above.
pub(super) const BASELINE: usize = 0;
pub(super) const PLAIN: usize = 2;
pub(super) const SANDBOX: usize = 4;

/// The native builds and the engines.
pub(super) struct Variants {
    natives: NativeBuilds,
    plain: BenchmarkSandbox,
    stock: BenchmarkSandbox,
    sandbox: Sandbox,
}

/// A program that is compiled for all variants.
pub(super) struct LoadedCase<'a> {
    case: &'a Case,
    natives: &'a NativeBuilds,
    guests: [Program; 3],
}

impl Variants {
    pub(super) fn new(natives: NativeBuilds) -> Result<Self, Failure> {
        Ok(Self {
            natives,
            plain: BenchmarkSandbox::plain()?,
            stock: BenchmarkSandbox::stock()?,
            sandbox: Sandbox::new(None)?,
        })
    }

    pub(super) fn load<'a>(&'a self, case: &'a Case) -> Result<LoadedCase<'a>, Failure> {
        let prepared = prepare(&case.wasm)?;
        let guests = [
            self.plain.load(&case.wasm)?,
            self.stock.load(&case.wasm)?,
            self.sandbox.load(&prepared.digest, || Ok(prepared.bytes))?,
        ];
        Ok(LoadedCase { case, natives: &self.natives, guests })
    }
}

impl LoadedCase<'_> {
    /// Runs one variant, and returns its outputs and its CPU time.
    pub(super) fn run(&self, variant: usize) -> Result<(Outputs, Duration), Failure> {
        match variant {
            0 => self.run_native(&self.natives.baseline),
            1 => self.run_native(&self.natives.tuned),
            guest => run_guest(&self.guests[guest - 2], self.case.unit.clone()),
        }
    }

    fn run_native(&self, programs: &std::path::Path) -> Result<(Outputs, Duration), Failure> {
        let before = child_cpu_time()?;
        let mut command = Command::new(programs.join(self.case.name));
        command.args(&self.case.args).current_dir(&self.case.folder);
        let output = command.stdin(Stdio::null()).stderr(Stdio::inherit()).output()?;
        let time = child_cpu_time()?.saturating_sub(before);
        if !output.status.success() {
            return Err(format!("{command:?}: {}", output.status).into());
        }
        Ok((self.case.native_outputs(output.stdout)?, time))
    }
}

/// Returns the total CPU time of all child processes that have exited.
fn child_cpu_time() -> Result<Duration, Failure> {
    let usage = getrusage(UsageWho::RUSAGE_CHILDREN)?;
    let micros = (usage.user_time() + usage.system_time()).num_microseconds();
    Ok(Duration::from_micros(micros.cast_unsigned()))
}

/// Runs a guest on a thread with a large enough stack. Returns its outputs and its CPU time.
pub(super) fn run_guest(program: &Program, unit: Unit) -> Result<(Outputs, Duration), Failure> {
    let clock = || ClockId::CLOCK_THREAD_CPUTIME_ID.now().map(Duration::from);
    let work = move || -> Result<(Outputs, Duration), Failure> {
        let before = clock()?;
        let report = run_here(program, unit, Control::default());
        let time = clock()?.saturating_sub(before);
        Ok((guest_outputs(report)?, time))
    };
    thread::scope(|scope| {
        let guest = thread::Builder::new().stack_size(GUEST_THREAD_STACK_BYTES);
        guest.spawn_scoped(scope, work)?.join().map_err(|_panic| "the guest's thread panicked")?
    })
}

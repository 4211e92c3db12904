//! A sampling profiler that needs no change to the code: a timer on the thread's CPU time raises a
//! signal, whose handler follows the frame pointers of wasmtime's code.

#![expect(unsafe_code, reason = "a signal handler reads the interrupted stack")]

use std::cell::Cell;
use std::ffi::{c_int, c_void};
use std::ops::Range;
use std::ptr;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicU32, AtomicU64};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use manyhands_core::internal::tier::{FunctionProfile, Profile, Timings};
use nix::libc;
use nix::sys::signal::{
    SaFlags, SigAction, SigEvent, SigHandler, SigSet, SigevNotify, Signal, sigaction,
};
use nix::sys::timer::{Expiration, Timer, TimerSetTimeFlags};
use nix::time::ClockId;
use wasmtime::Module;

use crate::native::cpu_clock::cpu_time;
use crate::native::engine::WASM_STACK_BYTES;

/// The kernel rounds this up to its tick.
const INTERVAL: Duration = Duration::from_millis(1);

/// Bounds the time of a sample. A resumable program often has a shallow stack, too.
const FRAMES_MAX: usize = 256;

thread_local! {
    /// The sampler of this thread's run, or null.
    static ACTIVE: Cell<*const Sampler> = const { Cell::new(ptr::null()) };
    /// This thread's CPU time at its previous sample.
    static SAMPLED_AT: Cell<Duration> = const { Cell::new(Duration::ZERO) };
}

struct Function {
    index: u32,
    code: Range<usize>,
    /// The time during which it was on the stack.
    active_us: AtomicU64,
    /// The number of the last sample that has counted it, so that recursion counts once.
    last_sample: AtomicU32,
}

/// The samples of a program.
pub(crate) struct Sampler {
    /// Sorted by address.
    functions: Vec<Function>,
    samples: AtomicU32,
    wasmtime_us: AtomicU64,
    timings: Mutex<Timings>,
}

impl Sampler {
    /// Returns `None` if the signal cannot be handled.
    pub(crate) fn new(module: &Module) -> Option<Self> {
        let flags = SaFlags::SA_RESTART | SaFlags::SA_ONSTACK;
        let action = SigAction::new(SigHandler::SigAction(on_tick), flags, SigSet::empty());
        // SAFETY: the handler only reads the clock and the stack, and writes atomics.
        unsafe { sigaction(Signal::SIGPROF, &action) }.ok()?;
        let text = module.text().as_ptr().addr();
        let functions = module.functions().map(|it| Function {
            index: it.index.as_u32(),
            code: text + it.offset..text + it.offset + it.len,
            active_us: AtomicU64::new(0),
            last_sample: AtomicU32::new(0),
        });
        let mut functions: Vec<Function> = functions.collect();
        functions.sort_unstable_by_key(|function| function.code.start);
        let (samples, wasmtime_us, timings) = Default::default();
        Some(Self { functions, samples, wasmtime_us, timings })
    }

    /// Records the seconds per unit of work of two adjacent periods.
    pub(crate) fn record_timings(&self, wasmtime: f64, optimised: f64) {
        let per_billion = |pace: f64| Duration::try_from_secs_f64(pace * 1e9).map_or(0, micros);
        let timings =
            Timings { wasmtime: per_billion(wasmtime), optimised: per_billion(optimised) };
        self.timings.lock().unwrap_or_else(PoisonError::into_inner).add(timings);
    }

    /// Returns the samples since the last call.
    pub(crate) fn take_profile(&self) -> Profile {
        let sampled = self.functions.iter().filter(|it| it.active_us.load(Relaxed) > 0);
        let functions = sampled.map(|Function { index, code, active_us, .. }| {
            let (active_us, code_bytes) = (active_us.swap(0, Relaxed), code.len() as u64);
            (*index, FunctionProfile { active_us, code_bytes })
        });
        Profile {
            functions: functions.collect(),
            wasmtime_us: self.wasmtime_us.swap(0, Relaxed),
            code_bytes: self.functions.iter().map(|it| it.code.len() as u64).sum(),
            timings: std::mem::take(
                &mut self.timings.lock().unwrap_or_else(PoisonError::into_inner),
            ),
        }
    }

    fn function_at(&self, address: usize) -> Option<&Function> {
        let index = self.functions.partition_point(|function| function.code.end <= address);
        self.functions.get(index).filter(|function| function.code.contains(&address))
    }

    /// Adds `elapsed_us` to the functions on the stack, if wasmtime's code was interrupted.
    ///
    /// # Safety
    /// `registers` must be those of this thread, at the moment of a signal.
    unsafe fn sample(&self, registers: &[libc::greg_t], elapsed_us: u64) {
        let register = |number: c_int| usize::try_from(registers[number.unsigned_abs() as usize]);
        let [Ok(mut address), Ok(mut frame), Ok(stack)] =
            [libc::REG_RIP, libc::REG_RBP, libc::REG_RSP].map(register)
        else {
            return;
        };
        let number = self.samples.fetch_add(1, Relaxed).wrapping_add(1);
        for depth in 0..FRAMES_MAX {
            let Some(function) = self.function_at(address) else { return };
            self.wasmtime_us.fetch_add(if depth == 0 { elapsed_us } else { 0 }, Relaxed);
            if function.last_sample.swap(number, Relaxed) != number {
                function.active_us.fetch_add(elapsed_us, Relaxed);
            }
            if !(stack..stack + WASM_STACK_BYTES).contains(&frame) {
                return;
            }
            // SAFETY: wasmtime's functions and their trampolines always keep a frame pointer. In a
            // prologue or an epilogue it is the caller's, so a sample may miss one function.
            [frame, address] = unsafe { ptr::with_exposed_provenance::<[usize; 2]>(frame).read() };
        }
    }
}

fn micros(duration: Duration) -> u64 {
    u64::try_from(duration.as_micros()).unwrap_or(u64::MAX)
}

extern "C" fn on_tick(_: c_int, _: *mut libc::siginfo_t, context: *mut c_void) {
    let now = cpu_time();
    let elapsed_us = micros(now.saturating_sub(SAMPLED_AT.replace(now)));
    // SAFETY: `Sampling` clears the pointer before its borrow ends. The kernel passes the context
    // of the interrupted thread.
    unsafe {
        if let Some(sampler) = ACTIVE.get().as_ref() {
            sampler.sample(&(*context.cast::<libc::ucontext_t>()).uc_mcontext.gregs, elapsed_us);
        }
    }
}

/// Samples this thread until it is dropped.
pub(crate) struct Sampling<'a> {
    sampler: &'a Sampler,
    _timer: Timer,
}

impl<'a> Sampling<'a> {
    /// Returns `None` if the system has no timer to spare.
    pub(crate) fn start(sampler: &'a Sampler) -> Option<Self> {
        let thread_id = nix::unistd::gettid().as_raw();
        let event = SigevNotify::SigevThreadId { signal: Signal::SIGPROF, thread_id, si_value: 0 };
        let mut timer = Timer::new(ClockId::CLOCK_THREAD_CPUTIME_ID, SigEvent::new(event)).ok()?;
        SAMPLED_AT.set(cpu_time());
        timer.set(Expiration::Interval(INTERVAL.into()), TimerSetTimeFlags::empty()).ok()?;
        Some(Self { sampler, _timer: timer })
    }

    /// Sampling starts disabled.
    pub(crate) fn set_enabled(&self, is_enabled: bool) {
        ACTIVE.set(if is_enabled { self.sampler } else { ptr::null() });
    }
}

impl Drop for Sampling<'_> {
    fn drop(&mut self) {
        self.set_enabled(false);
    }
}

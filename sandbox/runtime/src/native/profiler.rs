//! A sampling profiler for `manyhands check`, built on the engine's epoch interruption.

use std::num::NonZero;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::Duration;

use manyhands_prepare::backtrace::Samples;
use wasmtime::{Store, UpdateDeadline, WasmBacktrace};

use super::backtrace::frames_of;
use super::cpu_clock::cpu_time;
use super::engine::{self, Sandbox};
use super::program::{Program, module_error};
use super::run::run_with_diagnostics;
use super::store::StoreData;
use crate::failure::HostError;
use crate::outcome::Outcome;
use crate::unit::Unit;

const INTERVAL: Duration = Duration::from_millis(1);
const FRAMES_MAX: usize = 5;

/// Runs `unit` with the module `wasm`, which is not checked to be prepared. Samples are taken only
/// at function entries and loop headers.
///
/// # Errors
/// If this machine cannot run the module. A failure of the program itself only ends the profile.
pub fn profile(wasm: &[u8], unit: Unit) -> Result<Samples, HostError> {
    let mut config = engine::config();
    config.epoch_interruption(true).wasm_backtrace_max_frames(NonZero::new(FRAMES_MAX));
    let sandbox = Sandbox::from_config(&config, None).map_err(module_error)?;
    let samples = Arc::new(Mutex::new(Samples::new()));
    let shared = Arc::clone(&samples);
    let set_up = move |store: &mut Store<StoreData>| {
        sample_into(Arc::clone(&shared), store);
        Ok(())
    };
    let program = Program { set_up_store: Some(Arc::new(set_up)), ..sandbox.load_unchecked(wasm)? };
    let (report, _) = thread::scope(|scope| {
        let (_running, ended) = mpsc::channel::<()>();
        scope.spawn(move || {
            while ended.recv_timeout(INTERVAL) == Err(RecvTimeoutError::Timeout) {
                sandbox.engine.increment_epoch();
            }
        });
        run_with_diagnostics(&program, unit)
    });
    match report.outcome {
        Outcome::HostError(error) => Err(error),
        _ => Ok(std::mem::take(&mut samples.lock().unwrap_or_else(PoisonError::into_inner))),
    }
}

/// Each sample gets the CPU time since the previous one, so a late timer loses nothing.
fn sample_into(samples: Arc<Mutex<Samples>>, store: &mut Store<StoreData>) {
    let mut resumed_at = cpu_time();
    store.set_epoch_deadline(1);
    store.epoch_deadline_callback(move |store| {
        let elapsed = cpu_time().saturating_sub(resumed_at);
        let stack = frames_of(&WasmBacktrace::capture(&store));
        let mut samples = samples.lock().unwrap_or_else(PoisonError::into_inner);
        *samples.entry(stack).or_default() += elapsed;
        resumed_at = cpu_time();
        Ok(UpdateDeadline::Continue(1))
    });
}

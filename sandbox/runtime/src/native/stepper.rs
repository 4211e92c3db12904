//! Calls a guest's steps, each in the form that has been fastest lately.

use std::sync::PoisonError;
use std::time::{Duration, Instant};

use manyhands_prepare::abi;
use manyhands_prepare::internal::DOUBLES_FLAG;
use wasmtime::{Global, TypedFunc, Val};

use super::cpu_clock::cpu_time;
use super::instance::{GuestInstance, classify_error};
use super::program::{Program, module_error};
use super::race::{Choice, Race};
use super::tier::{OptimisedRun, Sampling};
use crate::failure::{HostError, HostErrorKind};
use crate::termination::Termination;

/// Shorter steps are timed together.
const PERIOD_MIN: Duration = Duration::from_millis(5);

/// Page faults slow a run's first period down, so it counts only if it is this long. A Python unit
/// has no other.
const FIRST_PERIOD_MIN: Duration = Duration::from_millis(200);

/// The start of a timed period.
struct Period {
    started_at: Instant,
    cpu: Duration,
    work: u64,
    is_first: bool,
}

impl Period {
    fn start(guest: &mut GuestInstance<'_>, is_first: bool) -> Self {
        Self { started_at: Instant::now(), cpu: cpu_time(), work: guest.work(), is_first }
    }
}

pub(super) struct Stepper<'a> {
    program: &'a Program,
    step: TypedFunc<(), i32>,
    race: Race,
    /// `None` if the program has only one form.
    period: Option<Period>,
    doubles_flag: Option<Global>,
    optimised: Option<OptimisedRun<'a>>,
    sampling: Option<Sampling<'a>>,
    /// Whether optimised code has run.
    pub(super) is_optimised: bool,
}

impl<'a> Stepper<'a> {
    pub(super) fn new(guest: &mut GuestInstance<'a>) -> Result<Self, Termination> {
        let program = guest.program;
        let race = *program.race.lock().unwrap_or_else(PoisonError::into_inner);
        Ok(Self {
            program,
            step: guest.export(abi::ENTRY_STEP)?,
            race,
            period: race.has_choices().then(|| Period::start(guest, true)),
            doubles_flag: guest.instance.get_global(&mut guest.store, DOUBLES_FLAG),
            optimised: program
                .code
                .as_deref()
                .and_then(|code| OptimisedRun::start(code, guest.instance, &mut guest.store)),
            sampling: program.sampler.as_deref().and_then(Sampling::start),
            is_optimised: false,
        })
    }

    /// Runs the step with this number, and returns its result.
    pub(super) fn step(
        &mut self,
        guest: &mut GuestInstance<'a>,
        number: u64,
    ) -> Result<i32, Termination> {
        let uses = |choice: Choice| match self.program.schedule {
            Some(schedule) => schedule[choice as usize] >> (number % 64) & 1 == 1,
            None => self.race.uses(choice),
        };
        if let Some(flag) = self.doubles_flag {
            let value = Val::I32(uses(Choice::Doubles).into());
            flag.set(&mut guest.store, value).map_err(module_error)?;
        }
        let is_optimised = self.optimised.is_some() && uses(Choice::Optimised);
        self.is_optimised |= is_optimised;
        if let Some(sampling) = &self.sampling {
            // With optimised code, only the functions that it lacks are of interest.
            sampling.set_enabled(is_optimised || self.optimised.is_none());
        }
        let result = match self.optimised.as_mut().filter(|_| is_optimised) {
            Some(optimised) => optimised.step(&mut guest.store),
            None => self.step.call(&mut guest.store, ()).map(Some),
        };
        // Only wasmtime reports traps.
        let trapped = || HostError::new(HostErrorKind::Engine, "the optimised code trapped");
        let result = result.map_err(|error| classify_error(&error))?.ok_or_else(trapped)?;
        if let Some(start) = self.period.take_if(|it| it.started_at.elapsed() >= PERIOD_MIN) {
            let end = Period::start(guest, false);
            self.record(&start, &end);
            self.period = Some(end);
        }
        Ok(result)
    }

    fn record(&mut self, start: &Period, end: &Period) {
        let cpu = end.cpu.saturating_sub(start.cpu);
        if start.is_first && cpu < FIRST_PERIOD_MIN {
            return self.race.interrupt();
        }
        let pace = cpu.as_secs_f64() / end.work.wrapping_sub(start.work).max(1) as f64;
        if let Some(comparison) = self.race.record(pace)
            && comparison.choice == Choice::Optimised
            && let Some(sampler) = &self.program.sampler
        {
            sampler.record_timings(comparison.without, comparison.with);
        }
    }
}

impl Drop for Stepper<'_> {
    /// The next unit continues the race.
    fn drop(&mut self) {
        *self.program.race.lock().unwrap_or_else(PoisonError::into_inner) = self.race;
    }
}

//! From a lease that is ready to what a slot is told.

use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
use manyhands_core::base::id::ReplicaId;
use manyhands_core::base::time::Span;
use manyhands_core::host::lease::Replay;
use manyhands_core::job::manifest::{Artefact, UnitSpec};
use manyhands_core::job::private::InputKey;
use manyhands_core::job::requirement::Kind;

use super::blobs::{FetchError, Ready};
use super::job::Job;
use crate::agent::{Turn, reports, slots};
use crate::sandbox::Halt;
use crate::slots::{InputFile, RunSpec};
use crate::{WorkerError, clock, guest};

/// Why a replica cannot be put into a slot.
#[derive(Debug, thiserror::Error)]
enum AssignmentError {
    /// Its unit is none.
    #[error(transparent)]
    Fetch(#[from] FetchError),
    /// Private inputs without their keys.
    #[error("the unit has {inputs} private inputs, and {keys} keys came with its lease")]
    Keys {
        /// Inputs that are private.
        inputs: usize,
        /// Keys that came.
        keys: usize,
    },
}

impl Turn<'_> {
    /// Puts a replica whose blobs are here, and that is expected to take so long, into a slot.
    pub(in crate::agent) async fn start_run(
        &mut self,
        slot: usize,
        replica: ReplicaId,
        ready: Ready,
        expected: Span,
    ) -> Result<(), WorkerError> {
        let Some(job) = self.loaded_job(replica) else { return Ok(()) };
        let folder = slots::folder(&self.machine.slots_folder, slot);
        let interval = self.machine.config.checkpoint_interval;
        let held = self.project.board.get(replica);
        let replay = held.and_then(|held| held.grant.replay);
        let keys = held.map_or_else(Vec::new, |held| held.keys.clone());
        let raised = held.map(|held| held.grant.raised).unwrap_or_default();
        if raised.check(job.manifest.draft()).is_err()
            || raised.memory_bytes > Some(self.machine.config.slot_memory_bytes)
        {
            let message = "the unit's raised limits do not fit this worker's slots".to_owned();
            return self.report(replica, reports::host_error(replica, message)).await;
        }
        if replay.is_some() && job.manifest.draft().app.kind != Kind::Step {
            let message = "a replay of a program that has no steps".to_owned();
            return self.report(replica, reports::host_error(replica, message)).await;
        }
        match assignment(replica, &job, &ready, &keys, (&folder, interval)) {
            Ok(mut spec) => {
                spec.limits.memory_bytes = raised.memory_bytes.unwrap_or(spec.limits.memory_bytes);
                spec.limits.cpu_ms = raised.cpu_ms.map_or(spec.limits.cpu_ms, |cpu| cpu.0);
                spec.halt = replay.map(|Replay { until_step: step, keep_state }| Halt {
                    step,
                    folder: keep_state.then_some(folder),
                });
                self.machine.sit(slot, (self.at, replica), expected);
                self.machine.crew.run(slot, spec);
                Ok(())
            }
            Err(error) => {
                self.report(replica, reports::host_error(replica, error.to_string())).await
            }
        }
    }
}

/// What to run for `replica`, with the keys of its private inputs, and with a folder for what the slot writes.
///
/// # Errors
/// [`AssignmentError`].
fn assignment(
    replica: ReplicaId,
    job: &Arc<Job>,
    ready: &Ready,
    keys: &[InputKey],
    (folder, checkpoint_interval): (&Path, Span),
) -> Result<RunSpec, AssignmentError> {
    let index = replica.unit.index;
    let unit = job.manifest.unit(index).ok_or(FetchError::NoSuchUnit(index))?;
    let draft = job.manifest.draft();
    let mut keys = Keys::of(&unit, keys)?;
    let inputs = ready.inputs.iter().zip(&unit.inputs).zip(&draft.inputs);
    let inputs = inputs.map(|(((path, pin), (_, artefact)), written)| InputFile {
        guest_path: path.clone(),
        host_path: pin.path(),
        digest: pin.digest().0,
        key: keys.next_for(artefact),
        is_common: written.source.is_fixed(),
    });
    let mut inputs: Vec<InputFile> = inputs.collect();
    inputs.extend(ready.stdin.iter().zip(&unit.stdin).map(|(pin, artefact)| InputFile {
        guest_path: InputFile::STDIN.to_owned(),
        host_path: pin.path(),
        digest: pin.digest().0,
        key: keys.next_for(artefact),
        is_common: false,
    }));
    Ok(RunSpec {
        module_path: job.program.module.path(),
        module_digest: job.program.module.digest().0,
        args: guest::args(&unit),
        stdin: Bytes::new(),
        inputs,
        seed: job.manifest.unit_seed(&job.digest, index),
        limits: guest::limits(draft),
        furniture: guest::furniture(draft, &unit),
        resume: ready.resume.as_ref().map(|pin| pin.path()),
        checkpoint_folder: (draft.app.kind == Kind::Step).then(|| folder.to_owned()),
        checkpoint_interval: clock::duration(checkpoint_interval),
        output_folder: folder.to_owned(),
        wants_state_hash: false,
        halt: None,
        compile: None,
        image: job.program.image.clone(),
    })
}

/// Keys of private inputs, in the order in which a unit has those.
struct Keys<'a>(std::slice::Iter<'a, InputKey>);

impl<'a> Keys<'a> {
    /// As many as the unit needs.
    fn of(unit: &UnitSpec, keys: &'a [InputKey]) -> Result<Self, AssignmentError> {
        let inputs = unit.salts().count();
        if inputs == keys.len() {
            return Ok(Self(keys.iter()));
        }
        Err(AssignmentError::Keys { inputs, keys: keys.len() })
    }

    fn next_for(&mut self, artefact: &Artefact) -> Option<InputKey> {
        artefact.salt.and_then(|_| self.0.next().copied())
    }
}

//! Validates the outcome that a host reports for a lease.

use super::check::within;
use crate::api::command::Outcome;
use crate::api::refusal::Refusal;
use crate::base::id::ReplicaId;
use crate::base::limits::{INLINE_BYTES_SUM_MAX, MESSAGE_BYTES_MAX, OUTPUTS_MAX, STEPS_MAX};
use crate::job::policy::Policy;
use crate::unit::dispute::is_question as is_dispute_question;
use crate::unit::replica::{Output, Usage};

/// Checks that an outcome is within the limits, and is allowed for this kind of lease.
pub(crate) fn check(id: ReplicaId, outcome: &Outcome, policy: &Policy) -> Result<(), Refusal> {
    match outcome {
        Outcome::Success { outputs, usage } => {
            check_steps(*usage)?;
            check_outputs(id, outputs, policy)
        }
        Outcome::AppError { message, usage, .. } => {
            check_steps(*usage)?;
            check_message(message)
        }
        Outcome::HostError { message } => check_message(message),
        Outcome::Aborted | Outcome::Returned => Ok(()),
        Outcome::Replayed { .. } if is_dispute_question(id) => Ok(()),
        Outcome::Replayed { .. } => Err(Refusal::NoReplay(id)),
    }
}

fn check_steps(usage: Usage) -> Result<(), Refusal> {
    within("usage.steps", usage.steps, 0, STEPS_MAX)
}

fn check_message(message: &str) -> Result<(), Refusal> {
    within("message.bytes", message.len() as u64, 0, MESSAGE_BYTES_MAX as u64)
}

fn check_outputs(id: ReplicaId, outputs: &[Output], policy: &Policy) -> Result<(), Refusal> {
    within("outputs", outputs.len() as u64, 0, OUTPUTS_MAX as u64)?;
    let bytes = outputs.iter().fold(0_u64, |sum, output| sum.saturating_add(output.bytes));
    within("outputs.bytes", bytes, 0, policy.output_bytes_max)?;
    let inline = outputs.iter().filter_map(|output| output.inline.as_ref()).map(Vec::len);
    let inline_bytes = inline.fold(0, usize::saturating_add) as u64;
    within("outputs.inline_bytes", inline_bytes, 0, INLINE_BYTES_SUM_MAX as u64)?;
    for (at, output) in outputs.iter().enumerate() {
        let name = || output.name.clone();
        output.check().map_err(|error| Refusal::Output { replica: id, name: name(), error })?;
        if outputs[..at].iter().any(|other| other.name == output.name) {
            return Err(Refusal::OutputTwice { replica: id, name: name() });
        }
    }
    Ok(())
}

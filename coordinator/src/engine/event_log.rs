//! Logs the events that matter to an operator.

use manyhands_core::api::effect::Effect;
use manyhands_core::api::reply::Reply;

/// Logs a durable batch. Routine events, such as leases and reports, only go to the metrics.
pub(super) fn log(replies: &[Reply], effects: &[Effect]) {
    for reply in replies {
        match reply {
            Reply::Enrolled { host, volunteer } => {
                tracing::info!(%host, %volunteer, "a host connected");
            }
            Reply::Submitted { job, is_new: true } => tracing::info!(%job, "a job was submitted"),
            Reply::Retrying { units } if *units > 0 => {
                tracing::info!(units, "retrying failed units");
            }
            _ => {}
        }
    }
    for effect in effects {
        match effect {
            Effect::JobEnded { job } => tracing::info!(%job, "a job has ended"),
            Effect::Suspended { host, until: Some(until) } => {
                tracing::warn!(%host, until_ms = until.0, "suspended a faulty host");
            }
            Effect::Suspended { host, until: None } => {
                tracing::warn!(%host, "suspended a host permanently for collusion");
            }
            _ => {}
        }
    }
}

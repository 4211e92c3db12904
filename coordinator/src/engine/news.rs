//! Logs the events that matter to an operator.

use manyhands_core::api::effect::Effect;
use manyhands_core::api::reply::Reply;

/// Says what was decided, once it is on disk. What hosts do all day is only counted.
pub(super) fn tell(replies: &[Reply], effects: &[Effect]) {
    for reply in replies {
        match reply {
            Reply::Enrolled { host, volunteer } => {
                tracing::info!(%host, %volunteer, "a host is here");
            }
            Reply::Submitted { job, is_new: true } => tracing::info!(%job, "a job was submitted"),
            Reply::Retrying { units } if *units > 0 => {
                tracing::info!(units, "failed units are computed again");
            }
            _ => {}
        }
    }
    for effect in effects {
        match effect {
            Effect::JobEnded { job } => tracing::info!(%job, "a job has ended"),
            Effect::Suspended { host, until: Some(until) } => {
                tracing::warn!(%host, until_ms = until.0, "a host is suspended: it seems to be faulty");
            }
            Effect::Suspended { host, until: None } => {
                tracing::warn!(%host, "a host is suspended for good: another one told the same lie");
            }
            _ => {}
        }
    }
}

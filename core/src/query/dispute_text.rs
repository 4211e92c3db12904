//! Describes disputes and their findings, for the explanations of a unit or a host.

use std::collections::BTreeMap;

use super::disputes;
use crate::base::id::{HostId, JobId, UnitId};
use crate::base::limits::PAGE_MAX;
use crate::base::plural::listed;
use crate::host::Host;
use crate::internal::ActiveDispute;
use crate::store::{Store, StoreError};
use crate::trust::bisect::{Finding, Next};
use crate::unit::dispute::Dispute;

/// Describes the current stage of an active dispute.
pub(super) fn describe_active(unit: UnitId, dispute: &ActiveDispute) -> String {
    let [first, second] = dispute.parties.map(|party| party.host);
    let intro = format!("unit {unit} is disputed: hosts {first} and {second} disagree");
    match dispute.bisection.next() {
        Next::Ask { calls } => format!("{intro}, so their runs are compared at step {calls}"),
        Next::Judge { calls, .. } => {
            format!("{intro} from step {calls} on, and other hosts are recomputing that step")
        }
    }
}

/// The findings of a unit's disputes, each as a clause that starts with `; `. If `host` is given,
/// only the findings against that host are included.
pub(super) fn describe_findings(dispute: &Dispute, host: Option<HostId>) -> String {
    let mut text = String::new();
    for ended in &dispute.ended {
        let findings = ended.hosts.into_iter().zip(ended.findings);
        for (party, finding) in findings.filter(|(party, _)| host.is_none_or(|id| id == *party)) {
            let step = format!("step {} of unit {}", ended.call, dispute.unit);
            text += &match finding {
                Finding::NOT_REFUTED => continue,
                Finding::TIMED_OUT => format!("; host {party} did not recompute {step} when asked"),
                Finding::Contradicted => {
                    format!("; host {party} gave inconsistent results for {step}")
                }
                Finding::Refuted => {
                    let judges = listed("host", &ended.judges);
                    format!("; host {party} computed {step} incorrectly, according to {judges}")
                }
            };
        }
    }
    text
}

/// The findings against a host, and a warning if its WebAssembly engine appears to be broken.
pub(super) fn describe_host(store: &dyn Store, host: &Host) -> Result<String, StoreError> {
    let mut text = String::new();
    let mut jobs: BTreeMap<JobId, Vec<Dispute>> = BTreeMap::new();
    for_each_dispute(store, |dispute| {
        text += &describe_findings(&dispute, Some(host.id));
        jobs.entry(dispute.unit.job).or_default().push(dispute);
    })?;
    for disputes in jobs.values() {
        if let Some(engine) = disputes::broken_engine_for(store, disputes, host.id)? {
            return Ok(format!("{text}; {engine}"));
        }
    }
    Ok(text)
}

fn for_each_dispute(store: &dyn Store, mut visit: impl FnMut(Dispute)) -> Result<(), StoreError> {
    let mut after = None;
    loop {
        let page = store.disputes(after, PAGE_MAX)?;
        let Some(last) = page.last() else { return Ok(()) };
        after = Some(last.unit);
        page.into_iter().for_each(&mut visit);
    }
}

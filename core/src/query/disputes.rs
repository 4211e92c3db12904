//! Summarises a job's disputes: how many proved a host wrong, and which WebAssembly engines appear
//! to be broken.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use crate::base::id::{HostId, JobId, VolunteerId};
use crate::base::limits::{BROKEN_ENGINES_MAX, BROKEN_HOSTS_MAX, PAGE_MAX};
use crate::base::plural::{counted, listed};
use crate::host::Host;
use crate::store::{Store, StoreError};
use crate::trust::bisect::Finding;
use crate::unit::dispute::{Dispute, Ended};

/// An engine appears broken once hosts of this many volunteers were refuted while using it.
const VOLUNTEERS_MIN: usize = 2;

/// A summary of the disputes about a job's units.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Disputes {
    /// The number of disputes that have ended.
    pub settled: u64,
    /// The number of those in which a host was refuted by judges or contradicted itself.
    pub found_wrong: u64,
    /// The engines that appear to be broken, ordered by instruction set and version.
    pub broken: Vec<BrokenEngine>,
}

/// An engine on which hosts of several volunteers were refuted, by judges using other engines.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BrokenEngine {
    /// The engine's version, which is that of the worker.
    pub engine: String,
    /// The engine's instruction set.
    pub isa: String,
    /// The refuted hosts, ordered by id.
    pub hosts: Vec<HostId>,
}

impl Disputes {
    /// Reads and summarises all disputes of a job. Memory use grows with the number of hosts.
    ///
    /// # Errors
    /// If the store fails.
    pub fn load(store: &dyn Store, job: JobId) -> Result<Self, StoreError> {
        let mut disputes = Self::default();
        let mut refutations = Refutations::default();
        let mut after = job.0.checked_sub(1).map(|previous| JobId(previous).unit(u32::MAX));
        loop {
            let page = store.disputes(after, PAGE_MAX)?;
            for ended in page.iter().filter(|it| it.unit.job == job).flat_map(|it| &it.ended) {
                disputes.settled += 1;
                disputes.found_wrong += u64::from(ended.findings.iter().any(|it| is_wrong(*it)));
                refutations.add(store, ended)?;
            }
            match page.last().filter(|_| page.len() == PAGE_MAX) {
                Some(last) if last.unit.job <= job => after = Some(last.unit),
                Some(_) | None => break,
            }
        }
        disputes.broken = refutations.broken();
        disputes.broken.truncate(BROKEN_ENGINES_MAX);
        disputes.broken.iter_mut().for_each(|engine| engine.hosts.truncate(BROKEN_HOSTS_MAX));
        Ok(disputes)
    }

    #[doc(hidden)]
    pub fn of(store: &dyn Store, job: JobId) -> Result<Self, StoreError> {
        Self::load(store, job)
    }
}

/// Whether a finding proves a wrong result. Failing to respond does not.
fn is_wrong(finding: Finding) -> bool {
    match finding {
        Finding::Contradicted | Finding::Refuted => true,
        Finding::NOT_REFUTED | Finding::TIMED_OUT => false,
    }
}

/// Returns the host's engine if these disputes, all from one job, suggest that it is broken.
pub(super) fn broken_engine_for(
    store: &dyn Store,
    disputes: &[Dispute],
    host: HostId,
) -> Result<Option<BrokenEngine>, StoreError> {
    let mut refutations = Refutations::default();
    disputes.iter().flat_map(|it| &it.ended).try_for_each(|ended| refutations.add(store, ended))?;
    Ok(refutations.broken().into_iter().find(|engine| engine.hosts.contains(&host)))
}

/// An engine's instruction set and version.
type EngineId = (String, String);

/// Hosts that were refuted only by judges using other engines, grouped by their own engine.
#[derive(Debug, Default)]
struct Refutations(BTreeMap<EngineId, BTreeMap<HostId, VolunteerId>>);

impl Refutations {
    fn add(&mut self, store: &dyn Store, dispute: &Ended) -> Result<(), StoreError> {
        let refuted = dispute.hosts.iter().zip(dispute.findings);
        for (loser, _) in refuted.filter(|(_, finding)| *finding == Finding::Refuted) {
            let Some(loser) = store.host(*loser)? else { continue };
            let mut judges = Vec::with_capacity(dispute.judges.len());
            for judge in &dispute.judges {
                judges.extend(store.host(*judge)?);
            }
            if judges.iter().all(|judge| engine_id(judge) != engine_id(&loser)) {
                self.0.entry(engine_id(&loser)).or_default().insert(loser.id, loser.volunteer);
            }
        }
        Ok(())
    }

    fn broken(self) -> Vec<BrokenEngine> {
        let mut broken = Vec::new();
        for ((isa, engine), hosts) in self.0 {
            if hosts.values().collect::<BTreeSet<_>>().len() >= VOLUNTEERS_MIN {
                broken.push(BrokenEngine { engine, isa, hosts: hosts.into_keys().collect() });
            }
        }
        broken
    }
}

fn engine_id(host: &Host) -> EngineId {
    (host.capabilities.isa.clone(), host.capabilities.version.clone())
}

impl fmt::Display for Disputes {
    /// For example `2 disputes settled, 1 proved a host wrong`, followed by the broken engines.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { settled, found_wrong, broken } = self;
        let disputes = counted(usize::try_from(*settled).unwrap_or(usize::MAX), "dispute");
        write!(f, "{disputes} settled, {found_wrong} proved a host wrong")?;
        broken.iter().try_for_each(|engine| write!(f, "; {engine}"))
    }
}

impl fmt::Display for BrokenEngine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { engine, isa, hosts } = self;
        write!(
            f,
            "worker version {engine} on {isa} may be faulty: {} used it, and hosts with another \
             version or CPU type proved their results for the same program wrong",
            listed("host", hosts),
        )
    }
}

//! The baseline: writes the rows of unit lifecycles straight to the store, without a coordinator.

use std::time::Instant;

use manyhands_coordinator::store::sqlite::SqliteStore;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{HostId, JobId, UnitId, VolunteerId};
use manyhands_core::base::key::Signature;
use manyhands_core::base::time::Timestamp;
use manyhands_core::credit::MicroCredits;
use manyhands_core::credit::ledger::{Entry, Head, Kind};
use manyhands_core::internal::{CheckKind, RecordVote};
use manyhands_core::store::{Store as _, Write};
use manyhands_core::trust::statement::{Path, Proof};
use manyhands_core::unit::replica::{Output, Replica, ReplicaState, Usage, Verdict, answer};
use manyhands_core::unit::{UnitState, WorkUnit};

/// The number of lifecycles per measurement.
const LIFECYCLES: u32 = 30_000;

const NOW: Timestamp = Timestamp(1_700_000_000_000);

/// Measures SQLite. Each lifecycle writes its unit five times, once per state, and two credit
/// grants, in the coordinator's order. One transaction holds `batch` lifecycles.
pub(crate) fn lifecycles_per_s(batch: u32) -> f64 {
    let dir = tempfile::tempdir().unwrap();
    let mut store = SqliteStore::open(&dir.path().join("floor.db")).unwrap();
    measure(batch, |steps| {
        store.begin().unwrap();
        steps.for_each(|writes| store.apply(writes).unwrap());
        store.commit().unwrap();
    })
}

/// Returns lifecycles per second. `commit` must write the rows of one batch, step by step.
pub(crate) fn measure(
    batch: u32,
    mut commit: impl FnMut(&mut dyn Iterator<Item = Vec<Write>>),
) -> f64 {
    let mut head = Head::EMPTY;
    let started_at = Instant::now();
    for first in (0..LIFECYCLES).step_by(batch as usize) {
        let units = || first..first + batch;
        let steps =
            (0..5).map(|step| units().map(|index| Write::PutUnit(unit(index, step))).collect());
        let grants = units().flat_map(|index| [0, 1].map(|number| grant(index, number)));
        let grants = grants.map(|entry| Write::AppendLedger(head.append(entry)));
        let vouches = units().flat_map(|index| [0, 1].map(|number| vouch(index, number)));
        commit(&mut steps.chain([grants.chain(vouches).collect()]));
    }
    f64::from(LIFECYCLES) / started_at.elapsed().as_secs_f64()
}

fn id(index: u32) -> UnitId {
    JobId(1).unit(index)
}

/// The unit after `step` 0 to 4: first and second lease, first and second report, assimilation.
pub(crate) fn unit(index: u32, step: u32) -> WorkUnit {
    let (replicas, reported) = [(1, 0), (2, 0), (2, 1), (2, 2), (2, 2)][step as usize];
    let state = match step {
        0..=2 => UnitState::Open,
        3 => UnitState::Validated { canonical: 0 },
        _ => UnitState::Done { canonical: 0 },
    };
    WorkUnit {
        dataflow: None,
        id: id(index),
        reused_from: None,
        state,
        ready_at: (step == 0).then_some(NOW),
        turn: None,
        test: CheckKind::None,
        replicas: (0..replicas).map(|n| replica(index, n, n < reported)).collect(),
        reopened: 0,
        first: 0,
        raised: None,
    }
}

fn replica(index: u32, number: u16, is_reported: bool) -> Replica {
    let outputs = vec![Output::inline("stdout", index.to_le_bytes().to_vec())];
    let usage = Usage {
        cpu_ms: 5,
        wall_ms: 6,
        memory_bytes_peak: 7,
        work: 5_000_000,
        steps: 0,
        ..Default::default()
    };
    let state = if is_reported {
        let answer = answer(&outputs);
        let verdict = Verdict::Valid;
        ReplicaState::Success { outputs, answer, usage, verdict }
    } else {
        ReplicaState::Leased
    };
    let (host, volunteer) = host_ids(number);
    Replica {
        number,
        host,
        volunteer,
        block: None,
        life: 0,
        is_voice: true,
        is_overtaken: false, // the unit still waits for it
        chain: number,
        lineage: Vec::new(), // resumes no other host's checkpoint
        failure: None,
        leased_at: NOW,
        reported_at: is_reported.then_some(NOW),
        logs: None,
        usage_at_limit: None,
        resumed_from: None,
        checkpoint: None,
        sealed: None,
        is_paid: is_reported,
        signed: is_reported.then(|| Box::new(proof())),
        state,
    }
}

/// A proof of the size that a batch of eight reports has.
fn proof() -> Proof {
    let path = Path::from_parts(1, vec![Digest([3; 32]); 3]).unwrap();
    Proof { signature: Signature([5; 64]), path }
}

fn vouch(index: u32, number: u16) -> Write {
    RecordVote { host: host_ids(number).0, unit: id(index) }
}

fn grant(index: u32, number: u16) -> Entry {
    let (host, volunteer) = host_ids(number);
    let replica = id(index).replica(number);
    let amount = MicroCredits(5);
    Entry { kind: Kind::Grant, replica, host, volunteer, amount, at: NOW }
}

fn host_ids(number: u16) -> (HostId, VolunteerId) {
    (HostId(u64::from(number) + 1), VolunteerId(u64::from(number) + 1))
}

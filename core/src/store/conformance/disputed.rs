//! Conformance cases for disputes. Each starts with an empty store and panics on a mismatch.

#[doc(hidden)]
pub use {
    active_dispute as calling,
    questions_are_found_by_host_and_time as calls_are_found_by_host_and_time,
};

use super::Fixture;
use super::rows::digest;
use crate::base::id::{HostId, JobId, UnitId, VolunteerId};
use crate::base::limits::QUESTIONS_FROM;
use crate::base::time::Timestamp;
use crate::internal::ActiveDispute;
use crate::store::{StoreError, Write};
use crate::trust::bisect::{Bisection, Claim, Finding, Moment};
use crate::trust::statement::Class;
use crate::unit::dispute::{Dispute, Ended, Party, Question, Stage};
use crate::unit::replica::CheckpointRef;

type Outcome = Result<(), StoreError>;

/// An active dispute with every field set, and a question for each `(host, deadline)` in `pending`.
#[must_use]
pub fn active_dispute(unit: UnitId, pending: &[(u64, u64)]) -> Dispute {
    let state = |seed| CheckpointRef {
        digest: digest(seed),
        step: u64::MAX,
        bytes: 1 << 33,
        state_hash: digest(seed + 1),
    };
    let outputs = Class::Outputs { answer: digest(1), work: 1 << 60 };
    let error = Class::Error { error: digest(2), work: 3 };
    let claims = [
        Claim { class: outputs, ended_by: u64::MAX, told: Some((7, digest(3))) },
        Claim { class: error, ended_by: 9, told: None },
    ];
    let question = |number: u16, host: u64, stage| Question {
        number: QUESTIONS_FROM + number,
        host: HostId(host),
        volunteer: VolunteerId(host + 100),
        tries: 2,
        stage,
    };
    let answered = |moment, state| Stage::Answered { moment, state };
    let mut questions = vec![
        question(300, 50, Stage::Leased),
        question(301, 51, answered(Moment::Running(digest(4)), Some(state(5)))),
        question(302, 52, answered(Moment::Ended(error), None)),
        question(303, 53, Stage::Unanswered),
    ];
    questions.extend((400..).zip(pending).map(|(number, (host, until))| {
        question(number, *host, Stage::Called { until: Timestamp(*until) })
    }));
    let active = ActiveDispute {
        parties: [
            Party { replica: 300, host: HostId(60), state: Some(state(6)) },
            Party { replica: 1, host: HostId(1 << 40), state: None },
        ],
        bisection: Bisection {
            claims,
            agreed_at: 4,
            agreed: Some(digest(8)),
            differ_at: 1 << 40,
            said: [Some(Moment::Ended(outputs)), None],
        },
        rounds: 300,
        until: Timestamp(1_000),
        draw_at: None,
        draws: 70_000,
        questions,
    };
    Dispute { unit, asked: 500, under_way: Some(active), ended: past_disputes() }
}

fn past_disputes() -> Vec<Ended> {
    let past_dispute = |findings, judges: &[u64]| Ended {
        hosts: [HostId(70), HostId(71)],
        findings,
        call: 1 << 50,
        rounds: 301,
        judges: judges.iter().map(|host| HostId(*host)).collect(),
        ended_at: Timestamp(1_700_000_001_000),
    };
    let unrefuted = Finding::NOT_REFUTED;
    let silent = Finding::TIMED_OUT;
    let refuted = Finding::Refuted;
    let contradicted = Finding::Contradicted;
    vec![
        past_dispute([unrefuted, silent], &[]),
        past_dispute([refuted, contradicted], &[1, 1 << 40]),
    ]
}

pub(super) fn put(dispute: Dispute) -> Write {
    Write::PutDispute(Box::new(dispute))
}

/// A record whose disputes have all ended.
pub(super) fn ended_dispute(unit: UnitId) -> Dispute {
    Dispute { asked: 3, ended: past_disputes(), ..Dispute::new(unit) }
}

/// Disputes are read by unit, and paged in unit order.
pub fn disputes_are_found_by_unit(fixture: &mut dyn Fixture) -> Outcome {
    let store = fixture.store();
    let at = |index| JobId(1).unit(index);
    let first = Dispute::new(at(3));
    let all = [active_dispute(at(4), &[(1, 20)]), ended_dispute(JobId(2).unit(0)), first.clone()];
    store.apply(all.clone().map(put).to_vec())?;
    let [second, third, _] = all;
    assert_eq!(store.dispute(at(4))?, Some(second.clone()));
    assert_eq!(store.dispute(at(5))?, None);
    assert_eq!(store.disputes(None, 2)?, [first, second]);
    assert_eq!(store.disputes(Some(at(4)), 2)?, [third]);
    Ok(())
}

/// The indexes of pending questions and deadlines follow updates.
pub fn questions_are_found_by_host_and_time(fixture: &mut dyn Fixture) -> Outcome {
    let store = fixture.store();
    let at = |index| JobId(1).unit(index);
    let disputes = [
        active_dispute(at(0), &[(5, 30), (6, 40)]),
        active_dispute(at(1), &[]),
        active_dispute(at(2), &[(5, 20)]),
        ended_dispute(at(3)),
    ];
    store.apply(disputes.map(put).to_vec())?;
    assert_eq!(store.disputes_asking(HostId(5), 9)?, [at(0), at(2)]);
    assert_eq!(store.disputes_asking(HostId(5), 1)?, [at(0)]);
    assert_eq!(store.disputes_asking(HostId(6), 9)?, [at(0)]);
    assert_eq!(store.disputes_asking(HostId(50), 9)?, [], "already leased");
    assert_eq!(store.disputes_due(Timestamp(19), 9)?, [] as [UnitId; 0]);
    assert_eq!(store.disputes_due(Timestamp(30), 9)?, [at(2), at(0)]);
    assert_eq!(store.disputes_due(Timestamp(1_000), 9)?, [at(2), at(0), at(1)]);
    assert_eq!(store.next_dispute_at()?, Some(Timestamp(20)));
    let first = active_dispute(at(0), &[(6, 50)]);
    let last = active_dispute(at(3), &[(5, 60)]);
    store.apply([first, ended_dispute(at(2)), last].map(put).to_vec())?;
    assert_eq!(store.disputes_asking(HostId(5), 9)?, [at(3)]);
    assert_eq!(store.next_dispute_at()?, Some(Timestamp(50)));
    assert_eq!(store.disputes_due(Timestamp(99), 1)?, [at(0)]);
    Ok(())
}

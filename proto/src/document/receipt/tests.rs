//! Tests that valid receipts round-trip, and that forged or inconsistent ones are rejected.

use std::collections::BTreeSet;

use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{HostId, JobId, VolunteerId};
use manyhands_core::base::key::{Key, Signature};
use manyhands_core::credit::MicroCredits;
use manyhands_core::host::{Counters, HostState};
use manyhands_core::internal::TrustRecord;
use manyhands_core::job::order::Order;
use manyhands_core::job::policy::Policy;
use manyhands_core::job::requirement::{Capabilities, Kind, Requirement};
use manyhands_core::job::shape::Shape;
use manyhands_core::job::{Counts, Expiry, Tally};
use manyhands_core::query::Disputes;
use manyhands_core::unit::replica::{self, Output, Replica, ReplicaState, Usage, Verdict};
use manyhands_core::unit::{UnitState, WorkUnit};
use proptest::prelude::*;

use super::*;
use crate::document::Signed;

fn coordinator() -> Identity {
    Identity::from_seed(&[1; 32])
}

fn job() -> Job {
    Job {
        restrictions: Default::default(),
        withdrawals: Default::default(),
        workflow: Default::default(),
        id: JobId(3),
        manifest: Digest([5; 32]),
        submitter: Key([6; 32]),
        signature: Signature([7; 64]),
        name: "Ada's \"sweep\"".to_owned(),
        units_total: 2,
        file_axis: None,
        begun_ahead: 0,
        requirement: Requirement { kind: Kind::Command, memory_bytes_max: 1, profile: 1 },
        policy: Policy { quorum: 2, ..Policy::default() },
        order: Order::default(),
        shape: Shape::default(),
        parts: 0,
        state: JobState::Finished,
        counts: Counts::default(),
        tally: Tally::default(),
        stored_bytes: 0,
        submitted_at: Timestamp(1_700_000_000_000),
        ended_at: Some(Timestamp(1_700_000_000_009)),
        deleted_at: None,
        held_at: None, // not on hold
        suits_browsers: false,
        expiry: Expiry::default(),
        reusing: None,
        reused: 0,
        optional_outputs: Vec::new(),
        reuse: Default::default(),
    }
}

fn replica(number: u16, text: &str, verdict: Verdict) -> Replica {
    let outputs = vec![Output::inline("stdout", text.as_bytes().to_vec())];
    let answer = replica::answer(&outputs);
    Replica {
        number,
        host: HostId(u64::from(number) + 1),
        volunteer: VolunteerId(u64::from(number) + 11),
        block: None,
        life: 0,
        is_voice: true,
        is_overtaken: false, // the unit still waits for it
        chain: number,
        lineage: Vec::new(), // resumes no other host's checkpoint
        failure: None,
        leased_at: Timestamp(0),
        reported_at: None,
        logs: None,
        usage_at_limit: None,
        resumed_from: None,
        checkpoint: None,
        sealed: None,
        is_paid: true, // has earned credit
        signed: None,
        state: ReplicaState::Success { outputs, answer, usage: Usage::default(), verdict },
    }
}

fn host(id: u64, state: HostState) -> Host {
    let isa = ["aarch64", "x86_64"][usize::from(id.is_multiple_of(2))].to_owned();
    let os = "linux".to_owned();
    let version = "1".to_owned();
    let profiles = BTreeSet::from([1]);
    Host {
        membership: None,
        id: HostId(id),
        key: Key([8; 32]),
        volunteer: VolunteerId(id + 10),
        block: None,
        nickname: format!("höst {id}"),
        capabilities: Capabilities {
            supports_confidential: false,
            native: None,
            slots: 1,
            memory_bytes: 1,
            profiles,
            isa,
            os,
            version,
            applies_raised_limits: true,
        }
        .into(),
        errors: None,
        state,
        standing: TrustRecord::default(),
        reopening: None,
        counters: Counters::default(),
        credit: MicroCredits(0),
        pardoned: None,
        revoked: None,
        leases: Vec::new(),
        enrolled_at: Timestamp(0),
        seen_at: Timestamp(0),
        forgotten_at: None,
        linked: None,
    }
}

/// A receipt for two units: one with two agreeing replicas, and one on which two of three agree.
fn receipt() -> Receipt {
    receipt_of(&job())
}

fn receipt_of(job: &Job) -> Receipt {
    use Verdict::{Invalid, Valid};
    let unit = |index: u32, replicas| WorkUnit {
        replicas,
        state: UnitState::Done { canonical: 0 },
        ..WorkUnit::new(JobId(3).unit(index))
    };
    let mut survey = Survey::new(2); // accumulates the receipt's statistics
    survey.add(&unit(0, vec![replica(0, "", Valid), replica(1, "", Valid)]));
    let replicas = vec![replica(0, "x", Valid), replica(1, "x", Valid), replica(2, "y", Invalid)];
    survey.add(&unit(1, replicas));
    let suspended = HostState::Suspended { suspended_at: Timestamp(1), until: None, unit: None };
    let states = [HostState::Active, HostState::Active, suspended];
    let hosts: Vec<(Host, HostVerdicts)> = survey
        .verdicts()
        .iter()
        .zip(states)
        .map(|((id, votes), state)| (host(id.0, state), *votes))
        .collect();
    Receipt::new(job, &survey, &hosts, "a line".to_owned(), Timestamp(1_700_000_000_010))
}

/// A receipt of layout 1, exactly as an earlier release signed it.
const V1_RECEIPT: &str = include_str!("tests/receipt-1.json");

#[test]
fn layout_1_receipt_still_verifies() {
    let signed = Receipt::open(V1_RECEIPT.trim_end().as_bytes()).unwrap();
    let no_disputes = Some(DisputeFacts::from(&Disputes::default()));
    assert_eq!(signed.signer, coordinator().public_key());
    assert_eq!(signed.body.disputes, None, "layout 1 does not record disputes");
    let upgraded =
        Receipt { document: DOCUMENT.to_owned(), disputes: no_disputes, ..signed.body.clone() };
    // The release that signed it worded its claim and assumptions differently.
    let mut expected = receipt();
    expected.assurance.claim.clone_from(&upgraded.assurance.claim);
    expected.assurance.assumptions.clone_from(&upgraded.assurance.assumptions);
    assert_eq!(upgraded, expected);
}

/// Each layout has its own signature context and its own required fields.
#[test]
fn layouts_are_not_interchangeable() {
    let new = String::from_utf8(receipt().sign(&coordinator()).unwrap()).unwrap();
    let forged = |text: &str, from: &str, to: &str| {
        let text = text.trim_end().replacen(from, to, 1);
        Receipt::open(text.as_bytes()).unwrap_err()
    };
    let is_forged = |error| matches!(error, DocumentError::Signature { .. });
    assert!(is_forged(forged(V1_RECEIPT, V1_DOCUMENT, DOCUMENT)));
    assert!(is_forged(forged(&new, DOCUMENT, V1_DOCUMENT)));
    let without_disputes = Receipt { disputes: None, ..receipt() };
    let bytes = without_disputes.sign(&coordinator()).unwrap();
    assert!(matches!(Receipt::open(&bytes), Err(DocumentError::Shape(_))));
    let unknown = "manyhands receipt 99".to_owned();
    let bytes = Receipt { document: unknown.clone(), ..receipt() }.sign(&coordinator()).unwrap();
    assert_eq!(Receipt::open(&bytes), Err(DocumentError::Layout(unknown)));
}

/// A receipt for a job with a confidence, which had disputes and a broken engine.
fn disputed_receipt() -> Receipt {
    let engine = BrokenEngineFacts {
        engine: "0.1.0".to_owned(),
        isa: "aarch64".to_owned(),
        hosts: vec![1, 3],
    };
    let disputes = DisputeFacts { settled: 3, found_wrong: 2, broken_engines: vec![engine] };
    let confidence =
        ConfidenceFacts { error_ppb: 1_000_000, hostile_ppm: 200_000, colluding_ppm: 200_000 };
    let mut receipt = receipt();
    receipt.policy.confidence = Some(confidence);
    receipt.assurance.quorum = 1;
    receipt.assurance.audits = Some(AuditFacts { believed: 2, audited: 2, error_ppb: 0 });
    Receipt { disputes: Some(disputes), ..receipt }
}

#[test]
fn receipt_with_a_broken_engine_round_trips() {
    let receipt = disputed_receipt();
    let signed = Receipt::open(&receipt.sign(&coordinator()).unwrap()).unwrap();
    assert_eq!(signed.body, receipt);
    let facts = signed.body.disputes.unwrap();
    assert_eq!(DisputeFacts::from(&Disputes::from(&facts)), facts);
}

#[test]
fn receipt_round_trips_with_the_expected_counts() {
    let receipt = receipt();
    let signed = Receipt::open(&receipt.sign(&coordinator()).unwrap()).unwrap();
    assert_eq!(signed, Signed { signer: coordinator().public_key(), body: receipt.clone() });
    assert_eq!((receipt.replicas.leased, receipt.replicas.invalid), (5, 1));
    let share = |copies, units| Share { copies, units };
    assert_eq!(receipt.copies, [share(2, 1), share(3, 1)]);
    assert_eq!(receipt.agreeing, [share(2, 2)]);
    // Unit 0's empty standard output does not count as a file.
    let outputs = receipt.outputs.unwrap();
    assert_eq!((outputs.files, outputs.size_bytes), (1, 1));
    assert_eq!(receipt.isas, ["aarch64", "x86_64"]);
    assert_eq!((receipt.volunteers, receipt.hosts[2].state()), (2, "suspended"));
}

/// Signs an inconsistent receipt, and returns the error from verifying it.
fn inconsistency(receipt: &Receipt) -> String {
    match Receipt::open(&receipt.sign(&coordinator()).unwrap()) {
        Err(DocumentError::Inconsistent(error)) => error.to_string(),
        other => panic!("{other:?}"),
    }
}

#[test]
fn signed_receipt_with_impossible_disputes_is_rejected() {
    let error_after = |change: &dyn Fn(&mut DisputeFacts)| {
        let mut receipt = disputed_receipt();
        change(receipt.disputes.as_mut().unwrap());
        inconsistency(&receipt)
    };
    assert!(error_after(&|d| d.settled = 1).contains("than were settled"));
    assert!(error_after(&|d| d.found_wrong = 0).contains("than were found wrong"));
    assert!(
        error_after(&|d| d.broken_engines[0].hosts = vec![3, 1]).contains("two or more hosts,")
    );
    assert!(error_after(&|d| d.broken_engines[0].hosts = vec![3]).contains("two or more hosts,"));
    let quorum = Receipt { disputes: disputed_receipt().disputes, ..receipt() };
    assert!(inconsistency(&quorum).contains("only jobs with a `confidence`"));
}

#[test]
fn signed_but_inconsistent_receipt_is_rejected() {
    let error_after = |change: &dyn Fn(&mut Receipt)| {
        let mut receipt = receipt();
        change(&mut receipt);
        inconsistency(&receipt)
    };
    assert!(error_after(&|r| r.units.done = 3).contains("do not add up"));
    assert!(error_after(&|r| r.copies[0].units = 2).contains("started units"));
    assert!(error_after(&|r| r.copies[0].copies = 1).contains("handed out differ"));
    assert!(error_after(&|r| r.agreeing[0].copies = 1).contains("too few agreeing"));
    assert!(error_after(&|r| r.agreeing.clear()).contains("units with outputs"));
    assert!(error_after(&|r| r.policy.quorum = 3).contains("claims a quorum"));
    assert!(error_after(&|r| r.job.state = "open".to_owned()).contains("an end time"));
    assert!(error_after(&|r| r.outputs = None).contains("output checksum"));
    assert!(error_after(&|r| r.hosts.swap(0, 1)).contains("`hosts` is unsorted"));
    assert!(error_after(&|r| r.hosts[0].valid = 9).contains("more results"));
    assert!(error_after(&|r| r.hosts[0].valid = 1).contains("fewer results"));
    assert!(error_after(&|r| r.hosts[2].set_state("fine".to_owned())).contains("neither active"));
    assert!(error_after(&|r| r.hosts_total = 2).contains("`hosts_total`"));
    assert!(error_after(&|r| r.volunteers = 3).contains("volunteers"));
    assert!(error_after(&|r| r.isas.truncate(1)).contains("CPU types"));
}

proptest! {
    #[test]
    fn any_changed_byte_is_detected(
        index in any::<prop::sample::Index>(), flip in 1..=255_u8,
    ) {
        let mut bytes = receipt().sign(&coordinator()).unwrap();
        let index = index.index(bytes.len());
        bytes[index] ^= flip;
        let signer = coordinator().public_key();
        prop_assert!(Receipt::open(&bytes).map_or(true, |signed| signed.signer != signer));
    }
}

#[test]
fn reused_results_are_listed_and_checked() {
    let source = ReuseFacts { job: 1, manifest: "ab".repeat(32), units: 1, valid: 2 };
    let open = |receipt: Receipt| Receipt::open(&receipt.sign(&coordinator()).unwrap());
    let valid_receipt = open(receipt().with_reused(vec![source.clone()])).unwrap().body;
    assert_eq!(valid_receipt.summary, "a line; 1 unit reused from job 1");
    assert_eq!(receipt().with_reused(Vec::new()), receipt());
    assert!(open(Receipt { document: DOCUMENT.to_owned(), ..valid_receipt.clone() }).is_err());
    assert!(open(Receipt { reused: Vec::new(), ..valid_receipt }).is_err());
    for reused in [
        vec![ReuseFacts { job: 3, ..source.clone() }],
        vec![ReuseFacts { manifest: "ab".to_owned(), ..source.clone() }],
        vec![ReuseFacts { valid: 1, ..source.clone() }],
        vec![ReuseFacts { valid: 5, ..source.clone() }],
        vec![ReuseFacts { units: 3, valid: 6, ..source.clone() }],
        vec![source.clone(), source],
    ] {
        assert!(open(receipt().with_reused(reused.clone())).is_err(), "{reused:?}");
    }
}

#[test]
fn receipt_claims_only_the_quorum_that_holds() {
    let mut job = job();
    job.policy.quorum = 3;
    let signed = receipt_of(&job).sign(&coordinator()).unwrap();
    let assurance = Receipt::open(&signed).unwrap().body.assurance;
    assert!(assurance.quorum == 2 && assurance.claim.starts_with("2 different"), "{assurance:?}");
    assert!(assurance.assumptions.iter().any(|it| it == LOWERED_QUORUM));
}

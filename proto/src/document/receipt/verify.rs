//! Verifies a receipt's signature and internal consistency. The consistency checks catch a
//! coordinator that signs impossible numbers. `copies` and `agreeing` are histograms of replicas
//! per unit.

use std::collections::BTreeSet;

use manyhands_core::base::digest::Digest;
use serde_json::Value;

use super::{
    ACTIVE, DEPENDENT_DOCUMENT, DEPENDENT_SIGNATURE, DOCUMENT, DisputeFacts, HostFacts,
    LOWERED_QUORUM, PIPELINE_DOCUMENT, PIPELINE_SIGNATURE, RECEIPT_SIGNATURE, REUSE_DOCUMENT,
    REUSE_SIGNATURE, Receipt, SUSPENDED, Share, V1_DOCUMENT, V1_SIGNATURE,
};
use crate::document::{
    DOCUMENT_BYTES_MAX, DocumentError, Inconsistent, Signed, canonical, content_error, verify,
};

/// The common prefix of all layout names.
const LAYOUT_PREFIX: &str = "manyhands receipt ";

/// Maximum length of an unknown layout name in an error message.
const LAYOUT_CHARS_MAX: usize = 40;

impl Receipt {
    /// Parses a receipt of any known layout, and verifies its signature and consistency.
    ///
    /// # Errors
    /// If the receipt is malformed, wrongly signed or inconsistent.
    pub fn open(bytes: &[u8]) -> Result<Signed<Self>, DocumentError> {
        let document = canonical::read(bytes, DOCUMENT_BYTES_MAX)?;
        let (layout, context) = match document.get("document").and_then(Value::as_str) {
            Some(V1_DOCUMENT) => (V1_DOCUMENT, V1_SIGNATURE),
            Some(REUSE_DOCUMENT) => (REUSE_DOCUMENT, REUSE_SIGNATURE),
            Some(DEPENDENT_DOCUMENT) => (DEPENDENT_DOCUMENT, DEPENDENT_SIGNATURE),
            Some(PIPELINE_DOCUMENT) => (PIPELINE_DOCUMENT, PIPELINE_SIGNATURE),
            Some(other) if other != DOCUMENT && other.starts_with(LAYOUT_PREFIX) => {
                return Err(DocumentError::Layout(other.chars().take(LAYOUT_CHARS_MAX).collect()));
            }
            Some(_) | None => (DOCUMENT, RECEIPT_SIGNATURE),
        };
        let signed: Signed<Self> = verify(context, document)?;
        let is_v1 = layout == V1_DOCUMENT;
        let is_pipeline = layout == PIPELINE_DOCUMENT;
        if signed.body.document != layout
            || signed.body.disputes.is_some() == is_v1
            || is_pipeline != (signed.body.layout() == PIPELINE_DOCUMENT)
        {
            return Err(content_error("the receipt's fields do not fit its format version"));
        }
        if !is_pipeline && signed.body.reused.is_empty() == (layout == REUSE_DOCUMENT) {
            return Err(content_error(
                "the receipt's list of reused jobs is missing or unexpected",
            ));
        }
        if !is_pipeline && signed.body.inputs.is_some() != (layout == DEPENDENT_DOCUMENT) {
            return Err(content_error("the receipt's list of inputs is missing or unexpected"));
        }
        check(&signed.body)?;
        Ok(signed)
    }
}

/// Checks every count that can be derived from others.
fn check(receipt: &Receipt) -> Result<(), Inconsistent> {
    check_units(receipt)?;
    check_replicas(receipt)?;
    check_assurance(receipt)?;
    check_disputes(receipt)?;
    check_reused(receipt)?;
    ensure(receipt.gaps.len() as u64 <= receipt.gaps_total, "`gaps` exceeds `gaps_total`")?;
    check_hosts(receipt)
}

fn check_units(receipt: &Receipt) -> Result<(), Inconsistent> {
    let units = &receipt.units;
    let started = [units.open, units.validated, units.done, units.failed, units.cancelled];
    let started = sum(started);
    let total = sum([started, units.never_begun, units.skipped]);
    ensure(total == units.total, "the unit counts do not add up to `units.total`")?;
    ensure(count_units(&receipt.copies) == started, "its counts of started units differ")?;
    let has_outputs = sum([units.validated, units.done]);
    let agreeing = count_units(&receipt.agreeing);
    ensure(agreeing == has_outputs, "its two counts of units with outputs differ")?;
    let has_ended = match receipt.job.state.as_str() {
        "finished" => {
            let open = sum([units.open, units.validated, units.never_begun, units.cancelled]);
            ensure(open == 0, "the job is finished but has unfinished units")?;
            true
        }
        "cancelled" => {
            ensure(units.open == 0, "the job is cancelled but has open units")?;
            true
        }
        "open" | "auditing" | "cancelling" => false,
        _ => return Err(Inconsistent("`job.state` has an unknown value".to_owned())),
    };
    let has_end_time = receipt.job.ended_at_ms.is_some();
    let has_digest = receipt.outputs.is_some();
    ensure(has_end_time == has_ended, "a job must have an end time if and only if it has ended")?;
    ensure(has_digest == has_ended, "a job needs an output checksum if and only if it has ended")
}

fn check_replicas(receipt: &Receipt) -> Result<(), Inconsistent> {
    let replicas = &receipt.replicas;
    let leased = count_replicas(&receipt.copies);
    ensure(leased == replicas.leased, "its two counts of replicas handed out differ")?;
    let agreeing = count_replicas(&receipt.agreeing);
    ensure(agreeing <= replicas.valid, "it counts more agreeing results than valid ones")?;
    let judged = sum([replicas.valid, replicas.invalid]);
    ensure(judged <= replicas.leased, "it counts more checked replicas than were handed out")
}

/// Checks that the guarantee matches the policy, and that every unit with outputs has its quorum.
fn check_assurance(receipt: &Receipt) -> Result<(), Inconsistent> {
    let is_audited = receipt.policy.confidence.is_some();
    let quorum = if is_audited { 1 } else { receipt.policy.quorum };
    let has_audits = receipt.assurance.audits.is_some();
    ensure(has_audits == is_audited, "audits must be listed if and only if `confidence` is set")?;
    if let Some(audits) = receipt.assurance.audits {
        let is_subset =
            audits.audited <= audits.accepted() && audits.accepted() <= receipt.units.total;
        ensure(is_subset, "its audit counts are impossible for the job's number of units")?;
    }
    let least = receipt.agreeing.iter().map(|bucket| bucket.copies).min();
    let claimed = receipt.assurance.quorum;
    let is_lowered = claimed < quorum
        && least == Some(claimed.into())
        && receipt.assurance.assumptions.iter().any(|it| it == LOWERED_QUORUM);
    ensure(claimed == quorum || is_lowered, "it claims a quorum other than the job's")?;
    let has_quorum = |bucket: &Share| bucket.copies >= claimed.into();
    ensure(receipt.agreeing.iter().all(has_quorum), "a unit has too few agreeing results")
}

/// A dispute has two parties, and only jobs with a confidence have disputes.
fn check_disputes(receipt: &Receipt) -> Result<(), Inconsistent> {
    let Some(disputes) = &receipt.disputes else { return Ok(()) };
    let DisputeFacts { settled, found_wrong, broken_engines } = disputes;
    ensure(found_wrong <= settled, "more disputes found a wrong result than were settled")?;
    let is_allowed = *settled == 0 || receipt.policy.confidence.is_some();
    ensure(is_allowed, "it lists disputes, which only jobs with a `confidence` can have")?;
    let is_valid_list = |hosts: &[u64]| hosts.len() > 1 && hosts.is_sorted_by(|a, b| a < b);
    let are_lists_valid = broken_engines.iter().all(|engine| is_valid_list(&engine.hosts));
    ensure(are_lists_valid, "a faulty engine must list two or more hosts, sorted by ID")?;
    let listed = sum(broken_engines.iter().map(|engine| engine.hosts.len() as u64));
    let is_plausible = listed <= found_wrong.saturating_mul(2);
    ensure(is_plausible, "`disputes` lists more hosts than were found wrong")
}

/// Reused results come from other jobs, are among the done units, and meet this job's quorum.
fn check_reused(receipt: &Receipt) -> Result<(), Inconsistent> {
    let reused = &receipt.reused;
    ensure(reused.is_sorted_by(|a, b| a.job < b.job), "reused jobs are unsorted or repeated")?;
    for source in reused {
        let is_valid = source.job != receipt.job.id && source.manifest.parse::<Digest>().is_ok();
        ensure(is_valid, "a job it reuses results from is itself or has an invalid checksum")?;
        let needed = source.units.saturating_mul(receipt.assurance.quorum.into());
        ensure((1..=source.valid).contains(&needed), "reused units have too few agreeing results")?;
    }
    let units = sum(reused.iter().map(|source| source.units));
    ensure(units <= receipt.units.done, "it counts more reused units than finished units")?;
    let valid = sum(reused.iter().map(|source| source.valid));
    ensure(valid <= receipt.replicas.valid, "it counts more reused results than valid ones")
}

fn check_hosts(receipt: &Receipt) -> Result<(), Inconsistent> {
    let hosts = &receipt.hosts;
    ensure(hosts.is_sorted_by(|a, b| a.id < b.id), "`hosts` is unsorted or has duplicates")?;
    let listed = hosts.len() as u64;
    ensure(listed <= receipt.hosts_total, "`hosts` has more entries than `hosts_total`")?;
    let is_known = |host: &HostFacts| [ACTIVE, SUSPENDED].contains(&host.state());
    ensure(hosts.iter().all(is_known), "a host is listed as neither active nor suspended")?;
    let total = |field: fn(&HostFacts) -> u64| sum(hosts.iter().map(field));
    let valid = total(|host| host.valid);
    let invalid = total(|host| host.invalid);
    let all_valid = receipt.replicas.valid;
    let all_invalid = receipt.replicas.invalid;
    let is_within = valid <= all_valid && invalid <= all_invalid;
    ensure(is_within, "it counts more results for the hosts than for the whole job")?;
    let is_exact = (valid, invalid) == (all_valid, all_invalid);
    let are_all_listed = listed == receipt.hosts_total;
    ensure(is_exact || !are_all_listed, "it counts fewer results for the hosts than for the job")?;

    let confirming = || hosts.iter().filter(|host| host.state() == ACTIVE && host.valid > 0);
    let volunteers: BTreeSet<u64> = confirming().map(|host| host.volunteer).collect();
    ensure(volunteers.len() as u64 == receipt.volunteers, "it miscounts the hosts' volunteers")?;
    let isas: BTreeSet<&String> = confirming().map(|host| &host.isa).collect();
    ensure(isas.into_iter().eq(&receipt.isas), "its CPU types are not those of its hosts")
}

fn count_units(histogram: &[Share]) -> u64 {
    sum(histogram.iter().map(|bucket| bucket.units))
}

fn count_replicas(histogram: &[Share]) -> u64 {
    sum(histogram.iter().map(|bucket| bucket.units.saturating_mul(bucket.copies)))
}

fn sum(numbers: impl IntoIterator<Item = u64>) -> u64 {
    numbers.into_iter().fold(0, u64::saturating_add)
}

fn ensure(condition: bool, message: &str) -> Result<(), Inconsistent> {
    if condition { Ok(()) } else { Err(Inconsistent(message.to_owned())) }
}

//! Tests that invalid messages are rejected with an error that names the field and the limit.

use bytes::Bytes;
use manyhands_core::api::command::{Renewal, ReplicaReport};
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::JobId;
use manyhands_core::base::limits::{BATCH_MAX, INLINE_BYTES_MAX, PRIVATE_INPUTS_MAX};
use manyhands_core::job::manifest::dependency::Selection;
use manyhands_core::job::manifest::{AppVersion, Axis, Draft};
use manyhands_core::job::private::InputKey;
use manyhands_core::job::requirement::Capabilities;
use manyhands_core::trust::Confidence;
use manyhands_core::unit::replica::{CheckpointRef, Output};
use proptest::prelude::*;
use prost::Message as _;

use super::samples;
use crate::convert::{
    Fault, MANIFEST_BYTES_MAX, WireError, claim, claim_message, decode_manifest, encode_manifest,
    input_keys, outlook, renewals, reports, role,
};
use crate::internal::WireAvailability;
use crate::v1::{self, axis, report};

fn error_of<T: std::fmt::Debug>(result: Result<T, WireError>) -> String {
    result.unwrap_err().to_string()
}

fn replica() -> Option<v1::ReplicaId> {
    Some(v1::ReplicaId { job: 1, unit: 2, number: 3 })
}

fn inline(name: &str, bytes: &[u8]) -> v1::Artefact {
    v1::Artefact {
        name: name.into(),
        digest: Bytes::copy_from_slice(Digest::of(bytes).as_bytes()),
        size_bytes: bytes.len() as u64,
        inline: Some(Bytes::copy_from_slice(bytes)),
        salt: Bytes::new(),
    }
}

fn success(outputs: Vec<v1::Artefact>) -> v1::Report {
    let outcome = report::Outcome::Success(v1::Success { outputs });
    v1::Report { replica: replica(), outcome: Some(outcome), ..Default::default() }
}

#[test]
fn missing_fields_are_named() {
    let missing = |field| format!("{field}: required field is missing");
    assert_eq!(error_of(ReplicaReport::try_from(v1::Report::default())), missing("outcome"));
    let report = v1::Report { replica: None, ..success(vec![]) };
    assert_eq!(error_of(ReplicaReport::try_from(report)), missing("replica"));
    assert_eq!(error_of(Draft::try_from(v1::Manifest::default())), missing("app"));
    assert_eq!(error_of(AppVersion::try_from(v1::AppVersion::default())), missing("kind"));
    assert_eq!(error_of(Axis::try_from(v1::Axis::default())), missing("values"));
    assert_eq!(error_of(role(&v1::InviteRequest::default())), missing("role"));
    assert_eq!(error_of(Capabilities::try_from(v1::Capabilities::default())), missing("slots"));
}

#[test]
fn availability_above_100_percent_is_rejected() {
    let wire = WireAvailability { available_ppm: 1_000_001, stretch_ms: None };
    let expected = "outlook.available_ppm: must be at most 1000000, got 1000001";
    assert_eq!(error_of(outlook(Some(wire))), expected);
}

#[test]
fn error_has_the_path_of_a_nested_field() {
    let short = v1::Artefact { digest: Bytes::from_static(b"abc"), ..inline("a", b"a") };
    let items = vec![success(vec![]), success(vec![short])];
    let batch = v1::Reports { batch: 1, reports: items, signature: Bytes::new() };
    let expected = "reports[1].success.outputs[0].digest: expected 32 bytes, got 3";
    assert_eq!(error_of(reports(batch)), expected);
}

#[test]
fn dependency_lists_of_different_lengths_are_rejected() {
    let listed = v1::dependency::Listed { units: vec![0, 1], ..Default::default() };
    let result = Selection::try_from(v1::dependency::stage::Selection::Listed(listed));
    assert_eq!(error_of(result), "predecessors: expected one item per unit (2), got 0");
}

#[test]
fn unknown_enum_value_is_rejected() {
    let app = v1::AppVersion { kind: 9, ..v1::AppVersion::default() };
    let expected = "kind: this version of Manyhands does not know the value 9";
    assert_eq!(error_of(AppVersion::try_from(app)), expected);
}

#[test]
fn long_lists_are_rejected_before_conversion() {
    let too_many = vec![v1::Renewal::default(); BATCH_MAX + 1];
    let expected = "renewals: too many items: 1001 (maximum 1000)";
    assert_eq!(error_of(renewals(v1::Renew { renewals: too_many })), expected);
    let values = vec![String::new(); 100_001];
    let list = axis::Values::List(axis::List { values });
    let error = Axis::try_from(v1::Axis { name: "p".into(), values: Some(list) }).unwrap_err();
    assert_eq!(error.fault, Fault::TooMany { max: 100_000, actual: 100_001 });
    let profiles = vec![1; 17];
    let wire = v1::Capabilities { slots: 1, profiles, ..v1::Capabilities::default() };
    assert_eq!(error_of(Capabilities::try_from(wire)), "profiles: too many items: 17 (maximum 16)");
}

#[test]
fn numbers_out_of_range_are_rejected() {
    let id = v1::ReplicaId { job: 1, unit: 2, number: 65_536 };
    let renewal = v1::Renewal { replica: Some(id), ..v1::Renewal::default() };
    let expected = "replica.number: must be at most 65535, got 65536";
    assert_eq!(error_of(Renewal::try_from(renewal)), expected);
    let renewal = v1::Renewal { replica: replica(), progress_ppm: 1_000_001, checkpoint: None };
    let expected = "progress_ppm: must be at most 1000000, got 1000001";
    assert_eq!(error_of(Renewal::try_from(renewal)), expected);
}

#[test]
fn confidence_out_of_range_is_rejected() {
    let error_of = |error_ppb, hostile_ppm, colluding_ppm| {
        let confidence = v1::Confidence { error_ppb, hostile_ppm, colluding_ppm };
        error_of(Confidence::try_from(confidence))
    };
    assert_eq!(error_of(0, 1, 0), "error_ppb: must be between 1 and 100000000, got 0");
    let expected = "error_ppb: must be between 1 and 100000000, got 4294967295";
    assert_eq!(error_of(u32::MAX, 1, 0), expected);
    assert_eq!(error_of(1, 0, 0), "hostile_ppm: must be between 1 and 450000, got 0");
    let expected = "colluding_ppm: must be between 0 and 350000, got 350001";
    assert_eq!(error_of(1, 450_000, 350_001), expected);
    assert_eq!(error_of(1, 9, 10), "colluding_ppm: must be between 0 and 9, got 10");
}

#[test]
fn output_with_wrong_digest_unsafe_path_or_excess_size_is_rejected() {
    let mismatched = v1::Artefact { inline: Some(Bytes::from_static(b"b")), ..inline("a", b"a") };
    assert!(error_of(Output::try_from(mismatched)).contains("checksum or size is wrong"));
    let escape = inline("../etc/passwd", b"a");
    assert!(error_of(Output::try_from(escape)).contains("plain relative path"));
    let large = inline("a", &vec![0; INLINE_BYTES_MAX + 1]);
    assert_eq!(error_of(Output::try_from(large)), "inline: too long: 16385 bytes (maximum 16384)");
}

#[test]
fn error_does_not_echo_long_input() {
    let long = "x".repeat(1 << 20);
    let error = v1::AppError { error: inline("", b"").digest, message: long };
    let outcome = Some(report::Outcome::AppError(error));
    let report = v1::Report { replica: replica(), outcome, ..Default::default() };
    assert!(error_of(ReplicaReport::try_from(report)).len() < 200);
}

#[test]
fn oversized_manifest_is_rejected_before_decoding() {
    let bytes = vec![0; MANIFEST_BYTES_MAX + 1];
    let error = decode_manifest(&bytes).unwrap_err();
    assert_eq!(error.fault, Fault::TooLong { max: MANIFEST_BYTES_MAX, actual: bytes.len() });
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn decoding_arbitrary_bytes_accepts_only_canonical_manifests(bytes: Vec<u8>) {
        if let Ok(manifest) = decode_manifest(&bytes) {
            prop_assert_eq!(encode_manifest(&manifest).unwrap().0, bytes);
        }
    }

    #[test]
    fn manifest_has_only_one_encoding(manifest in samples::manifest(), index: prop::sample::Index) {
        let (bytes, _) = encode_manifest(&manifest).unwrap();
        // Append an unknown field. Protobuf decoders skip it, so it needs an explicit check.
        let unknown = [bytes.as_ref(), &[0xf8, 0x07, 0x01]].concat();
        prop_assert_eq!(decode_manifest(&unknown).unwrap_err().fault, Fault::NotCanonical);
        // Changing a byte gives a different manifest or an error.
        let mut changed = bytes.to_vec();
        let index = index.index(changed.len());
        changed[index] ^= 1;
        if let Ok(other) = decode_manifest(&changed) {
            prop_assert_ne!(other, manifest);
        }
    }

    #[test]
    fn decoding_arbitrary_reports_does_not_panic(bytes: Vec<u8>) {
        if let Ok(wire) = v1::Reports::decode(bytes.as_slice()) {
            drop(reports(wire));
        }
        if let Ok(wire) = v1::Checkpoint::decode(bytes.as_slice()) {
            drop(CheckpointRef::try_from(wire));
        }
    }
}

#[test]
fn input_keys_are_checked_for_length_and_count() {
    let lease = |keys: Vec<Bytes>| v1::Lease { input_keys: keys, ..Default::default() };
    let key = Bytes::from_static(&[1; 32]);
    assert_eq!(input_keys(&lease(vec![key.clone()])).unwrap(), [InputKey([1; 32])]);
    assert!(input_keys(&lease(vec![key.slice(1..)])).is_err());
    assert!(input_keys(&lease(vec![key; PRIVATE_INPUTS_MAX + 2])).is_err());
}

#[test]
fn output_with_a_salt_is_rejected() {
    let private = v1::Artefact { salt: Bytes::from_static(&[1; 16]), ..inline("a", b"a") };
    let error = Output::try_from(private).unwrap_err().to_string();
    assert!(error.starts_with("salt"), "{error}");
}

#[test]
fn claim_with_too_many_units_or_missing_commitment_is_rejected() {
    let unit = v1::ChosenUnit { unit: 7, sealed: Bytes::from_static(&[1; 32]) };
    let decode = |units: Vec<v1::ChosenUnit>| claim(&v1::Claim { job: 3, units });
    let units = vec![(7, Digest([1; 32]))];
    assert_eq!(decode(vec![unit.clone()]), Ok((JobId(3), units.clone())));
    assert_eq!(claim(&claim_message(JobId(3), &units)), Ok((JobId(3), units)));
    let unsealed = v1::ChosenUnit { sealed: Bytes::new(), ..unit.clone() };
    let error = error_of(decode(vec![unit.clone(), unsealed]));
    assert_eq!(error, "claim.units[1].sealed: expected 32 bytes, got 0");
    let error = error_of(decode(vec![unit; BATCH_MAX + 1]));
    assert!(error.starts_with("claim.units: too many items"), "{error}");
}

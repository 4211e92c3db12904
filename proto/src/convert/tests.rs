//! Tests that arbitrary domain values round-trip through their wire encoding.

mod invalid;
mod samples;

use manyhands_core::api::command::{Renewal, ReplicaReport};
use manyhands_core::api::reply::LeaseGrant;
use manyhands_core::base::id::{HostId, JobId, ReplicaId};
use manyhands_core::base::time::Span;
use manyhands_core::host::availability::{ALWAYS_PPM, AvailabilityForecast};
use manyhands_core::job::Counts;
use manyhands_core::job::manifest::Draft;
use manyhands_core::job::requirement::Capabilities;
use manyhands_core::query::Subject;
use proptest::prelude::*;

use super::*;
use crate::internal::WireAvailability;
use crate::v1;

fn round_trip<W, D>(value: &D) -> D
where
    W: prost::Message + Default + From<D>,
    D: Clone + TryFrom<W>,
    D::Error: std::fmt::Debug,
{
    let bytes = W::from(value.clone()).encode_to_vec();
    D::try_from(W::decode(bytes.as_slice()).unwrap()).unwrap()
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn replica_ids_round_trip(job: u64, unit: u32, number: u16) {
        let id = JobId(job).unit(unit).replica(number);
        prop_assert_eq!(round_trip::<v1::ReplicaId, ReplicaId>(&id), id);
    }

    #[test]
    fn drafts_round_trip(draft in samples::draft()) {
        prop_assert_eq!(&round_trip::<v1::Manifest, Draft>(&draft), &draft);
    }

    #[test]
    fn manifest_encoding_and_digest_are_stable(manifest in samples::manifest()) {
        let (bytes, digest) = encode_manifest(&manifest).unwrap();
        let decoded = decode_manifest(&bytes).unwrap();
        prop_assert_eq!(&decoded, &manifest);
        prop_assert_eq!(encode_manifest(&decoded).unwrap(), (bytes, digest));
    }

    #[test]
    fn capabilities_round_trip(sample in samples::capabilities()) {
        prop_assert_eq!(&round_trip::<v1::Capabilities, Capabilities>(&sample), &sample);
    }

    #[test]
    fn forecasts_round_trip(available_ppm in 0..=ALWAYS_PPM, stretch in any::<Option<u64>>()) {
        let forecast = AvailabilityForecast { available_ppm, stretch: stretch.map(Span) };
        prop_assert_eq!(round_trip::<WireAvailability, AvailabilityForecast>(&forecast), forecast);
    }

    #[test]
    fn leases_round_trip(lease in samples::lease()) {
        prop_assert_eq!(round_trip::<v1::Lease, LeaseGrant>(&lease), lease);
    }

    #[test]
    fn renewals_round_trip(renewal in samples::renewal()) {
        prop_assert_eq!(round_trip::<v1::Renewal, Renewal>(&renewal), renewal);
    }

    #[test]
    fn reports_round_trip(report in samples::report()) {
        prop_assert_eq!(&round_trip::<v1::Report, ReplicaReport>(&report), &report);
    }

    #[test]
    fn evidence_round_trips(sample in samples::equivocation()) {
        prop_assert_eq!(contradiction(evidence(Some(sample.clone()))), Ok(Some(sample)));
    }

    #[test]
    fn counts_round_trip(n: [u16; 6]) {
        let [waiting, open, validated, done, failed, cancelled] = n.map(u32::from);
        let counts = Counts { waiting, open, validated, done, failed, cancelled, skipped: 0 };
        prop_assert_eq!(round_trip::<v1::UnitCounts, Counts>(&counts), counts);
    }

    #[test]
    fn canonical_outputs_round_trip(outputs in samples::outputs(), job: u64, unit: u32) {
        let wire = canonical(JobId(job).unit(unit), outputs.clone());
        prop_assert_eq!(wire.unit, unit);
        let Some(v1::unit_outputs::End::Canonical(end)) = wire.end else { panic!("no outputs") };
        prop_assert_eq!(canonical_outputs(end), Ok(outputs));
    }
}

#[test]
fn subjects_round_trip() {
    let job = JobId(3);
    for subject in [Subject::Job(job), Subject::Unit(job.unit(17)), Subject::Host(HostId(5))] {
        assert_eq!(round_trip::<v1::WhyRequest, Subject>(&subject), subject);
    }
}

//! Proptest strategies for domain values.

use std::collections::BTreeMap;

use manyhands_core::api::command::{Outcome, Renewal, ReplicaReport};
use manyhands_core::api::reply::LeaseGrant;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{JobId, ReplicaId};
use manyhands_core::base::key::{Key, Signature};
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::host::lease::Replay;
use manyhands_core::internal::{CORES_MAX, Isa, NativeOffer};
use manyhands_core::job::manifest::{
    AppVersion, Artefact, Axis, Draft, Input, Manifest, Source, Table, Values,
};
use manyhands_core::job::policy::Policy;
use manyhands_core::job::private::Salt;
use manyhands_core::job::raised_limits::RaisedLimits;
use manyhands_core::job::requirement::{Capabilities, Kind};
use manyhands_core::trust::Confidence;
use manyhands_core::trust::statement::{
    Class, Equivocation, Path, Proof, SignedStatement, Statement,
};
use manyhands_core::unit::replica::{CheckpointRef, Output, Usage};
use proptest::collection::{btree_map, btree_set, vec};
use proptest::option;
use proptest::prelude::*;

pub(super) fn digest() -> impl Strategy<Value = Digest> {
    any::<[u8; 32]>().prop_map(Digest)
}

pub(super) fn replica_id() -> impl Strategy<Value = ReplicaId> {
    (1_u64.., any::<u32>(), any::<u16>())
        .prop_map(|(job, unit, number)| JobId(job).unit(unit).replica(number))
}

fn artefact() -> impl Strategy<Value = Artefact> {
    let salt = option::of(any::<[u8; 16]>().prop_map(Salt));
    ("[a-z0-9.]{1,12}", digest(), any::<u64>(), salt)
        .prop_map(|(name, digest, bytes, salt)| Artefact { name, digest, bytes, salt })
}

fn values() -> impl Strategy<Value = Values> {
    prop_oneof![
        vec("[ -~]{0,8}", 1..5).prop_map(Values::List),
        (-9_i64..9, 1_i64..9).prop_map(|(start, step)| Values::Range { start, end: 20, step }),
        vec(artefact(), 1..5).prop_map(Values::Files),
        (btree_set("[A-Z]{1,9}", 2), vec("[^\0]{0,8}", 2..8)).prop_map(|(columns, mut cells)| {
            cells.truncate(cells.len() / 2 * 2);
            let cells = cells.iter().map(|cell| format!("{cell}\0")).collect();
            Values::Table(Table::new(columns.into_iter().collect(), cells).unwrap())
        }),
    ]
}

/// Axes with distinct names. The last is a file axis, for inputs to refer to.
fn axes() -> impl Strategy<Value = Vec<Axis>> {
    // Allow only one table, since two could share a column name.
    let has_two_tables = |axes: &BTreeMap<String, Values>| {
        axes.values().filter(|values| matches!(values, Values::Table(_))).count() > 1
    };
    let axes = btree_map("[a-z]{1,6}", values(), 0..3);
    let axes = axes.prop_filter("two tables", move |axes| !has_two_tables(axes));
    (axes, vec(artefact(), 1..4)).prop_map(|(axes, files)| {
        let axis = |(name, values)| Axis { name, values };
        let last = Axis { name: "FILES".into(), values: Values::Files(files) };
        axes.into_iter().map(axis).chain([last]).collect()
    })
}

fn source() -> impl Strategy<Value = Source> {
    prop_oneof![artefact().prop_map(Source::Fixed), Just(Source::Axis("FILES".into()))]
}

fn confidence() -> impl Strategy<Value = Confidence> {
    let (error, hostile) = (1..=Confidence::ERROR_PPB_MAX, 1..=Confidence::HOSTILE_PPM_MAX);
    (error, hostile, 0..=Confidence::COLLUDING_PPM_MAX).prop_map(
        |(error_ppb, hostile_ppm, colluding)| Confidence {
            error_ppb,
            hostile_ppm,
            colluding_ppm: colluding.min(hostile_ppm),
        },
    )
}

fn policy() -> impl Strategy<Value = Policy> {
    let spans = (10_000_u64..1 << 30, 0_u64..1 << 20);
    (option::of(confidence()), 1_u8..=16, 0_u8..=48, spans, any::<u8>()).prop_map(
        |(confidence, quorum, extra, (lease, extra_ms), priority)| Policy {
            confidence,
            quorum,
            replicas_max: quorum + extra,
            deadline_ms: Span(lease + extra_ms),
            lease_ms: Span(lease),
            cpu_ms_max: Span(1 + extra_ms),
            output_bytes_max: 1 + extra_ms,
            log_bytes_max: extra_ms,
            priority,
        },
    )
}

fn app() -> impl Strategy<Value = AppVersion> {
    let kind = prop_oneof![Just(Kind::Command), Just(Kind::Step)];
    (digest(), 8_u64..1 << 20, kind, 65_536_u64..1 << 32, 3_u32..).prop_map(
        |(module, module_bytes, kind, memory_bytes_max, profile)| AppVersion {
            module,
            module_bytes,
            kind,
            memory_bytes_max,
            profile,
        },
    )
}

pub(super) fn draft() -> impl Strategy<Value = Draft> {
    let strings = ("[a-z]{1,12}", ".{0,40}", vec("[ -z]{0,8}", 0..4));
    let inputs = btree_map("[a-z]{1,6}/[a-z]{1,6}", source(), 0..4);
    let (outputs, env) =
        (btree_set("[a-z*]{1,5}[.]txt", 0..4), btree_map("[A-Z]{1,6}", "[ -z]{0,8}", 0..3));
    let sweep = (axes(), policy());
    (strings, app(), inputs, option::of(source()), outputs, env, sweep).prop_map(
        |((name, description, args), app, inputs, stdin, outputs, env, (axes, policy))| Draft {
            name,
            description,
            app,
            args,
            env,
            inputs: inputs.into_iter().map(|(path, source)| Input { path, source }).collect(),
            stdin,
            outputs: outputs.into_iter().collect(),
            axes,
            policy,
            // A secret is required, because some generated files are private.
            secret: Some(Digest([1; 32])),
        },
    )
}

pub(super) fn manifest() -> impl Strategy<Value = Manifest> {
    draft().prop_map(|draft| Manifest::new(draft).unwrap())
}

pub(super) fn capabilities() -> impl Strategy<Value = Capabilities> {
    (1_u16.., any::<u64>(), btree_set(any::<u32>(), 0..5), "[a-z0-9_]{1,8}", "[a-z]{1,8}").prop_map(
        |(slots, memory_bytes, profiles, isa, os)| Capabilities {
            supports_confidential: slots % 2 == 0,
            native: (slots % 3 == 0).then(|| Box::new(native_offer(slots, memory_bytes))),
            slots,
            memory_bytes,
            profiles,
            isa,
            os,
            version: "engine 1.2".into(),
            applies_raised_limits: slots % 2 == 0,
        },
    )
}

fn native_offer(seed: u16, memory_bytes: u64) -> NativeOffer {
    NativeOffer {
        signers: [Key([1; 32]), Key([seed.to_le_bytes()[0]; 32])].into(),
        cores: seed % CORES_MAX + 1,
        memory_bytes,
        isa: if seed.is_multiple_of(2) { Isa::X86_64 } else { Isa::Aarch64 },
        has_pinned_level: seed.is_multiple_of(5),
    }
}

fn checkpoint() -> impl Strategy<Value = CheckpointRef> {
    (digest(), any::<u64>(), any::<u64>(), digest()).prop_map(
        |(digest, step, bytes, state_hash)| CheckpointRef { digest, step, bytes, state_hash },
    )
}

pub(super) fn lease() -> impl Strategy<Value = LeaseGrant> {
    let replay = (any::<u64>(), any::<bool>())
        .prop_map(|(until_step, keep_state)| Replay { until_step, keep_state });
    let raised = any::<[Option<u64>; 2]>()
        .prop_map(|[memory_bytes, cpu]| RaisedLimits { memory_bytes, cpu_ms: cpu.map(Span) });
    let deadlines = any::<[u64; 2]>();
    (replica_id(), deadlines, option::of(checkpoint()), option::of(replay), raised).prop_map(
        |(replica, [deadline, hard], resume_from, replay, raised)| LeaseGrant {
            inputs: (deadline % 2 == 0).then(|| Digest::of(&hard.to_le_bytes())),
            raised,
            expected_cpu: (hard % 2 == 1).then_some(Span(hard)),
            allows_tier: hard % 3 == 1,
            replica,
            deadline_at: Timestamp(deadline),
            hard_deadline_at: Timestamp(hard),
            resume_from,
            replay,
        },
    )
}

pub(super) fn renewal() -> impl Strategy<Value = Renewal> {
    (replica_id(), 0_u32..=1_000_000, option::of(checkpoint())).prop_map(
        |(replica, progress_ppm, checkpoint)| Renewal { replica, progress_ppm, checkpoint },
    )
}

pub(super) fn outputs() -> impl Strategy<Value = Vec<Output>> {
    let inline = vec(any::<u8>(), 0..64).prop_map(|bytes| Output::inline("", bytes));
    let blob = (digest(), any::<u64>()).prop_map(|(digest, bytes)| Output::blob("", digest, bytes));
    btree_map("[a-z]{1,8}", prop_oneof![inline, blob], 0..4).prop_map(|outputs| {
        outputs.into_iter().map(|(name, output)| Output { name, ..output }).collect()
    })
}

fn usage() -> impl Strategy<Value = Usage> {
    any::<[u64; 5]>().prop_map(|[cpu_ms, wall_ms, memory_bytes_peak, work, steps]| Usage {
        cpu_ms,
        wall_ms,
        memory_bytes_peak,
        work,
        steps,
        ..Default::default()
    })
}

fn statement() -> impl Strategy<Value = SignedStatement> {
    let class = (digest(), any::<u64>(), any::<bool>());
    let class = class.prop_map(|(result, work, has_failed)| match has_failed {
        true => Class::Error { error: result, work },
        false => Class::Outputs { answer: result, work },
    });
    let proof = (any::<u16>(), vec(digest(), 0..=10), any::<[u8; 32]>());
    (digest(), digest(), replica_id(), class, proof).prop_map(
        |(key, manifest, replica, class, (at, beside, half))| {
            let at = at & ((1 << beside.len()) - 1);
            let path = Path::from_parts(at, beside).unwrap();
            let signature = Signature([half, half].concat().try_into().unwrap());
            SignedStatement {
                key: Key(key.0),
                statement: Statement { manifest, replica, class },
                proof: Proof { signature, path },
            }
        },
    )
}

pub(super) fn equivocation() -> impl Strategy<Value = Equivocation> {
    (statement(), statement()).prop_map(|(first, second)| Equivocation { first, second })
}

pub(super) fn report() -> impl Strategy<Value = ReplicaReport> {
    let outcome = prop_oneof![
        (outputs(), usage()).prop_map(|(outputs, usage)| Outcome::Success { outputs, usage }),
        (digest(), ".{0,40}", usage()).prop_map(|(error, message, usage)| Outcome::AppError {
            error,
            message,
            usage
        }),
        ".{0,40}".prop_map(|message| Outcome::HostError { message }),
        Just(Outcome::Aborted),
        Just(Outcome::Returned),
        (digest(), option::of(checkpoint()))
            .prop_map(|(state_hash, state)| Outcome::Replayed { state_hash, state }),
    ];
    (replica_id(), outcome).prop_map(|(replica, outcome)| ReplicaReport::unsigned(replica, outcome))
}

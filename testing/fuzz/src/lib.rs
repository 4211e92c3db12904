//! The fuzz targets. Each parser must accept or reject any input in bounded memory without
//! panicking, and every accepted value must survive a round trip through its encoding.
#![cfg(fuzzing)]

// This parser belongs to the executable, which cannot be a dependency.
#[path = "../../../client/cli/command/import/template.rs"]
mod boinc_template;

use std::collections::BTreeSet;
use std::fmt::Debug;
use std::str::FromStr;

use manyhands_core::api::command::{Renewal, ReplicaReport};
use manyhands_core::api::reply::LeaseGrant;
use manyhands_core::base::id::{HostId, JobId, ReplicaId, UnitId};
use manyhands_core::base::{quantity, text as saved};
use manyhands_core::internal::{SetQuota, inspect, parse_sensor_text};
use manyhands_core::job::Counts;
use manyhands_core::job::manifest::{AppVersion, Draft};
use manyhands_core::job::requirement::Capabilities;
use manyhands_core::job::stage;
use manyhands_core::query::Subject;
use manyhands_core::unit::replica::CheckpointRef;
use manyhands_core::worker::governor::rule::Rule;
use manyhands_proto::document::receipt::Receipt;
use manyhands_proto::document::{canonical, ledger};
use manyhands_proto::identity::endpoint::Address;
use manyhands_proto::identity::{Identity, PublicKey};
use manyhands_proto::invite::{Invite, Token};
use manyhands_proto::{chosen, convert, peer, statement, v1};
use prost::Message;

/// The number of a manifest's units to expand.
const UNITS_MAX: u32 = 4;

/// Lower than the client's limit, because longer documents reach no new code.
const DOCUMENT_BYTES_MAX: usize = 1 << 16;

/// Messages between neighbours of a swarm.
pub fn peer_message(bytes: &[u8]) {
    manyhands_swarm::fuzzing::peer_message(bytes);
}

/// Module preparation, which must be idempotent.
pub fn module(bytes: &[u8]) {
    // The post-link passes of `manyhands cc` must handle any input.
    drop(manyhands_passes::argument_order::resolve(bytes));
    drop(manyhands_passes::adapters::link(bytes));
    drop(manyhands_passes::memory32::lower(bytes));
    if let Ok(Some(lowered)) = manyhands_passes::serial::lower(bytes) {
        drop(manyhands_prepare::prepare(&lowered));
    }
    drop(manyhands_prepare::embedding::Layout::decode(bytes));
    if let Ok(once) = manyhands_prepare::prepare(bytes) {
        drop(manyhands_prepare::embedding::embed(&once, 1 << 30));
        assert!(manyhands_prepare::tune(&once.bytes).is_ok());
        drop(manyhands_passes::optimise::optimise(bytes));
        // A marker in the input comes first, and takes precedence.
        let mut marked = bytes.to_vec();
        manyhands_passes::resumable::mark_for_sparse_polls(&mut marked, &[]);
        let resumable = manyhands_passes::resumable::transform(&marked, 100);
        if let Ok(steps) = resumable.and_then(|it| manyhands_prepare::prepare(&it)) {
            let hot = (0..100).step_by(1 + bytes.len() % 2).collect();
            drop(manyhands_tier::translate(&steps.bytes, &hot, manyhands_tier::Callees::None));
        }
        let again = manyhands_prepare::prepare(&once.bytes).map(|again| again.bytes);
        assert_eq!(again, Ok(once.bytes));
    }
}

/// Records of peers and coordinators.
pub fn discovery(bytes: &[u8]) {
    check_parse(bytes, peer::open);
    check_parse(bytes, peer::open_coordinators);
    check_parse(bytes, |reply: v1::CoordinatorsReply| {
        reply.record.map(peer::open_coordinators).transpose()
    });
    check_parse(bytes, |reply: v1::RegisterReply| {
        reply.record.map(peer::open).transpose()?;
        reply.coordinators.map(peer::open_coordinators).transpose()
    });
    let peer_key = Identity::from_seed(&[1; 32]).public_key();
    check_parse(bytes, |units: v1::ChosenUnits| chosen::open(&units, &peer_key));
}

/// Messages between worker and coordinator.
pub fn work(bytes: &[u8]) {
    check_round_trip::<v1::ReplicaId, ReplicaId>(bytes);
    check_round_trip::<v1::Capabilities, Capabilities>(bytes);
    check_round_trip::<v1::Checkpoint, CheckpointRef>(bytes);
    check_round_trip::<v1::Renewal, Renewal>(bytes);
    check_round_trip::<v1::Report, ReplicaReport>(bytes);
    check_round_trip::<v1::Lease, LeaseGrant>(bytes);
    check_parse(bytes, convert::renewals);
    check_parse(bytes, convert::reports);
    check_parse(bytes, |wire: v1::Claim| convert::claim(&wire));
    let any_key = PublicKey::from_bytes(&[0; 32]);
    if let (Ok(batch), Ok(key)) = (v1::Reports::decode(bytes), any_key) {
        let count = batch.reports.len();
        assert_eq!(statement::open(&key, batch).len(), count);
    }
}

/// Messages from slots, the output of the tier's compiler, and the input keys in leases.
pub fn slot(bytes: &[u8]) {
    drop(manyhands_tier::Object::link(bytes).map(|object| object.into_image(1 << 40)));
    drop(convert::slot_note(bytes));
    check_parse(bytes, |lease: v1::Lease| convert::input_keys(&lease));
}

/// Requests and replies for scientists and operators.
pub fn jobs(bytes: &[u8]) {
    check_round_trip::<v1::WhyRequest, Subject>(bytes);
    check_round_trip::<v1::UnitCounts, Counts>(bytes);
    check_parse(bytes, |request: v1::InviteRequest| convert::role(&request));
    check_parse(bytes, SetQuota::try_from as fn(v1::AllotRequest) -> _);
    check_parse(bytes, convert::canonical_outputs);
    check_parse(bytes, convert::ledger_rows);
}

/// Manifests, alone and as they come in a submission.
pub fn manifest(bytes: &[u8]) {
    check_round_trip::<v1::Manifest, Draft>(bytes);
    check_parse(bytes, AppVersion::try_from as fn(v1::AppVersion) -> _);
    let Ok(manifest) = convert::decode_manifest(bytes) else { return };
    let again = convert::encode_manifest(&manifest).expect("a parsed value can be encoded");
    assert_eq!(&again.0[..], bytes, "a manifest has one encoding");
    for index in 0..UNITS_MAX {
        drop(manifest.unit(index));
    }
    let dependencies = manifest.dependencies();
    for index in 0..UNITS_MAX.min(manifest.units_total()) {
        for input in dependencies.predecessors(index).take(4) {
            assert!(input.unit < dependencies.source_units(input.dependency));
            assert!(dependencies.dependent(input.dependency, input.unit, 0).is_some());
            drop(dependencies.path(input));
        }
    }
    // The coordinator applies a plan to the manifests that it names.
    let Some(plan) = manifest.plan().filter(|_| manifest.units_total() <= 100) else { return };
    let producer = |digest| (digest, stage::Producer { manifest: &manifest, digest });
    let axis = plan.fan_out.as_ref().and_then(|it| stage::example_axis(it, &manifest).ok());
    drop(stage::expand(&manifest, again.1, axis, &plan.sources().map(producer).collect()));
}

/// Receipts, and lines of an exported ledger.
pub fn documents(bytes: &[u8]) {
    drop(Receipt::open(bytes));
    if let Ok(value) = canonical::read(bytes, DOCUMENT_BYTES_MAX) {
        let again = canonical::write(&value).expect("a parsed value can be encoded");
        assert_eq!(again, bytes.strip_suffix(b"\n").unwrap_or(bytes), "one value, one encoding");
    }
    if let Ok(ledger::Line::Row(row)) = ledger::read_line(bytes) {
        let again = ledger::row_line(&row).expect("a parsed value can be encoded");
        assert_eq!(trimmed(&again), trimmed(bytes), "a row has one line");
    }
}

/// Messages between coordinators.
pub fn cluster(bytes: &[u8]) {
    use manyhands_core::api::command::Command;
    use manyhands_proto::cluster::{FromLeader, decode, encode};

    if let Ok(command) = decode::<Command>(bytes) {
        assert_eq!(decode(&encode(&command)), Ok(command));
    }
    if let Ok(message) = decode::<FromLeader>(bytes) {
        assert_eq!(decode(&encode(&message)), Ok(message));
    }
}

/// Proofs that a host contradicted itself.
pub fn evidence(bytes: &[u8]) {
    let Ok(wire) = v1::EvidenceReply::decode(bytes) else { return };
    let Ok(Some(read)) = convert::contradiction(wire) else { return };
    let encoded = convert::evidence(Some(read.clone()));
    assert_eq!(convert::contradiction(encoded), Ok(Some(read)));
}

/// Text that users type, paste or save in files.
pub fn texts(bytes: &[u8]) {
    drop(saved::decode(bytes.to_vec()));
    let list = manyhands_release::List::parse(bytes.to_vec(), None);
    assert!(list.files.keys().all(|name| !name.starts_with('.') && !name.contains(['/', '\\'])));
    assert!(list.versions().all(|version| version.to_string().parse() == Ok(version)));
    for columns in [Vec::new(), vec!["a".to_owned(), "b".to_owned()]] {
        let rows = stage::read_items(bytes, &columns).unwrap_or_default();
        assert!(rows.iter().all(|row| row.len() == columns.len().max(1)));
        assert!(rows.iter().flatten().all(|cell| !cell.contains('\0')));
    }
    let Ok(text) = std::str::from_utf8(bytes) else { return };
    if let Ok(size) = quantity::size(text) {
        assert_eq!(quantity::size(&format!("{size} B")), Ok(size));
    }
    if let Ok(span) = quantity::span(text) {
        assert_eq!(quantity::span(&format!("{} ms", span.0)), Ok(span));
    }
    if let Ok(value) = parse_sensor_text(text) {
        assert_eq!(parse_sensor_text(&format!("{value}e-3")), Ok(value));
    }
    check_text_round_trip::<Invite>(text);
    check_text_round_trip::<Address>(text);
    check_text_round_trip::<PublicKey>(text);
    check_text_round_trip::<JobId>(text);
    check_text_round_trip::<HostId>(text);
    check_text_round_trip::<UnitId>(text);
    check_text_round_trip::<ReplicaId>(text);
    drop(Token::from_str(text));
    drop(inspect::Condition::from_str(text));
    assert!(inspect::last_line(text).is_none_or(|line| text.contains(line)));
    assert!(inspect::numbers("out.csv", text).iter().all(|(_, value)| value.is_finite()));
    assert!(!inspect::printable(text).contains('\x1b'));
    if let Ok(template) = boinc_template::Template::parse(text, "workunit") {
        assert!(template.inputs().iter().all(|it| it.len() == template.file_refs.len()));
        assert!(template.outputs().iter().flatten().all(|name| !name.is_empty()));
        let optional = template.optional_outputs();
        assert!(template.outputs().iter().all(|all| optional.iter().all(|it| all.contains(it))));
        assert!(!template.has_misleading_numbers() || !template.file_infos.is_empty());
    }
    if let Ok(rule) = Rule::parse("fuzzed", text, &BTreeSet::new()) {
        let again = Rule::parse("fuzzed", &rule.to_string(), &BTreeSet::new());
        assert_eq!(again.map(|again| again.to_string()), Ok(rule.to_string()));
    }
}

/// Decodes a message and passes it to `read`. Either step may reject it.
fn check_parse<W: Message + Default, T, E>(bytes: &[u8], read: impl Fn(W) -> Result<T, E>) {
    if let Ok(wire) = W::decode(bytes) {
        drop(read(wire));
    }
}

/// Checks that a domain value decoded from `bytes` is unchanged by encoding and decoding it.
fn check_round_trip<W, D>(bytes: &[u8])
where
    W: Message + Default + From<D>,
    D: TryFrom<W> + Clone + PartialEq + Debug,
    <D as TryFrom<W>>::Error: Debug,
{
    let Ok(wire) = W::decode(bytes) else { return };
    let Ok(read) = D::try_from(wire) else { return };
    let encoded = W::from(read.clone()).encode_to_vec();
    let decoded = W::decode(encoded.as_slice()).expect("an encoded message can be decoded");
    assert_eq!(D::try_from(decoded).expect("an encoded value is valid"), read);
}

/// Checks that a value parsed from `text` is unchanged by formatting and parsing it.
fn check_text_round_trip<T: FromStr + ToString + PartialEq + Debug>(text: &str)
where
    T::Err: Debug,
{
    if let Ok(value) = text.parse::<T>() {
        let again = value.to_string().parse::<T>().expect("a formatted value can be parsed");
        assert_eq!(again, value, "{text:?}");
    }
}

fn trimmed(line: &[u8]) -> &[u8] {
    line.strip_suffix(b"\n").unwrap_or(line)
}

/// Clang's list of jobs, diagnostics and LLVM IR, a source file, and a shared library.
pub fn compiler(bytes: &[u8]) {
    use manyhands_toolchain::{diagnostics, ir, jobs, shared_library};

    for job in jobs::Listing::parse(bytes).into_iter().flat_map(|it| it.jobs) {
        drop(job.split("a.ll".as_ref()));
    }
    drop(manyhands_passes::embedded_files::adapt(&ir::edit(bytes, true)));
    drop(diagnostics::Rewrite::LiteralSuffixes.apply(bytes));
    drop(diagnostics::Rewrite::InlineAssembly.apply(bytes));
    // The input is both the diagnostics and the source that they correct.
    let mut findings = diagnostics::Findings::default();
    String::from_utf8_lossy(bytes).lines().for_each(|line| findings.read(line));
    findings.fixes.iter().for_each(|fix| _ = fix.apply(&mut bytes.to_vec()));
    let frames = [manyhands_prepare::backtrace::Frame { function: 0, offset: 40 }];
    drop(manyhands_prepare::backtrace::describe(&frames, bytes, || Some(bytes.to_vec())));
    drop(shared_library::parse(bytes));
    fortran(&String::from_utf8_lossy(bytes));
}

/// The text is flang's IR, its diagnostics, its preprocessed source, a module and an object file.
fn fortran(text: &str) {
    use manyhands_passes::{common_blocks, fortran};
    use manyhands_toolchain::diagnostics::linker;
    use manyhands_toolchain::gfortran::{Request, corrections, includes, lines, statements};

    let words: Vec<_> = text.split_whitespace().map(Into::into).collect();
    let options = Request::parse(&words).unwrap_or_default().lowering;
    let mut blocks = common_blocks::Blocks::default();
    blocks.scan(manyhands_toolchain::ir::edit_fortran(text, &options).as_bytes());
    drop((blocks.definitions(), fortran::bounds::check(text)));
    drop((linker::true_signatures(text), linker::preempted_objects(text).count()));
    _ = manyhands_toolchain::internal::interposed(text).count();
    drop([None, Some(9)].map(|length| lines::normalise(text, lines::Layout::Fixed(length))));
    let request = Request::parse(&["a.f".into(), "a.f90".into()]).unwrap_or_default();
    for source in &request.sources {
        // Without slashes, the text can only include files of the working folder.
        drop(includes::expand(&request, source, &text.replace('/', "")));
    }
    corrections::Corrections::find(text, text, true).apply(&mut statements::parse(text));
    manyhands_toolchain::internal::correct_modules(&mut [statements::encode(text)]);
}

/// The tar archive in a native job's image. Nothing may appear beside the target folder.
pub fn image(bytes: &[u8]) {
    let mut tar = bytes.to_vec();
    // Otherwise almost every mutation would fail at a header's checksum.
    for header in
        tar.as_chunks_mut::<512>().0.iter_mut().filter(|block| block[257..262] == *b"ustar")
    {
        header[148..156].fill(b' ');
        let sum: u32 = header.iter().map(|byte| u32::from(*byte)).sum();
        header[148..155].copy_from_slice(format!("{sum:06o}\0").as_bytes());
    }
    let size = [[0x50, 0x2A, 0x4D, 0x18, 8, 0, 0, 0], (1_u64 << 20).to_le_bytes()].concat();
    let image = [size, zstd::encode_all(&tar[..], 1).expect("compression works")].concat();
    let folder = tempfile::tempdir().expect("a temporary folder");
    if let Err(error) = manyhands_image::unpack(&image[..], &folder.path().join("root")) {
        assert_eq!(error.kind(), std::io::ErrorKind::InvalidData, "{error}");
    }
    assert_eq!(folder.path().read_dir().expect("a folder").count(), 1);
}

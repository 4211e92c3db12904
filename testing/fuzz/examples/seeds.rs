//! Generates the fuzzer's seed corpus: one valid message of each kind.
//!
//! Run `cargo run --example seeds` in `testing/fuzz/`, and commit the output.

use std::error::Error;
use std::fs;
use std::path::Path;

use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{HostId, JobId, VolunteerId};
use manyhands_core::base::key::Key;
use manyhands_core::base::time::Timestamp;
use manyhands_core::credit::MicroCredits;
use manyhands_core::credit::ledger::{Entry, Head, Kind};
use manyhands_core::peer::{
    CoordinatorAt, CoordinatorRecord, PeerAddress, Record, SignedRecord, Visit,
};
use manyhands_core::trust::statement::Class;
use manyhands_core::worker::self_assign::Commitment;
use manyhands_proto::document::{canonical, ledger};
use manyhands_proto::identity::Identity;
use manyhands_proto::internal::{SlotReply, SlotReplyFrame, WireIsolationLayer};
use manyhands_proto::v1::{self, axis, peer_message, report, signed_statement, source};
use manyhands_proto::{chosen, peer};
use prost::Message;

type Failure = Box<dyn Error>;

fn main() -> Result<(), Failure> {
    discovery()?;
    peer_messages()?;
    stream()?;
    slot()?;
    object_file()?;
    jobs()?;
    manifest()?;
    evidence()?;
    cluster()?;
    documents()?;
    compiler()?;
    image()?;
    texts()
}

fn write(target: &str, name: &str, bytes: &[u8]) -> Result<(), Failure> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("seeds").join(target);
    fs::create_dir_all(&folder)?;
    Ok(fs::write(folder.join(name), bytes)?)
}

/// An entry point with one relocation, as the tier's compiler writes them.
fn object_file() -> Result<(), Failure> {
    use object::write::{Object, Relocation, StandardSection, Symbol, SymbolSection};
    use object::{RelocationEncoding, RelocationFlags, RelocationKind, SymbolFlags};
    let (format, architecture) = (object::BinaryFormat::Elf, object::Architecture::X86_64);
    let mut file = Object::new(format, architecture, object::Endianness::Little);
    let text = file.section_id(StandardSection::Text);
    file.append_section_data(text, &[0; 8], 16);
    let symbol = file.add_symbol(Symbol {
        name: b"step".to_vec(),
        value: 0,
        size: 8,
        kind: object::SymbolKind::Text,
        scope: object::SymbolScope::Linkage,
        weak: false,
        section: SymbolSection::Section(text),
        flags: SymbolFlags::None,
    });
    let (kind, encoding) = (RelocationKind::Relative, RelocationEncoding::Generic);
    let flags = RelocationFlags::Generic { kind, encoding, size: 32 };
    file.add_relocation(text, Relocation { offset: 2, symbol, addend: -4, flags })?;
    write("slot", "object", &file.write()?)
}

fn seed(target: &str, name: &str, message: &impl Message) -> Result<(), Failure> {
    write(target, name, &message.encode_to_vec())
}

/// A report for the leader, and a reply and effects from it.
fn cluster() -> Result<(), Failure> {
    use manyhands_core::api::command::{Command, Outcome, ReplicaReport, Report};
    use manyhands_core::api::effect::Effect;
    use manyhands_core::api::reply::{Reply, Reported};
    use manyhands_core::base::id::{HostId, JobId};
    use manyhands_proto::cluster::{FromLeader, encode};

    let host = HostId(3);
    let replica = JobId(1).unit(2).replica(0);
    let outcome = Outcome::HostError { message: "no disk".to_owned() };
    let reports = vec![ReplicaReport::unsigned(replica, outcome)];
    write("cluster", "report", &encode(&Command::Report(Report { host, reports })))?;
    let reply = FromLeader::Reply(Reply::Reported(vec![Reported::Accepted]));
    write("cluster", "reply", &encode(&reply))?;
    let effects = FromLeader::Effects(vec![Effect::Abort { host, replicas: vec![replica] }]);
    write("cluster", "effects", &encode(&effects))
}

fn identity(number: u8) -> Identity {
    Identity::from_seed(&[number; 32])
}

fn key(number: u8) -> Key {
    Key(*identity(number).public_key().as_bytes())
}

/// The record of peer 1 in project 9, witnessed by peer 2, and the project's coordinator record.
fn discovery() -> Result<(), Failure> {
    let address = PeerAddress::new([198, 51, 100, 7].into(), 7_777)?;
    let record = Record::new(key(9), key(1), vec![address], 5, Timestamp(1_000))?;
    let signed = peer::sign(&identity(1), record.clone()).ok_or("another peer's record")?;
    let visit = Visit { project: key(9), key: key(1), address, seen_at: Timestamp(900) };
    let witness = peer::witness(&identity(2), &visit);
    let record: v1::PeerRecord =
        SignedRecord::new(record, *signed.signature(), vec![witness])?.into();
    let at = CoordinatorAt { key: key(9), addresses: vec!["grid.example.org:443".to_owned()] };
    let coordinators = CoordinatorRecord::new(key(9), vec![at], 3, Timestamp(1_000))?;
    let coordinators = peer::sign_coordinators(&identity(9), coordinators).ok_or("wrong signer")?;
    let reply = v1::RegisterReply {
        record: Some(record.clone()),
        ip: vec![198, 51, 100, 7].into(),
        coordinators: Some(coordinators.clone().into()),
    };
    seed("discovery", "peer", &record)?;
    seed("discovery", "coordinators", &v1::CoordinatorRecord::from(coordinators))?;
    seed("discovery", "reply", &reply)?;
    seed("discovery", "chosen", &chosen_units())
}

/// Peer 1's commitment to its result for self-assigned unit 5.
fn chosen_units() -> v1::ChosenUnits {
    let manifest = Digest([7; 32]);
    let answer = Digest([8; 32]);
    let class = Class::Outputs { answer, work: 5 };
    let commitment = Commitment::new(manifest, 5, key(1), class, &[9; 32]);
    chosen::message(&manifest, &[chosen::sign(&identity(1), commitment)])
}

fn peer_messages() -> Result<(), Failure> {
    use peer_message::Kind;
    let open = v1::PeerOpen { digest: vec![7; 32].into(), size_bytes: 1 << 26 };
    let part = v1::PeerPart { piece: 3, offset: 0, is_last: true, data: vec![1; 99].into() };
    let accused = identity(3).public_key().as_bytes().to_vec();
    let kinds = [
        ("open", Kind::Open(open)),
        ("holds", Kind::Holds(v1::PeerHolds { pieces: vec![0xff; 33].into() })),
        ("have", Kind::Have(v1::PeerHave { pieces: vec![1, 2, 258] })),
        ("want", Kind::Want(v1::PeerWant { piece: 4, is_stranded: true })),
        ("cancel", Kind::Cancel(4)),
        ("refuse", Kind::Refuse(4)),
        ("part", Kind::Part(part)),
        ("seek", Kind::Seek(v1::PeerSeek {})),
        ("accuse", Kind::Accuse(accused.into())),
        ("when", Kind::When(7)),
        ("read_at", Kind::ReadAt(v1::PeerReadAt { when: 7, at_ms: 0xdead_beef })),
    ];
    for (name, kind) in kinds {
        seed("peer_message", name, &v1::PeerMessage { kind: Some(kind) })?;
    }
    Ok(())
}

fn replica() -> Option<v1::ReplicaId> {
    Some(v1::ReplicaId { job: 1, unit: 2, number: 3 })
}

fn checkpoint() -> Option<v1::Checkpoint> {
    let digest = vec![1; 32].into();
    let state_hash = vec![2; 32].into();
    Some(v1::Checkpoint { digest, size_bytes: 65_536, step: 8, state_hash })
}

fn artefact(name: &str) -> v1::Artefact {
    let inline = bytes::Bytes::from_static(b"42\n");
    let digest = manyhands_core::base::digest::Digest::of(&inline);
    let digest = digest.as_bytes().to_vec().into();
    v1::Artefact {
        name: name.to_owned(),
        digest,
        size_bytes: 3,
        inline: Some(inline),
        ..Default::default()
    }
}

fn stream() -> Result<(), Failure> {
    let usage = v1::Usage {
        cpu_ms: 1,
        wall_ms: 2,
        memory_peak_bytes: 3,
        steps: 4,
        work: 5,
        ..Default::default()
    };
    let outcomes = [
        ("success", report::Outcome::Success(v1::Success { outputs: vec![artefact("stdout")] })),
        (
            "app-error",
            report::Outcome::AppError(v1::AppError {
                error: vec![4; 32].into(),
                message: "no".to_owned(),
            }),
        ),
        ("host-error", report::Outcome::HostError(v1::HostError { message: "disk".to_owned() })),
        (
            "aborted",
            report::Outcome::Aborted(v1::Aborted { checkpoint: checkpoint(), is_unbegun: false }),
        ),
        (
            "replayed",
            report::Outcome::Replayed(v1::Replayed {
                state_hash: vec![5; 32].into(),
                state: checkpoint(),
            }),
        ),
    ];
    let mut reports = Vec::new();
    for (name, outcome) in outcomes {
        let report = v1::Report {
            replica: replica(),
            usage: Some(usage),
            outcome: Some(outcome),
            ..v1::Report::default()
        };
        seed("work", name, &report)?;
        reports.push(report);
    }
    seed("work", "reports", &v1::Reports { batch: 1, reports, signature: vec![6; 64].into() })?;
    let renewal =
        v1::Renewal { replica: replica(), progress_ppm: 500_000, checkpoint: checkpoint() };
    seed("work", "renewal", &renewal)?;
    seed("work", "renew", &v1::Renew { renewals: vec![renewal] })?;
    let lease = v1::Lease {
        replica: replica(),
        deadline_at_ms: 10,
        resume: checkpoint(),
        hard_deadline_at_ms: 20,
        replay: Some(v1::Replay { until_step: 9, keep_state: true }),
        input_keys: vec![vec![5; 32].into()],
        ..Default::default()
    };
    seed("work", "lease", &lease)?;
    let capabilities = v1::Capabilities {
        slots: 4,
        memory_bytes: 1 << 30,
        profiles: vec![2],
        isa: "x86_64".to_owned(),
        os: "linux".to_owned(),
        ..v1::Capabilities::default()
    };
    seed("work", "capabilities", &capabilities)
}

/// A slot's `Ready` and `Ended` messages.
fn slot() -> Result<(), Failure> {
    use manyhands_proto::slot::v1::{Ended, Output, Ready, Success, ended, output};
    let layer = WireIsolationLayer {
        name: "network".to_owned(),
        stands: true,
        detail: "seccomp".to_owned(),
    };
    let ready = SlotReply::Ready(Ready { isa: "x86_64".to_owned(), walls: vec![layer] });
    seed("slot", "ready", &SlotReplyFrame { note: Some(ready) })?;
    let content = Some(output::Content::Inline("42\n".into()));
    let digest = manyhands_core::base::digest::Digest::of(b"42\n").as_bytes().to_vec().into();
    let output = Output { name: "stdout".to_owned(), digest, size_bytes: 3, content };
    let outcome = Some(ended::Outcome::Success(Success { outputs: vec![output] }));
    let ended = SlotReply::Ended(Ended { outcome, cpu_ms: 5, steps: 6, ..Ended::default() });
    seed("slot", "ended", &SlotReplyFrame { note: Some(ended) })
}

fn jobs() -> Result<(), Failure> {
    let unit = v1::UnitRef { job: 1, unit: 2 };
    seed("jobs", "why", &v1::WhyRequest { about: Some(v1::why_request::About::Unit(unit)) })?;
    let counts =
        v1::UnitCounts { total: 3, waiting: 1, open: 1, validated: 1, ..v1::UnitCounts::default() };
    seed("jobs", "counts", &counts)?;
    let allot = v1::AllotRequest {
        key: vec![1; 32].into(),
        share: Some(2),
        jobs_max: Some(v1::Bound { max: Some(10) }),
        units_max: Some(v1::Bound { max: None }),
        stored_bytes_max: None,
    };
    seed("jobs", "allot", &allot)?;
    let outputs = vec![artefact("stdout")];
    let canonical =
        v1::unit_outputs::Canonical { outputs, answer: vec![1; 32].into(), ..Default::default() };
    seed("jobs", "outputs", &canonical)?;
    let row = v1::LedgerRow {
        seq: 1,
        kind: v1::LedgerKind::Grant.into(),
        replica: replica(),
        host: 4,
        volunteer: 5,
        amount_micro: 6,
        at_ms: 7,
        chain: vec![8; 32].into(),
    };
    seed("jobs", "rows", &v1::LedgerRowsReply { rows: vec![row] })
}

fn manifest() -> Result<(), Failure> {
    let app = v1::AppVersion {
        module: vec![1; 32].into(),
        module_bytes: 4_096,
        kind: v1::Kind::Step.into(),
        memory_bytes_max: 1 << 26,
        profile: 2,
        native: None,
    };
    let salt = vec![4; 16].into();
    let file = v1::Artefact { inline: None, salt, ..artefact("a.fil") };
    let values = [
        ("N", axis::Values::Range(axis::Range { start: 1, end: 9, step: 2 })),
        ("MODE", axis::Values::List(axis::List { values: vec!["fast".to_owned()] })),
        ("FILE", axis::Values::Files(axis::Files { files: vec![file.clone()] })),
    ];
    let axes =
        values.map(|(name, values)| v1::Axis { name: name.to_owned(), values: Some(values) });
    let from = |source| Some(v1::Source { source: Some(source) });
    let input = v1::Input {
        path: "a.fil".to_owned(),
        source: from(source::Source::Axis("FILE".to_owned())),
    };
    let policy = v1::Policy {
        quorum: 2,
        replicas_max: 8,
        deadline_ms: 86_400_000,
        lease_ms: 600_000,
        cpu_ms_max: 60_000,
        output_bytes_max: 1 << 20,
        log_bytes_max: 4_096,
        priority: 1,
        confidence: Some(v1::Confidence {
            error_ppb: 1_000_000,
            hostile_ppm: 200_000,
            colluding_ppm: 200_000,
        }),
    };
    let manifest = v1::Manifest {
        name: "sweep".to_owned(),
        description: "a sweep".to_owned(),
        app: Some(app),
        args: ["sweep", "{N}", "{MODE}"].map(str::to_owned).into(),
        inputs: vec![input],
        stdin: from(source::Source::Fixed(file)),
        outputs: vec!["spectrum.txt".to_owned()],
        axes: axes.into(),
        policy: Some(policy),
        secret: vec![3; 32].into(),
        ..Default::default()
    };
    seed("manifest", "sweep", &manifest)?;
    seed("manifest", "stage", &stage(manifest))
}

/// Adds a dependency on the previous generation, and both kinds of dependency on another job.
fn stage(mut manifest: v1::Manifest) -> v1::Manifest {
    use v1::dependency::axis_match::Kind;
    use v1::dependency::stage::Selection;
    use v1::dependency::{At, AxisMatch, Grid, Listed, Origin, Previous, Stage};

    let kinds = [
        Kind::Same(0),
        Kind::At(At { position: 1, length: 3 }),
        Kind::All(manifest.axes[0].clone()),
    ];
    let grid = Grid { axes: kinds.map(|kind| AxisMatch { kind: Some(kind) }).into() };
    let listed = Listed { units_total: 4, units: vec![0, 2], predecessors: vec![3, 1] };
    let stage = |selection| {
        let manifest = vec![5; 32].into();
        Origin::Stage(Stage { manifest, is_first_only: false, selection: Some(selection) })
    };
    let origins = [
        ("previous", Origin::Previous(Previous::default())),
        ("grid", stage(Selection::Grid(grid))),
        ("listed", stage(Selection::Listed(listed))),
    ];
    manifest.dependencies.extend(origins.map(|(path, origin)| v1::Dependency {
        output: "stdout".to_owned(),
        path: Some(path.to_owned()),
        origin: Some(origin),
        ..Default::default()
    }));
    manifest.app.iter_mut().for_each(|app| app.profile = 5);
    manifest.policy.iter_mut().for_each(|policy| policy.confidence = None);
    manyhands_proto::convert::decode_manifest(&manifest.encode_to_vec()).expect("a valid manifest");
    manifest
}

fn evidence() -> Result<(), Failure> {
    let statement = |answer: u8| v1::SignedStatement {
        key: vec![1; 32].into(),
        manifest: vec![2; 32].into(),
        replica: replica(),
        said: Some(signed_statement::Said::Answer(vec![answer; 32].into())),
        work: 9,
        signature: vec![3; 64].into(),
        at: 1,
        beside: vec![vec![4; 32].into()], // the Merkle path
    };
    let reply = v1::EvidenceReply { first: Some(statement(5)), second: Some(statement(6)) };
    seed("evidence", "contradiction", &reply)
}

fn documents() -> Result<(), Failure> {
    let entry = Entry {
        kind: Kind::Grant,
        replica: JobId(1).unit(2).replica(3),
        host: HostId(4),
        volunteer: VolunteerId(5),
        amount: MicroCredits(6),
        at: Timestamp(7),
    };
    let mut head = Head::EMPTY;
    let row = head.append(entry);
    write("documents", "row", &ledger::row_line(&row)?)?;
    write("documents", "head", &ledger::head_line(&identity(1), head)?)?;
    let value = serde_json::json!({ "a": [1, -1, "ä\n"], "b": {} });
    write("documents", "value", &canonical::write(&value)?)
}

fn compiler() -> Result<(), Failure> {
    let ir = "define internal i32 @f(ptr %p, ...) {
  %0 = load double, ptr @g
  %c = fptoui double %0 to i8
  %r = call i32 @h(ptr %p)
  call void (i32, ...) @v(i32 %r, i32 %r, i8 %c)
}
declare i32 @h(...)
";
    write("compiler", "ir", ir.as_bytes())?;
    let matmul = include_str!("../../../toolchain/passes/src/ir/samples/fortran/matmul.ll");
    write("compiler", "matmul", matmul.split("; becomes").next().unwrap_or_default().as_bytes())?;
    let source = r#"Rung<(Phase)8> a; asm("cpuid" : "=a"(a) : "0"(1));
asm("minps %1, %0" : "+x"(a) : "x"(b));
a.c:1:6: note: integer value 8 is outside the valid range of values [0, 1]
"#;
    write("compiler", "source", source.as_bytes())?;
    let jobs = r#" "clang" "-cc1" "-S" "-o" "a\\" "-x" "c" "a.c""#;
    write("compiler", "jobs", format!("{jobs}\n").as_bytes())
}

fn texts() -> Result<(), Failure> {
    let key = identity(1).public_key();
    write("texts", "invite", format!("manyhands://grid.example.org:443/#{key}.ab2c").as_bytes())?;
    write("texts", "address", b"[2001:db8::7]:7777")?;
    write("texts", "key", key.to_string().as_bytes())?;
    let template = "<file_info><number>0</number></file_info>
<workunit><file_ref><open_name>a&amp;b</open_name></file_ref></workunit>
";
    write("texts", "template", template.as_bytes())?;
    write("texts", "table", b"a,b\r\n1,\"x,y\"\n")?;
    write("texts", "sensor", "EUR 1.234,5 /kWh\n".as_bytes())?;
    write("texts", "unit", b"3/17")?;
    write("texts", "replica", b"3/17/2")?;
    for (name, rule) in manyhands_core::worker::governor::defaults::DEFAULT_RULES {
        write("texts", name, rule.as_bytes())?;
    }
    Ok(())
}

/// An archive with each kind of entry, and a long name.
fn image() -> Result<(), Failure> {
    use tar::EntryType::{Directory, Link, Regular, Symlink};

    let (mut builder, long) = (tar::Builder::new(Vec::new()), "n".repeat(120));
    let entries =
        [(Directory, "a", ""), (Regular, "a/b", ""), (Link, "c", "a/b"), (Symlink, &long, "..")];
    for (kind, name, target) in entries {
        let mut header = tar::Header::new_gnu();
        header.set_entry_type(kind);
        header.set_mode(0o755);
        header.set_size(0);
        header.set_link_name_literal(target)?;
        builder.append_data(&mut header, name, &[][..])?;
    }
    write("image", "entries", &builder.into_inner()?)
}

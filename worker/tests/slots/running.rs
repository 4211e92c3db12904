//! Tests normal slot operation: inputs, outputs, pausing, checkpoints and process reuse.

use std::fs;

use manyhands_core::job::private::InputKey;
use manyhands_proto::private::Cipher;
use manyhands_test_support::slots::{host_error, outputs};
use manyhands_worker::sandbox::{Content, Halt, HostErrorKind, Outcome};
use manyhands_worker::slots::{
    FRAME_BYTES_MAX, InputFile, RunSpec, Slot, SlotCommand, SlotError, SlotEvent,
};

use crate::slots::fixture::{
    COUNT, ENDLESS_STEPS, Fixture, LOOP, SHORT_INTERVAL, TOUR_C, WALK, finish, next_checkpoint,
    process_state, run, start, wait_for_start,
};

fn input_spec(fixture: &Fixture, bytes: &[u8]) -> RunSpec {
    let host_path = fixture.path("blob");
    fs::write(&host_path, bytes).unwrap();
    let digest = blake3::hash(bytes).into();
    let inputs = vec![InputFile {
        guest_path: "numbers.txt".to_owned(),
        host_path,
        digest,
        key: None,
        is_common: false,
    }];
    RunSpec { inputs, ..fixture.spec(TOUR_C) }
}

/// Once a slot has seen both modules, one process runs replicas of either.
#[tokio::test]
async fn process_is_reused_across_runs() {
    let fixture = Fixture::new();
    let mut slot = fixture.slot();
    let spec = input_spec(&fixture, b"5 4 3");
    let first = run(&mut slot, &spec).await;
    let other = run(&mut slot, &fixture.spec(WALK)).await;
    let pid = slot.process_id().unwrap();
    let repeated = run(&mut slot, &input_spec(&fixture, b"5 4 3")).await;
    assert_eq!(outputs(&first), outputs(&repeated));
    assert_eq!(first.log, "done\n");
    assert_eq!(other.usage.steps, 200);
    assert!(other.state_hash.is_some() && first.state_hash.is_none());
    assert_eq!(slot.process_id(), Some(pid));
}

#[tokio::test]
async fn corrupt_or_missing_input_is_a_host_error() {
    let fixture = Fixture::new();
    let spec = input_spec(&fixture, b"5 4 3");
    fs::write(fixture.path("blob"), b"5 4 4").unwrap();
    let mut slot = fixture.slot();
    let Outcome::HostError(error) = run(&mut slot, &spec).await.outcome else { panic!() };
    assert_eq!(error.kind, HostErrorKind::Input);
    assert!(error.message.contains("`numbers.txt`"), "{error}");
    fs::remove_file(fixture.path("blob")).unwrap();
    assert_eq!(host_error(&run(&mut slot, &spec).await).kind, HostErrorKind::Input);
}

/// The blob on disk is ciphertext, and the program must read the plaintext.
#[tokio::test]
async fn private_input_is_decrypted_in_the_slot() {
    let fixture = Fixture::new();
    let digests = |report| Vec::from_iter(outputs(&report).iter().map(|output| output.digest));
    let plain = run(&mut fixture.slot(), &input_spec(&fixture, b"1 2 3\n")).await;
    let key = InputKey([7; 32]);
    let mut bytes = b"1 2 3\n".to_vec();
    Cipher::new(&key).apply(&mut bytes);
    let mut spec = input_spec(&fixture, &bytes);
    spec.inputs[0].key = Some(key);
    let private = run(&mut fixture.slot(), &spec).await;
    assert_eq!(digests(private), digests(plain));
    spec.inputs[0].digest[0] ^= 1;
    let other = run(&mut fixture.slot(), &spec).await;
    assert_eq!(host_error(&other).kind, HostErrorKind::Input);
}

#[tokio::test]
async fn missing_module_is_a_host_error() {
    let fixture = Fixture::new();
    let spec = fixture.spec(WALK);
    fs::remove_file(&spec.module_path).unwrap();
    let mut slot = fixture.slot();
    assert_eq!(host_error(&run(&mut slot, &spec).await).kind, HostErrorKind::Module);
}

#[tokio::test]
async fn large_outputs_are_returned_as_files() {
    let fixture = Fixture::new();
    let numbers = "123456789\n".repeat(200_000);
    let report = run(&mut fixture.slot(), &input_spec(&fixture, numbers.as_bytes())).await;
    let Outcome::Success(outputs) = report.outcome else { panic!("{report:?}") };
    assert_eq!(outputs.len(), 2);
    for output in outputs {
        let Content::File(path) = output.content else { panic!("{} is inline", output.name) };
        assert!(path.starts_with(fixture.path("out")));
        let bytes = fs::read(path).unwrap();
        assert_eq!(bytes.len() as u64, output.size_bytes);
        assert_eq!(*blake3::hash(&bytes).as_bytes(), output.digest);
    }
}

#[tokio::test]
async fn oversized_stdin_is_rejected() {
    let fixture = Fixture::new();
    let stdin = vec![b'x'; FRAME_BYTES_MAX].into();
    let spec = RunSpec { stdin, ..fixture.spec(WALK) };
    let mut slot = fixture.slot();
    let error = slot.start(&spec).await.unwrap_err();
    assert!(matches!(error, SlotError::TooLong { .. }), "{error}");
    run(&mut slot, &fixture.spec(WALK)).await;
}

#[tokio::test]
async fn started_slot_reports_its_instruction_set() {
    let fixture = Fixture::new();
    let mut slot = fixture.slot();
    assert_eq!(slot.isa(), None);
    slot.warm_up().await.unwrap();
    assert_eq!(slot.isa(), Some(std::env::consts::ARCH));
}

#[tokio::test]
async fn missing_slot_executable_is_a_start_error() {
    let fixture = Fixture::new();
    let mut slot = Slot::new(SlotCommand { program: fixture.path("nothing"), ..fixture.command() });
    let error = slot.start(&fixture.spec(WALK)).await.unwrap_err();
    assert!(matches!(error, SlotError::Start { .. }), "{error}");
}

#[tokio::test]
async fn paused_run_is_stopped_and_can_resume_or_drain() {
    let fixture = Fixture::new();
    let (mut slot, pid) = fixture.warm_slot().await;
    let mut run = start(&mut slot, &fixture.wat_spec(ENDLESS_STEPS)).await;
    let control = run.control();
    control.pause().await;
    // The pause takes effect before the next progress event.
    assert!(matches!(run.next().await, Some(SlotEvent::Progress { .. })));
    assert_eq!(process_state(pid), 'T');
    control.resume().await;
    control.checkpoint_now().await;
    let first = next_checkpoint(&mut run).await;
    assert_ne!(process_state(pid), 'T');
    control.pause().await;
    control.drain().await;
    let Outcome::Drained(last) = finish(&mut run).await.outcome else { panic!("not drained") };
    assert!(last.step > first.step);
}

#[tokio::test]
async fn checkpoints_are_written_periodically() {
    let fixture = Fixture::new();
    let spec = RunSpec { checkpoint_interval: SHORT_INTERVAL, ..fixture.wat_spec(ENDLESS_STEPS) };
    let mut slot = fixture.slot();
    let mut run = start(&mut slot, &spec).await;
    let (first, second) = (next_checkpoint(&mut run).await, next_checkpoint(&mut run).await);
    assert!(first.step < second.step);
    assert_ne!(first.state_hash, second.state_hash);
    assert_eq!(first.path, second.path);
    run.control().kill().await;
    while let Some(event) = run.next().await {
        if let SlotEvent::Ended(report) = event {
            panic!("{report:?}");
        }
    }
    assert!(second.path.exists());
}

#[tokio::test]
async fn drained_run_resumes_in_another_slot() {
    let fixture = Fixture::new();
    let spec = fixture.wat_spec(COUNT);
    let expected = run(&mut fixture.slot(), &spec).await;
    let mut slot = fixture.slot();
    let mut active = start(&mut slot, &spec).await;
    active.control().drain().await;
    let Outcome::Drained(checkpoint) = finish(&mut active).await.outcome else {
        panic!("not drained")
    };
    drop(active);
    let resume_spec = RunSpec { resume: Some(checkpoint.path), ..spec };
    let mut other = fixture.slot();
    let mut resumed = other.start(&resume_spec).await.unwrap();
    assert_eq!(wait_for_start(&mut resumed).await, checkpoint.step);
    let actual = finish(&mut resumed).await;
    assert_eq!(actual.state_hash, expected.state_hash);
    assert_eq!(outputs(&actual), outputs(&expected));
}

#[tokio::test]
async fn kill_command_ends_the_run_and_the_slot_recovers() {
    let fixture = Fixture::new();
    let mut slot = fixture.slot();
    let mut active = start(&mut slot, &fixture.wat_spec(LOOP)).await;
    active.control().kill().await;
    assert!(matches!(active.next().await, Some(SlotEvent::Killed)));
    assert!(active.next().await.is_none());
    drop(active);
    assert_eq!(run(&mut slot, &fixture.spec(WALK)).await.usage.steps, 200);
}

/// Replaying one step from a halt checkpoint must match a run from the start.
#[tokio::test]
async fn halted_run_can_be_replayed() {
    let fixture = Fixture::new();
    let spec = fixture.spec(WALK);
    let halt = |step, folder| Some(Halt { step, folder });
    let mut slot = fixture.slot();
    let first_half = RunSpec { halt: halt(100, Some(fixture.path("out"))), ..spec.clone() };
    let Outcome::Halted(half) = run(&mut slot, &first_half).await.outcome else {
        panic!("not halted")
    };
    let checkpoint = half.checkpoint.unwrap();
    assert_eq!((half.step, checkpoint.step, half.state_hash), (100, 100, checkpoint.state_hash));
    let one_step = RunSpec { halt: halt(101, None), resume: Some(checkpoint.path), ..spec.clone() };
    let Outcome::Halted(replayed) = run(&mut slot, &one_step).await.outcome else {
        panic!("not halted")
    };
    let from_the_start = RunSpec { halt: halt(101, None), ..spec };
    let Outcome::Halted(direct) = run(&mut fixture.slot(), &from_the_start).await.outcome else {
        panic!("not halted")
    };
    assert_eq!(replayed, direct);
}

fn count_compiled(fixture: &Fixture) -> usize {
    fs::read_dir(fixture.path("compiled")).unwrap().count()
}

/// Other slots execute cached code, so only a process that has never run a guest may write it.
#[tokio::test]
async fn new_module_gets_a_new_process() {
    let fixture = Fixture::new();
    let mut slot = fixture.slot();
    run(&mut slot, &fixture.spec(WALK)).await;
    let first = slot.process_id().unwrap();
    assert_eq!(count_compiled(&fixture), 1);
    run(&mut slot, &fixture.spec(TOUR_C)).await;
    let second = slot.process_id().unwrap();
    assert_ne!(first, second);
    assert_eq!(count_compiled(&fixture), 2);

    // The slot knows this module, so it keeps its process, which recompiles without caching.
    for entry in fs::read_dir(fixture.path("compiled")).unwrap() {
        fs::remove_file(entry.unwrap().path()).unwrap();
    }
    let report = run(&mut slot, &fixture.spec(WALK)).await;
    assert!(matches!(report.outcome, Outcome::Success(_)), "{:?}", report.outcome);
    assert_eq!((slot.process_id(), count_compiled(&fixture)), (Some(second), 0));
}

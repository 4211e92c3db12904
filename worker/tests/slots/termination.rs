//! Tests slots that are killed, exceed their CPU time, or lose their worker.

use std::io::{Read, Write};
use std::os::fd::OwnedFd;
use std::os::unix::ffi::OsStringExt;
use std::os::unix::net::UnixStream;
use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, Command, Stdio};
use std::thread;

use manyhands_proto::internal::{SlotReply, SlotReplyFrame, SlotRequest, SlotRequestFrame};
use manyhands_proto::slot::v1;
use manyhands_test_support::slots::{host_error, outputs};
use manyhands_worker::sandbox::{AppErrorKind, HostErrorKind, Limit, Outcome};
use manyhands_worker::slots::{RunSpec, Slot, SlotCommand, SlotError, SlotEvent};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use prost::Message;

use crate::slots::fixture::{
    COUNT, Fixture, LOOP, SHORT_INTERVAL, WALK, finish, next_checkpoint, process_state, run, start,
};

fn send_signal(pid: u32, signal: Signal) {
    kill(Pid::from_raw(pid.cast_signed()), signal).unwrap();
}

/// The killed run is a host error. A new process resumes it and reaches the same state and outputs.
#[tokio::test]
async fn killed_run_resumes_from_its_checkpoint() {
    let fixture = Fixture::new();
    let spec = fixture.wat_spec(COUNT);
    let expected = run(&mut fixture.slot(), &spec).await;

    let (mut slot, pid) = fixture.warm_slot().await;
    let frequent = RunSpec { checkpoint_interval: SHORT_INTERVAL, ..spec.clone() };
    let mut active = start(&mut slot, &frequent).await;
    next_checkpoint(&mut active).await;
    let checkpoint = next_checkpoint(&mut active).await;
    send_signal(pid, Signal::SIGKILL);
    let Outcome::HostError(error) = finish(&mut active).await.outcome else {
        panic!("expected a host error")
    };
    assert_eq!(error.kind, HostErrorKind::Slot);
    assert_eq!(error.message, "the program's process was killed by signal 9 (SIGKILL)");
    drop(active);

    let resumed = RunSpec { resume: Some(checkpoint.path), ..spec };
    let actual = run(&mut slot, &resumed).await;
    assert_ne!(slot.process_id(), Some(pid));
    assert_eq!(actual.state_hash, expected.state_hash);
    assert_eq!(outputs(&actual), outputs(&expected));
}

/// A cluster scheduler signals every process of a job, but only the worker may react.
#[tokio::test]
async fn slot_ignores_shutdown_signals() {
    let fixture = Fixture::new();
    let (mut slot, pid) = fixture.warm_slot().await;
    let mut active = start(&mut slot, &fixture.wat_spec(COUNT)).await;
    for signal in [Signal::SIGTERM, Signal::SIGINT, Signal::SIGUSR1] {
        send_signal(pid, signal);
    }
    let report = finish(&mut active).await;
    assert!(matches!(report.outcome, Outcome::Success(_)), "{report:?}");
}

/// The next run either succeeds, or reports the death so that the run after it succeeds.
#[tokio::test]
async fn slot_recovers_from_being_killed_while_idle() {
    let fixture = Fixture::new();
    let mut slot = fixture.slot();
    run(&mut slot, &fixture.spec(WALK)).await;
    send_signal(slot.process_id().unwrap(), Signal::SIGKILL);
    let next = run(&mut slot, &fixture.spec(WALK)).await;
    if let Outcome::HostError(error) = next.outcome {
        assert_eq!(error.kind, HostErrorKind::Slot);
        assert_eq!(run(&mut slot, &fixture.spec(WALK)).await.usage.steps, 200);
    }
}

#[tokio::test]
async fn endless_loop_exceeds_the_cpu_time_limit() {
    let fixture = Fixture::new();
    let mut spec = fixture.wat_spec(LOOP);
    spec.limits.cpu_ms = 100;
    let report = run(&mut fixture.slot(), &spec).await;
    let Outcome::AppError(error) = report.outcome else { panic!("{report:?}") };
    assert_eq!(error.kind, AppErrorKind::Limit(Limit::CpuTime));
    assert_eq!(error.message, "");
    assert!(report.usage.cpu_ms >= 100);
}

/// A stopped process reacts only to SIGKILL.
#[tokio::test]
async fn paused_run_can_be_killed() {
    let fixture = Fixture::new();
    let (mut slot, pid) = fixture.warm_slot().await;
    let mut run = start(&mut slot, &fixture.wat_spec(LOOP)).await;
    run.control().pause().await;
    assert!(matches!(run.next().await, Some(SlotEvent::Progress { .. })));
    assert_eq!(process_state(pid), 'T');
    run.control().kill().await;
    assert!(matches!(run.next().await, Some(SlotEvent::Killed)));
    assert!(!Path::new("/proc").join(pid.to_string()).exists());
}

/// Cancelling `Run::wait` repeatedly must not lose the final event.
#[tokio::test]
async fn wait_is_cancel_safe() {
    let fixture = Fixture::new();
    let mut slot = fixture.slot();
    let mut active = start(&mut slot, &fixture.wat_spec(LOOP)).await;
    active.control().kill().await;
    let event = loop {
        let wakeup = tokio::select! {
            biased;
            wakeup = active.wait() => wakeup.expect("the run has not ended"),
            () = tokio::task::yield_now() => continue,
        };
        if let Some(event) = active.react(wakeup).await {
            break event;
        }
    };
    assert!(matches!(event, SlotEvent::Killed), "{event:?}");
    assert!(active.wait().await.is_none());
}

/// A full control socket must not block the worker forever.
#[tokio::test]
async fn slot_that_stops_reading_commands_is_killed() {
    let fixture = Fixture::new();
    let (mut slot, pid) = fixture.warm_slot().await;
    let mut active = start(&mut slot, &fixture.wat_spec(LOOP)).await;
    let control = active.control();
    control.pause().await;
    let report = loop {
        // Keep sending commands until the socket is full.
        tokio::select! {
            biased;
            () = control.checkpoint_now() => {}
            () = std::future::ready(()) => {}
        }
        let wakeup = active.wait().await.expect("the run has not ended");
        match active.react(wakeup).await {
            Some(SlotEvent::Ended(report)) => break report,
            Some(SlotEvent::Progress { .. }) | None => {}
            Some(other) => panic!("{other:?}"),
        }
    };
    assert_eq!(host_error(&report).kind, HostErrorKind::Slot);
    assert!(!Path::new("/proc").join(pid.to_string()).exists());
}

#[tokio::test]
async fn paused_time_does_not_count_against_the_limit() {
    let fixture = Fixture::new();
    let mut spec = fixture.wat_spec(LOOP);
    spec.limits.cpu_ms = 2_000;
    let mut slot = fixture.slot();
    let mut run = start(&mut slot, &spec).await;
    run.control().pause().await;
    let mut samples = Vec::new();
    // Ticks are one second apart, so these four take longer than the limit.
    for _ in 0..4 {
        let Some(SlotEvent::Progress { cpu_ms, .. }) = run.next().await else {
            panic!("no progress")
        };
        samples.push(cpu_ms);
    }
    assert!(samples.iter().all(|cpu_ms| *cpu_ms == samples[0] && *cpu_ms < 2_000), "{samples:?}");
    run.control().resume().await;
    let report = finish(&mut run).await;
    let Outcome::AppError(error) = report.outcome else { panic!("{report:?}") };
    assert_eq!(error.kind, AppErrorKind::Limit(Limit::CpuTime));
    // The point of interruption differs between hosts, so the work count is discarded.
    assert_eq!(report.usage.work, 0);
}

#[tokio::test]
async fn dropped_run_kills_its_process_and_the_slot_recovers() {
    let fixture = Fixture::new();
    let mut slot = fixture.slot();
    let active = start(&mut slot, &fixture.wat_spec(LOOP)).await;
    drop(active);
    assert_eq!(slot.process_id(), None);
    assert_eq!(run(&mut slot, &fixture.spec(WALK)).await.usage.steps, 200);
}

#[tokio::test]
async fn program_that_is_not_a_slot_fails_the_handshake() {
    let fixture = Fixture::new();
    for (program, args) in
        [("/bin/echo", vec!["\0\0\0\x01nonsense".replace('\0', " ")]), ("/bin/false", vec![])]
    {
        let program = program.into();
        let args = args.into_iter().map(Into::into).collect();
        let mut slot = Slot::new(SlotCommand { program, args, ..fixture.command() });
        let error = slot.start(&fixture.spec(WALK)).await.unwrap_err();
        assert!(matches!(error, SlotError::NotReady { .. }), "{error}");
        assert_eq!(slot.process_id(), None);
    }
}

/// A worker that exits closes the slot's stdin.
#[test]
fn idle_slot_exits_when_stdin_closes() {
    let mut child = Command::new(env!("CARGO_BIN_EXE_manyhands-slot"))
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    drop(child.stdin.take());
    let mut replies = Vec::new();
    child.stdout.take().unwrap().read_to_end(&mut replies).unwrap();
    assert!(child.wait().unwrap().success());
    assert!(replies.is_empty());
}

/// The guest thread is busy, so the main thread must notice that the control socket has closed.
#[test]
fn busy_slot_exits_when_its_inputs_close() {
    let fixture = Fixture::new();
    let LoopingSlot { mut child, request_pipe, control } = LoopingSlot::start(&fixture);
    drop((request_pipe, control));
    assert!(child.wait().unwrap().success());
}

/// The kernel kills a stopped slot when its parent thread exits, even with its inputs open.
#[cfg(target_os = "linux")]
#[test]
fn stopped_slot_is_killed_with_the_worker() {
    let fixture = Fixture::new();
    let worker = thread::Builder::new().name("worker".to_owned());
    let start = move || {
        let looping = LoopingSlot::start(&fixture);
        send_signal(looping.child.id(), Signal::SIGSTOP);
        looping
    };
    let mut looping = worker.spawn(start).unwrap().join().unwrap();
    assert_eq!(looping.child.wait().unwrap().signal(), Some(Signal::SIGKILL as i32));
}

/// A slot process that runs an endless loop, and its inputs.
struct LoopingSlot {
    child: Child,
    request_pipe: ChildStdin,
    control: UnixStream,
}

impl LoopingSlot {
    fn start(fixture: &Fixture) -> Self {
        let spec = fixture.wat_spec(LOOP);
        let (control, slot_end) = UnixStream::pair().unwrap();
        let mut child = Command::new(env!("CARGO_BIN_EXE_manyhands-slot"))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(OwnedFd::from(slot_end))
            .spawn()
            .unwrap();
        let mut request_pipe = child.stdin.take().unwrap();
        let folders = |folders: Vec<PathBuf>| {
            folders.into_iter().map(|path| path.into_os_string().into_vec().into()).collect()
        };
        let paths = fixture.allowed_paths();
        let setup = v1::Setup {
            compiled_folder: fixture.path("compiled").into_os_string().into_vec().into(),
            readable_folders: folders(paths.readable),
            writable_folders: folders(paths.writable),
            ..v1::Setup::default()
        };
        send_request(&mut request_pipe, SlotRequest::Setup(setup));
        let run = v1::Run {
            module_path: spec.module_path.into_os_string().into_vec().into(),
            module_digest: spec.module_digest.to_vec().into(),
            seed: spec.seed.to_vec().into(),
            limits: Some(v1::Limits {
                memory_bytes: 64 << 20,
                cpu_ms: 3_600_000,
                ..v1::Limits::default()
            }),
            number: 1,
            ..v1::Run::default()
        };
        send_request(&mut request_pipe, SlotRequest::Run(Box::new(run)));
        let mut reply_pipe = child.stdout.take().unwrap();
        assert!(matches!(read_reply(&mut reply_pipe), SlotReply::Ready(_)));
        assert!(matches!(read_reply(&mut reply_pipe), SlotReply::Started(_)));
        Self { child, request_pipe, control }
    }
}

fn send_request(pipe: &mut impl Write, request: SlotRequest) {
    let bytes = SlotRequestFrame { order: Some(request) }.encode_to_vec();
    pipe.write_all(&u32::try_from(bytes.len()).unwrap().to_be_bytes()).unwrap();
    pipe.write_all(&bytes).unwrap();
}

fn read_reply(pipe: &mut impl Read) -> SlotReply {
    let mut length = [0; 4];
    pipe.read_exact(&mut length).unwrap();
    let mut bytes = vec![0; u32::from_be_bytes(length) as usize];
    pipe.read_exact(&mut bytes).unwrap();
    SlotReplyFrame::decode(bytes.as_slice()).unwrap().note.unwrap()
}

#[tokio::test]
async fn slot_stopped_by_another_program_is_resumed() {
    let fixture = Fixture::new();
    let (mut slot, pid) = fixture.warm_slot().await;
    send_signal(pid, Signal::SIGSTOP);
    let mut run = start(&mut slot, &fixture.wat_spec(COUNT)).await;
    send_signal(pid, Signal::SIGSTOP);
    assert!(matches!(finish(&mut run).await.outcome, Outcome::Success(_)));
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn memory_growth_refused_by_the_system_is_a_host_error() {
    use rustix::process::{Pid, Resource, Rlimit, prlimit};

    // With a data segment, the engine maps memory differently.
    for data in ["", r#"(data (i32.const 0) "x")"#] {
        let fixture = Fixture::new();
        let (mut slot, pid) = fixture.warm_slot().await;
        let pid = Pid::from_raw(pid.cast_signed());
        prlimit(pid, Resource::Data, Rlimit { current: Some(1 << 30), maximum: Some(1 << 30) })
            .unwrap();
        let mut spec = fixture.wat_spec(&format!(
            r#"(module (memory (export "memory") 1) {data}
                 (func (export "_start") (drop (memory.grow (i32.const 30000)))))"#
        ));
        spec.limits.memory_bytes = 4 << 30;
        let report = run(&mut slot, &spec).await;
        assert_eq!(host_error(&report).kind, HostErrorKind::Memory);
    }
}

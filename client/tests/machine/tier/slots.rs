//! The compiler's process, and the sealed slot.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use manyhands_test_support::slots::{command, outputs, run_spec};
use manyhands_worker::internal::{OptimiseSpec, Optimiser};
use manyhands_worker::sandbox::{Content, Outcome, RunReport};
use manyhands_worker::slots::{
    InputFile, Priority, RunSpec, Slot, SlotCommand, SlotEvent, TierMode,
};

use super::{clang, fake_clang};

/// Mixes its standard input for 300 steps, and prints 2 MiB.
const MIXER: &str = r#"(module
    (import "wasi_snapshot_preview1" "fd_read" (func $read (param i32 i32 i32 i32) (result i32)))
    (import "wasi_snapshot_preview1" "fd_write" (func $write (param i32 i32 i32 i32) (result i32)))
    (memory (export "memory") 33) (global $steps (mut i32) (i32.const 0))
    (data (i32.const 0) "\10\00\00\00\00\00\20\00")
    (func (export "manyhands_step") (result i32) (local $i i32)
        (drop (call $read (i32.const 0) (i32.const 0) (i32.const 1) (i32.const 8)))
        (loop (i64.store (i32.const 16) (i64.mul (i64.load (i32.const 16)) (i64.const 3)))
            (br_if 0 (local.tee $i (i32.add (local.get $i) (i32.const 4096)))))
        (global.set $steps (i32.add (global.get $steps) (i32.const 1)))
        (if (i32.lt_u (global.get $steps) (i32.const 300)) (then (return (i32.const 0))))
        (drop (call $write (i32.const 1) (i32.const 0) (i32.const 1) (i32.const 8)))
        (i32.const 1)))"#;

fn block_on<T>(future: impl Future<Output = T>) -> T {
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(future)
}

fn slot_command(folder: &Path) -> SlotCommand {
    SlotCommand { priority: Priority::Inherited, ..command(folder) }
}

async fn optimise(folder: &Path, run: &RunSpec, clang: PathBuf) -> Result<(), String> {
    let spec = OptimiseSpec {
        module_path: run.module_path.clone(),
        module_digest: run.module_digest,
        functions: [2].into(),
        clang,
        cpu_max: Duration::from_secs(3),
        idle_max: Duration::from_secs(10),
        memory_bytes: 1 << 30,
    };
    let mut optimiser = Optimiser::start(&slot_command(folder), spec).await.unwrap();
    optimiser.wait().await.map_err(|error| error.to_string())?;
    optimiser.finish().await.map_err(|error| error.to_string())
}

/// Returns the report, after a drain at the first checkpoint if `drains`.
async fn finish(slot: &mut Slot, spec: &RunSpec, drains: bool) -> RunReport {
    let mut run = slot.start(spec).await.unwrap();
    loop {
        match run.next().await.unwrap() {
            SlotEvent::Checkpointed(_) if drains => run.control().drain().await,
            SlotEvent::Ended(report) => return report,
            _ => {}
        }
    }
}

pub(crate) fn sealed_slot_gets_its_files_from_the_worker_and_serves_one_job() -> Result<(), String>
{
    let (clang, folder) = (clang()?, tempfile::tempdir().unwrap());
    let (folder, input) = (folder.path(), b"12345678");
    let mut spec = run_spec(folder, &wat::parse_str(MIXER).unwrap());
    let (host_path, digest) = (folder.join("input"), blake3::hash(input).into());
    fs::write(&host_path, input).unwrap();
    let guest_path = InputFile::STDIN.to_owned();
    spec.inputs.push(InputFile { guest_path, host_path, digest, key: None, is_common: false });
    (spec.checkpoint_folder, spec.wants_state_hash) = (Some(folder.to_owned()), true);
    let sealed = |job| TierMode::Optimised { manifest: [job; 32], generation: 0 };
    block_on(async {
        let mut slot = Slot::new(slot_command(folder));
        let expected = finish(&mut slot, &spec, false).await;
        spec.tier = sealed(1);
        assert!(slot.start(&spec).await.is_err(), "there is no code yet");
        optimise(folder, &spec, clang).await.unwrap();

        let interrupted = RunSpec { checkpoint_interval: Duration::ZERO, ..spec.clone() };
        let outcome = finish(&mut slot, &interrupted, true).await.outcome;
        let Outcome::Drained(checkpoint) = outcome else { panic!("{outcome:?}") };
        let (first_process, resume) = (slot.process_id(), Some(checkpoint.path));
        let report = finish(&mut slot, &RunSpec { resume, ..spec.clone() }, false).await;
        assert_eq!(
            (report.state_hash, report.usage.work),
            (expected.state_hash, expected.usage.work)
        );
        let Content::File(output) = &outputs(&report)[0].content else { panic!("it is inline") };
        assert_eq!(blake3::hash(&fs::read(output).unwrap()), outputs(&expected)[0].digest);
        assert_eq!(slot.process_id(), first_process);

        spec.tier = sealed(2);
        finish(&mut slot, &spec, false).await;
        assert_ne!(slot.process_id(), first_process);
    });
    Ok(())
}

pub(crate) fn faulty_compiler_is_contained_and_leaves_no_code() -> Result<(), String> {
    clang()?;
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let spec = run_spec(folder, &wat::parse_str(MIXER).unwrap());
    let open = |path: &Path, flags| format!("open({path:?}, {flags}, 0600); perror(0); return 1;");
    for (body, expected) in [
        ("for (;;);".to_owned(), "compiling took more than 3.0 s"),
        ("char byte; read(2, &byte, 1);".to_owned(), "the compiler hung"),
        ("return *(volatile int *)0;".to_owned(), "SIGSEGV"),
        ("puts(\"nonsense\");".to_owned(), "output is invalid"),
        (
            "static char data[1 << 20]; for (;;) write(1, data, sizeof data);".to_owned(),
            "too large",
        ),
        ("fputs(malloc(2000000000) ? \"got\" : \"refused\", stderr);".to_owned(), "refused"),
        (open(&spec.module_path, "O_RDONLY"), "Permission denied"),
        (open(&folder.join("compiled/new"), "O_WRONLY | O_CREAT"), "Permission denied"),
        ("execl(\"/bin/true\", \"true\", NULL); perror(0);".to_owned(), "Permission denied"),
        ("socket(AF_INET, SOCK_STREAM, 0);".to_owned(), "SIGSYS"),
        ("fork();".to_owned(), "SIGSYS"),
    ] {
        let error = block_on(optimise(folder, &spec, fake_clang(folder, &body))).unwrap_err();
        assert!(error.contains(expected), "{body}: {error}");
    }
    let error = block_on(optimise(folder, &spec, folder.join("missing"))).unwrap_err();
    assert!(error.contains("No such file"), "{error}");
    // Only the bridged module is cached.
    assert_eq!(folder.join("compiled").read_dir().unwrap().count(), 1);
    Ok(())
}

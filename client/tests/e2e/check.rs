//! `manyhands check`: the comparison with a native build, and the diagnostics. Modules are written
//! in WAT and shell scripts stand in for native programs, so that no test needs a compiler.

mod causes;

use std::fs;
use std::io::Read as _;
use std::os::unix::fs::PermissionsExt as _;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::{Value, json};
use tempfile::TempDir;

const NATIVE: &str = "check job.toml --native native";

/// A folder with `job.toml`, `program.wasm` and the script `native`.
struct Project(TempDir);

impl Project {
    /// `body` is the module's `_start`, and `data` its memory from address 1024.
    fn new(job: &str, body: &str, data: &str, script: &str) -> Self {
        let module = format!(
            r#"(module
            (import "wasi_snapshot_preview1" "fd_write"
                (func $fd_write (param i32 i32 i32 i32) (result i32)))
            (import "wasi_snapshot_preview1" "path_open"
                (func $path_open (param i32 i32 i32 i32 i32 i64 i64 i32 i32) (result i32)))
            (import "wasi_snapshot_preview1" "proc_exit" (func $exit (param i32)))
            (memory (export "memory") 1) (data (i32.const 1024) "{}")
            ;; Writes in two buffers, as the C library splits its messages.
            (func $write (param $fd i32) (param $at i32) (param $length i32)
                (i32.store (i32.const 0) (local.get $at)) (i32.store (i32.const 4) (i32.const 1))
                (i32.store (i32.const 8) (i32.add (local.get $at) (i32.const 1)))
                (i32.store (i32.const 12) (i32.sub (local.get $length) (i32.const 1)))
                (drop (call $fd_write (local.get $fd) (i32.const 0) (i32.const 2) (i32.const 16))))
            (func $create (param $at i32) (param $length i32) (result i32)
                (i32.store (i32.const 20) (i32.const -1))
                (drop (call $path_open (i32.const 6) (i32.const 0) (local.get $at)
                    (local.get $length) (i32.const 1) (i64.const 64) (i64.const 0) (i32.const 0)
                    (i32.const 20)))
                (i32.load (i32.const 20)))
            (func (export "_start") {body}))"#,
            data.escape_default()
        );
        let project = Self(tempfile::tempdir().unwrap());
        project.write("program.wasm", wat::parse_str(module).unwrap());
        project.write("job.toml", format!("name = \"j\"\nmodule = \"program.wasm\"\n{job}\n"));
        project.write("native", format!("#!/bin/sh\n{script}\n"));
        fs::set_permissions(project.path("native"), fs::Permissions::from_mode(0o755)).unwrap();
        fs::create_dir(project.path("tmp")).unwrap();
        project
    }

    /// A project whose module writes each text to a descriptor or new file, then runs `end`.
    fn writing(job: &str, writes: &[(&str, &str)], end: &str, script: &str) -> Self {
        let (mut body, mut data) = (String::new(), String::new());
        let mut add_data = |text: &str| {
            data.push_str(text);
            format!("(i32.const {}) (i32.const {})", 1024 + data.len() - text.len(), text.len())
        };
        for (target, text) in writes {
            let fd = match target.parse::<u32>() {
                Ok(fd) => format!("(i32.const {fd})"),
                Err(_) => format!("(call $create {})", add_data(target)),
            };
            body.push_str(&format!("(call $write {fd} {})", add_data(text)));
        }
        Self::new(job, &format!("{body} {end}"), &data, script)
    }

    fn printing(job: &str, text: &str, script: &str) -> Self {
        Self::writing(job, &[("1", text)], "", script)
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn write(&self, name: &str, content: impl AsRef<[u8]>) {
        fs::write(self.path(name), content).unwrap();
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).unwrap()
    }

    fn command(&self, line: &str) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_manyhands"));
        command.args(line.split(' ')).current_dir(self.path("")).stdin(Stdio::null());
        command.env("TMPDIR", self.path("tmp")).env("NOT_INHERITED", "1");
        command
    }

    /// Runs `manyhands`, asserts its exit code and parts of its output, and returns the output.
    #[track_caller]
    fn expect(&self, line: &str, code: i32, parts: &[&str]) -> String {
        let output = self.command(line).output().unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert_eq!(output.status.code(), Some(code), "{text}");
        for part in parts {
            assert!(text.contains(part), "`{part}` is not in:\n{text}");
        }
        text
    }

    fn json(&self, line: &str) -> Value {
        serde_json::from_slice(&self.command(line).arg("--json").output().unwrap().stdout).unwrap()
    }
}

#[test]
fn native_program_gets_the_unit_and_only_copies_of_its_inputs() {
    let job = r#"
        args = ["/in/data/a.txt", "--to=/out/b.txt"]
        env = { MODE = "fast" }
        stdin = { file = "a.txt" }
        input = [{ file = "a.txt", path = "data/a.txt" }]
        outputs = ["**/*.txt"]"#;
    let script = r#"cat - "$1" data/a.txt
        echo " $1 $MODE $OMP_NUM_THREADS $HOME $TMPDIR $NOT_INHERITED"
        echo damage >"$1"; echo b >"${2#--to=}"; echo c >c.txt; echo unnamed >d.log"#;
    let printed = "AAA /in/data/a.txt fast 1 /home /tmp \n";
    let writes = [("1", printed), ("out/b.txt", "b\n"), ("c.txt", "c\n")];
    let project = Project::writing(job, &writes, "", script);
    project.write("a.txt", "A");
    project.expect(&format!("{NATIVE} --keep kept"), 0, &["unit 0    identical", "too short", "✓"]);
    assert_eq!(project.read("a.txt"), "A");
    for name in ["c.txt", "unit-0/sandbox/c.txt", "unit-0/native/c.txt"] {
        assert_eq!(project.read(&format!("kept/{name}")), "c\n");
    }
    assert_eq!(fs::read_dir(project.path("tmp")).unwrap().count(), 0);
}

#[test]
fn absolute_paths_stay_in_the_scratch_folder() {
    let outside = tempfile::NamedTempFile::new_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let job = format!(
        "args = ['/b.txt', '/a|b/', '/dev/null', '{}']\noutputs = ['b.txt']\nprofile = 3",
        outside.path().display()
    );
    let script = r#"echo b >"$1"; echo "$2" 2>"$3"; echo damage >"$4"; true"#;
    Project::writing(&job, &[("1", "/a|b/\n"), ("b.txt", "b\n")], "", script).expect(
        NATIVE,
        0,
        &[],
    );
    assert_eq!(fs::read(outside.path()).unwrap(), b"");
}

#[test]
fn relative_search_paths_keep_their_meaning() {
    let project = Project::printing("", "x", "helper");
    fs::copy(project.path("native"), project.path("tmp/helper")).unwrap();
    project.write("tmp/helper", "#!/bin/sh\nprintf x");
    let output = project.command(NATIVE).env("PATH", "tmp").output().unwrap();
    assert!(output.status.success(), "{output:?}");
}

#[test]
fn samples_are_the_first_middle_and_last_unit() {
    let job = "args = [\"{n}\"]\naxis = [{ name = \"n\", range = { start = 0, end = 8 } }]";
    let project = Project::printing(job, "head\nsum 0\n", "echo head; echo sum $(($1 / 8))");
    let difference = "stdout: 1 line differs, first at line 2, column 5";
    let parts = ["unit 4    identical", difference, "native   sum 1", "run agrees", "on unit 8"];
    assert!(!project.expect(NATIVE, 1, &parts).contains('✓'));
    let units = |options: &str| {
        let row = project.json(&format!("{NATIVE} --ignore sum {options}"));
        let samples = row["native"]["samples"].as_array().unwrap();
        samples.iter().map(|sample| sample["unit"].as_u64().unwrap()).collect::<Vec<_>>()
    };
    assert_eq!(units("--samples 5"), [0, 2, 4, 6, 8]);
    assert_eq!(units("--set n=7"), [7]);
    assert_eq!(units("--unit 0"), [0]);
}

#[test]
fn spacing_and_spelling_of_numbers_do_not_matter() {
    let project = Project::printing("", " 3 .5 1D0\n", "echo '     3  0.500000000   1.0000   '");
    let expected = ["within the tolerance", "1 line differs in how numbers are printed"];
    project.expect(&format!("{NATIVE} --tolerance 0"), 0, &expected);
}

#[test]
fn rounding_passes_unless_the_tolerance_is_zero() {
    let project = Project::printing("", "e = 2.718281828\n", "echo e = 2.718281830");
    project.expect(NATIVE, 0, &["within the tolerance", "largest relative difference 7.4e-10"]);
    let row = project.json(&format!("{NATIVE} --tolerance 0"));
    assert_eq!(row["native"]["agreement"], "different");
    assert_eq!(
        row["native"]["samples"][0]["outputs"][0]["first_difference"]["native"],
        json!({ "line": 1, "column": 5, "text": "e = 2.718281830" })
    );
}

#[test]
fn one_sided_and_binary_files_differ() {
    let writes = [("a.dat", "a"), ("c.dat", "\0ab")];
    let script = r"echo b >b.dat; printf '\0ac' >c.dat";
    Project::writing("outputs = [\"*.dat\"]", &writes, "", script).expect(
        NATIVE,
        1,
        &[
            "a.dat: only the sandbox",
            "b.dat: only the native",
            "1 byte differs, first at byte offset 2",
        ],
    );
}

#[test]
fn long_log_is_shortened() {
    let log = (1..=500).map(|it| it.to_string() + "\n").collect::<String>();
    let project = Project::writing("", &[("2", &log)], "", "");
    let text =
        project.expect("check job.toml", 0, &[" 10\n", "… 470 more lines", " 481\n", " 500\n"]);
    assert!(!text.contains(" 250\n"), "{text}");
    let failing = Project::writing("", &[("2", &log)], "(call $exit (i32.const 3))", "");
    let text = failing.expect("check job.toml", 1, &["code 3; standard error: …\n", "496\n"]);
    assert!(!text.contains("400\n"), "{text}");
}

#[test]
fn difference_after_a_banner_is_shown() {
    let project = Project::printing("", "a\nb\nc\nd\n", r"printf 'banner\na\nb\nx\nd\n'");
    project.expect(
        NATIVE,
        1,
        &["2 lines differ", "native   banner", "next difference at line 3", "native   x"],
    );
}

#[test]
fn outputs_can_be_masked_or_skipped_but_not_all() {
    let writes = [("1", "7 TIME=0\n"), ("a.txt", "a\n")];
    let project =
        Project::writing("outputs = ['*.txt']", &writes, "", "echo 7 TIME=1; echo a >a.txt");
    project.expect(&format!("{NATIVE} --mask TIME="), 0, &["apart from ignored text"]);
    project.expect(&format!("{NATIVE} --skip stdout"), 0, &["skipped   stdout", "identical"]);
    project.expect(&format!("{NATIVE} --skip a.txt"), 1, &["stdout: 1 line differs"]);
    project.expect(&format!("{NATIVE} --skip stdout --skip *.txt"), 1, &["leaves nothing"]);
}

#[test]
fn difference_after_a_stubbed_call_points_to_the_stub() {
    let writes = [("2", "manyhands: stub: fork: fails\n"), ("1", "1\n")];
    let text = Project::writing("", &writes, "", "echo 2").expect(NATIVE, 1, &[]);
    assert!(text.lines().next_back().unwrap().contains("unsupported calls"), "{text}");
    assert!(!text.contains("--sanitize"), "{text}");
}

#[test]
fn fatal_message_of_the_library_is_the_error() {
    let writes = [("2", "noise\n50%"), ("2", "manyhands: null pointer: written\n")];
    let parts = ["error: null pointer: written\n", "sandbox  stopped: null pointer"];
    let text = Project::writing("", &writes, "unreachable", "").expect(NATIVE, 1, &parts);
    assert!(!text.contains("unreachable"), "{text}");
    let writes = [("2", "manyhands: stub: fork: fails\n")];
    Project::writing("", &writes, "unreachable", "").expect("check job.toml", 1, &["unreachable"]);
}

#[test]
fn access_out_of_bounds_suggests_a_stack_overflow() {
    let project = Project::new("", "(i32.store (i32.const -16) (i32.const 0))", "", "");
    project.expect("check job.toml", 1, &["out of bounds", "stack-size=BYTES", "--sanitize"]);
}

#[test]
fn output_with_the_name_of_a_sandbox_folder_is_explained() {
    for (name, end) in [("out", "(call $exit (i32.const 1))"), ("tmp", ""), ("dev", "")] {
        let project = Project::new(&format!("outputs = ['{name}']"), end, "", "");
        project.expect("check job.toml", 1, &[&format!("lists `{name}`"), "has a subfolder"]);
    }
}

#[test]
fn empty_standard_output_is_kept_for_both_sides() {
    let project = Project::new("", "", "", "");
    project.expect(&format!("{NATIVE} --keep kept"), 0, &[]);
    for side in ["sandbox", "native"] {
        assert_eq!(project.read(&format!("kept/unit-0/{side}/stdout")), "");
    }
}

#[test]
fn exit_status_is_compared() {
    let script = "echo 42; echo no licence >&2; exit 10";
    let parts = ["native program exited with code 10", "no licence"];
    Project::printing("", "42\n", script).expect(NATIVE, 1, &parts);
    Project::printing("env = { MANYHANDS_SUCCESS = \"10 20\" }", "42\n", script).expect(
        NATIVE,
        0,
        &["identical"],
    );
    Project::printing("", "42\n", "kill -TERM $$").expect(NATIVE, 1, &["killed by signal 15"]);
    Project::new("", "(call $exit (i32.const 3))", "", "").expect(
        NATIVE,
        1,
        &["sandbox  exited with code 3", "native   succeeded"],
    );
}

#[test]
fn limits_stop_a_native_program() {
    let job = "limits = { cpu = \"1 s\" }";
    Project::printing(job, "x", "sleep 600").expect(NATIVE, 1, &["`limits.cpu`"]);
    let flood = "head -c 3000000 /dev/zero";
    for script in
        [flood.to_owned(), format!("{flood}; sleep 600"), format!("{flood} >f; sleep 600")]
    {
        let project = Project::printing("limits = { output = \"1 MiB\" }", "x", &script);
        project.expect(NATIVE, 1, &["`limits.output`"]);
    }
    Project::printing("", "x", &format!("{flood} >&2; printf x")).expect(NATIVE, 0, &[]);
}

#[test]
fn interrupt_kills_the_native_processes_and_removes_their_folder() {
    let project = Project::printing("", "x", "");
    nix::unistd::mkfifo(&project.path("fifo"), nix::sys::stat::Mode::S_IRWXU).unwrap();
    let script =
        format!("#!/bin/sh\n(sleep 60; echo survived) >'{}'", project.path("fifo").display());
    project.write("native", script);
    let mut check = project.command(NATIVE).spawn().unwrap();
    // Opening blocks until the script's child starts; reading blocks until it exits.
    let mut fifo = fs::File::open(project.path("fifo")).unwrap();
    kill(Pid::from_raw(check.id().cast_signed()), Signal::SIGINT).unwrap();
    assert_eq!(check.wait().unwrap().code(), Some(130));
    assert_eq!(fifo.read_to_end(&mut Vec::new()).unwrap(), 0);
    assert_eq!(fs::read_dir(project.path("tmp")).unwrap().count(), 0);
}

#[test]
fn unusable_programs_and_options_are_refused() {
    let project = Project::printing("", "x", "printf x");
    for (arguments, message) in [
        ("--native absent", "in the current folder or on PATH"),
        ("--native ./true", "no such file"),
        ("--native tmp/", "a folder"),
        ("--native job.toml", "not executable"),
        ("--native program.wasm", "WebAssembly"),
        ("--native native --samples 0", "from 1 to"),
        ("--native native --tolerance nan", "at least 0 and less than 1"),
        ("--native native --ignore=", "text without line breaks"),
        ("--native native --unit 1", "unit 1 does not exist"),
        ("--ignore x", "--native"),
    ] {
        project.expect(&format!("check job.toml {arguments}"), 2, &[message]);
    }
    Project::new("", "", "", "").expect("check job.toml --native true", 0, &["neither run wrote"]);
    project.expect("check job.toml", 0, &["✓ two runs", "hint: `--native PROGRAM`"]);
}

#[test]
fn stubs_are_shown_once_however_long_the_log() {
    let (stub, noise) = ("manyhands: stub: fork: fails\n", "noise\n".repeat(1_000));
    let hidden = "manyhands: stub: popen: \x1b[2J\n";
    let writes = [stub, &noise, "partial", hidden, &noise, stub].map(|text| ("2", text));
    let project = Project::writing("limits = { log = \"1 KiB\" }", &writes, "", "");
    let parts = ["call to popen", "MANYHANDS_STRICT", "see the 2 warnings"];
    let text = project.expect("check job.toml", 0, &parts);
    assert_eq!(text.matches("fork: fails").count(), 1, "{text}");
    assert!(!text.contains(['✓', '\x1b']), "{text}");
    let row = project.json("check job.toml");
    assert_eq!(row["findings"][0], json!({ "kind": "stub", "text": "fork: fails", "unit": 0 }));
    assert!(!row["log"].as_str().unwrap().contains("popen"));
}

#[test]
fn sanitizer_finding_fails_the_check() {
    let writes = [("2", "manyhands: sanitizer: a.c:3:9: overflow\n")];
    for end in ["", "unreachable"] {
        let project = Project::writing("", &writes, end, "");
        let text = project.expect("check job.toml", 1, &["sanitizer a.c:3:9: overflow"]);
        assert_eq!(text.matches("a.c:3:9").count(), 1, "{text}");
    }
}

#[test]
fn refused_allocation_is_reported_after_success() {
    let grow = |pages| format!("(drop (memory.grow (i32.const {pages})))");
    let parts = ["failed at the memory limit of 16", "raise `memory`", "see the warning"];
    Project::new("memory = \"16 MiB\"", &grow(256), "", "").expect("check job.toml", 0, &parts);
    Project::new("memory = \"16 MiB\"", &grow(255), "", "").expect("check job.toml", 0, &["✓"]);
}

#[test]
fn refusal_that_the_library_reports_too_is_one_warning() {
    let writes = [("2", "manyhands: memory: NULL\n")];
    Project::writing("", &writes, "", "").expect("check job.toml", 0, &["warning   NULL"]);
    let project = Project::writing("", &writes, "(drop (memory.grow (i32.const 9999)))", "");
    assert!(!project.expect("check job.toml", 0, &["see the warning above"]).contains("NULL"));
}

#[test]
fn file_outside_the_writable_folders_suggests_profile_3() {
    let project = |job, name| Project::writing(job, &[(name, "42")], "", "");
    project("", "scratch.dat").expect("check job.toml", 0, &["`scratch.dat`", "`profile = 3`"]);
    project("profile = 3", "scratch.dat").expect("check job.toml", 0, &["✓"]);
    project("", "tmp/scratch.dat").expect("check job.toml", 0, &["✓"]);
}

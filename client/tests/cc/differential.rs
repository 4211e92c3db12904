//! Builds each program of `toolchain/libc/tests/{native,loud}` and runs it in the sandbox, with
//! `-m64` and with `-m32`.
//!
//! A program in `native` must print and exit like its build by GCC with glibc, and report no stub.
//! A program in `loud` makes an unsupported call, which its log must report. Comment lines in a
//! program configure its test:
//!
//! - `// flags: -fopenmp -std=c++17` for both compilers, and `// args: -v x` for both runs;
//! - `// log: TEXT`, once for each text that the sandbox's log must contain;
//!   `// log -m32: TEXT` applies to one ABI;
//! - `// only: -m64`, if the program is for one ABI;
//! - `// fails`, if a `loud` program must end with an error.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use libtest_mimic::Trial;
use manyhands::cc::tools::{SearchPaths, Tools};
use manyhands_test_support::trial::{self, needs_full_run, needs_libcxx, needs_sysroot};

const MANYHANDS: &str = env!("CARGO_BIN_EXE_manyhands");

/// The programs that every run also builds with `-m32`, one for each part of its libraries. The
/// others need `MANYHANDS_TEST_FULL` for that, unless they have no 64-bit build.
const QUICK_WITH_M32: [&str; 10] = [
    "loud/system_calls.c",
    "loud/threads_deadlock.c",
    "native/cxx_exceptions.cc",
    "native/cxx_futures.cc",
    "native/files.c",
    "native/floating_point.c",
    "native/openmp.c",
    "native/printf.c",
    "native/signals.c",
    "native/threads.c",
];

/// A test, which returns an error if this machine lacks a tool that it needs.
type Test = fn(&Program) -> Result<(), String>;

pub(crate) fn trials() -> Vec<Trial> {
    let tests = Path::new(env!("CARGO_MANIFEST_DIR")).join("../toolchain/libc/tests");
    assert!(QUICK_WITH_M32.iter().all(|name| tests.join(name).is_file()));
    let mut trials = Vec::new();
    for (kind, test) in [("native", matches_native as Test), ("loud", reports_its_limit)] {
        for entry in fs::read_dir(tests.join(kind)).unwrap() {
            let path = entry.unwrap().path();
            let source = fs::read_to_string(&path).unwrap();
            for abi in ["-m64", "-m32"] {
                let program = Program { path: path.clone(), source: source.clone(), abi };
                if program.settings("only:").any(|it| it != abi) {
                    continue;
                }
                let name = format!("{kind}::{}{abi}", path.file_name().unwrap().display());
                trials.push(trial::new(&name, move || program.run(test)));
            }
        }
    }
    trials.sort_by(|one, other| one.name().cmp(other.name()));
    trials
}

fn matches_native(program: &Program) -> Result<(), String> {
    if !cfg!(all(target_os = "linux", target_env = "gnu", target_arch = "x86_64")) {
        return Err("the reference is glibc on x86-64".into());
    }
    let compiler = if program.is_cxx() { "g++" } else { "gcc" };
    Command::new(compiler).arg("--version").output().map_err(|it| format!("{compiler}: {it}"))?;
    let native = program.build_and_run(&[compiler], &[]);
    let grid = program.run_on_grid();
    let log = String::from_utf8_lossy(&grid.stderr);
    let [expected, printed] = [&native, &grid].map(|it| String::from_utf8_lossy(&it.stdout));
    assert!(!expected.is_empty(), "the native program prints nothing: {native:?}");
    for (expected, printed) in expected.lines().zip(printed.lines()) {
        assert_eq!(printed, expected, "the sandbox (left) differs from the native program\n{log}");
    }
    assert!(grid.stdout == native.stdout, "printed:\n{printed}\nexpected:\n{expected}\n{log}");
    assert_eq!(grid.status.code(), native.status.code(), "{log}");
    assert!(!log.contains("manyhands: "), "a supported call was reported as a stub:\n{log}");
    Ok(())
}

#[expect(clippy::unnecessary_wraps, reason = "must match the signature of `Test`")]
fn reports_its_limit(program: &Program) -> Result<(), String> {
    let grid = program.run_on_grid();
    let log = String::from_utf8_lossy(&grid.stderr);
    assert!(program.settings("log:").next().is_some(), "the program has no `// log:` line");
    let for_abi = format!("log {}:", program.abi);
    for text in program.settings("log:").chain(program.settings(&for_abi)) {
        assert!(log.contains(text), "`{text}` is not in the log:\n{log}");
    }
    assert_eq!(grid.status.success(), program.settings("fails").next().is_none(), "{log}");
    Ok(())
}

struct Program {
    path: PathBuf,
    source: String,
    /// The option that selects the ABI.
    abi: &'static str,
}

impl Program {
    fn run(&self, test: Test) -> Result<(), String> {
        if !self.is_quick() {
            needs_full_run()?;
        }
        self.needs_libraries()?;
        test(self)
    }

    fn is_quick(&self) -> bool {
        self.abi == "-m64"
            || self.settings("only:").next().is_some()
            || QUICK_WITH_M32.iter().any(|name| self.path.ends_with(name))
    }

    fn needs_libraries(&self) -> Result<(), String> {
        Tools::find(&SearchPaths::detect()).map_err(|missing| missing.to_string())?;
        if self.abi == "-m64" {
            return needs_sysroot(MANYHANDS);
        }
        let downloaded = ["<barrier>", "<filesystem>", "<future>", "<shared_mutex>"];
        if downloaded.iter().any(|header| self.source.contains(header)) {
            needs_libcxx(MANYHANDS)?;
        }
        Ok(())
    }

    fn is_cxx(&self) -> bool {
        self.path.extension().is_some_and(|it| it == "cc")
    }

    /// The rest of each line that begins with `// KEY`.
    fn settings<'a>(&'a self, key: &'a str) -> impl Iterator<Item = &'a str> {
        let rest = move |line: &'a str| line.strip_prefix("// ")?.strip_prefix(key);
        self.source.lines().filter_map(rest).map(str::trim)
    }

    fn run_on_grid(&self) -> Output {
        let compiler = if self.is_cxx() { "c++" } else { "cc" };
        self.build_and_run(&[MANYHANDS, compiler, self.abi], &[MANYHANDS, "cc-run"])
    }

    /// Builds the program and runs it in an empty folder, through `runner` if there is one.
    fn build_and_run(&self, compiler: &[&str], runner: &[&str]) -> Output {
        let scratch = tempfile::tempdir().unwrap();
        let (binary, folder) = (scratch.path().join("program"), scratch.path().join("run"));
        fs::create_dir(&folder).unwrap();
        let words = |key| self.settings(key).flat_map(str::split_whitespace);
        let mut build = Command::new(compiler[0]);
        build.args(&compiler[1..]).arg("-O2").arg(&self.path).args(words("flags:"));
        let built = build.args(["-lm", "-o"]).arg(&binary).output().unwrap();
        assert!(built.status.success(), "{}", String::from_utf8_lossy(&built.stderr));
        let line: Vec<&str> = runner.iter().copied().chain(binary.to_str()).collect();
        let mut run = Command::new(line[0]);
        run.args(&line[1..]).args(words("args:")).current_dir(folder).stdin(Stdio::null());
        run.env_clear().envs([("TZ", "UTC"), ("LANG", "C.UTF-8")]).output().unwrap()
    }
}

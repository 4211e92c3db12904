//! Tests the error messages for invalid job files.

use super::{COMMAND, Folder};

/// Asserts that a job file with `rest` from line 3 on fails at `line` with the `expected` text.
#[track_caller]
fn check(folder: &Folder, rest: &str, line: usize, expected: &str) {
    let error = folder.job(rest).unwrap_err();
    assert_eq!(error.place.line, Some(line), "{error}");
    let text = error.to_string();
    assert!(text.contains(expected), "{text}");
    assert!(text.contains("job.toml:"), "{text}");
}

#[test]
fn errors_identify_unknown_keys() {
    let folder = Folder::new();
    check(&folder, "argz = []", 3, "unknown field `argz`, expected one of `name`");
    check(&folder, "[limits]\ncpus = \"1 h\"", 4, "unknown field `cpus`");
    check(&folder, "[[axis]]\nname = \"p\"\nvalue = [1]", 5, "unknown field `value`");
}

#[test]
fn errors_identify_missing_and_mistyped_keys() {
    let folder = Folder::new();
    let error = folder.text("module = \"a.wasm\"").unwrap_err().to_string();
    assert!(error.contains("missing field `name`"), "{error}");
    check(&folder, "args = \"x\"", 3, "expected a list in square brackets");
    check(&folder, "kind = \"service\"", 3, "expected `command` or `step`");
    check(&folder, "name = \"again\"", 3, "duplicate key");
    check(&folder, "args = [", 3, "");
}

#[test]
fn invalid_quantity_errors_include_the_key() {
    let folder = Folder::new();
    check(&folder, "memory = \"64\"", 3, "memory: `64` has a missing or unknown unit");
    check(&folder, "memory = \"much\"", 3, "memory: `much` is not a size");
    check(&folder, "[limits]\ndeadline = \"1 fortnight\"", 4, "limits.deadline: `1 fortnight`");
}

#[test]
fn out_of_range_errors_show_the_bounds() {
    let folder = Folder::new();
    check(&folder, "memory = '5 GiB'", 3, ": memory is 5 GiB; it must be between 64 KiB and 4 GiB");
    check(&folder, "[quorum]\nsize = 0", 4, ": quorum.size is 0; it must be between 1 and 16");
    let replicas = ": quorum.replicas is 2; it must be between 3 and 64";
    check(&folder, "[quorum]\nsize = 3\nreplicas = 2", 5, replicas);
    check(&folder, "[quorum]\nsize = 300", 4, "expected a whole number from 0 to 255");
    for (key, value, bounds) in [
        ("lease", "1 s", "10 s and 7 days"),
        ("deadline", "5 s", "10 s and 365 days"),
        ("deadline", "8761 h", "10 s and 365 days"),
        ("cpu", "0 ms", "1 ms and 365 days"),
        ("output", "4097 MiB", "1 B and 4 GiB"),
        ("log", "17 MB", "0 B and 16 MiB"),
    ] {
        let message = format!(": limits.{key} is {value}; it must be between {bounds}");
        check(&folder, &format!("[limits]\n{key} = '{value}'"), 4, &message);
    }
    let lease = "and 1 day (at most limits.deadline)";
    check(&folder, "[limits]\ndeadline = '1 day'\nlease = '3 days'", 5, lease);
    check(&folder, &format!("description = \"{}\"", "x".repeat(4_097)), 3, "the limit is 4096");
}

#[test]
fn empty_sweeps_are_rejected() {
    let folder = Folder::new();
    let empty = "[[axis]]\nname = \"p\"\n";
    check(&folder, &format!("{empty}values = []"), 3, "axis \"p\" has no values");
    check(&folder, &format!("{empty}range = {{ start = 2, end = 1 }}"), 3, "has no values");
    let zero_step = format!("{empty}range = {{ start = 1, end = 2, step = 0 }}");
    check(&folder, &zero_step, 3, "has no values");
}

#[test]
fn oversized_sweeps_are_rejected_without_expansion() {
    let folder = Folder::new();
    let axis = |name: &str, end: i64| {
        format!("[[axis]]\nname = \"{name}\"\nrange = {{ start = 1, end = {end} }}\n")
    };
    let sweep = axis("a", 100_000) + &axis("b", 101);
    check(&folder, &sweep, 3, "would have 10100000 units; the limit is 10000000");
    check(&folder, &axis("a", i64::MAX), 3, "the limit is 10000000");
}

#[test]
fn invalid_axes_and_axis_references_are_rejected() {
    let folder = Folder::new().file("f.dat", b"f");
    let axis = "[[axis]]\nname = \"p\"\n";
    check(&folder, axis, 3, "set exactly one of `values`, `range`, `files` and `table`");
    check(&folder, &format!("{axis}values = [1]\nfiles = \"*\""), 3, "exactly one of");
    check(&folder, &format!("{axis}values = [[1]]"), 5, "or a boolean, found an array");
    check(&folder, &format!("args = [\"{{q}}\"]\n{axis}values = [1]"), 3, "axis \"q\"");
    check(&folder, "args = [\"a\",\n\"{q\"]", 4, "is never closed");
    let twice = format!("{axis}values = [1]\n{axis}values = [2]");
    check(&folder, &twice, 6, "axis: \"p\" appears twice");
    let input = "[[input]]\npath = \"x\"\naxis = \"p\"\n";
    check(&folder, &format!("{input}{axis}values = [1]"), 3, "whose values are not files");
    check(&folder, "stdin = { axis = \"p\" }", 3, "which the job does not have");
    check(&folder, "stdin = {}", 3, "exactly one of `file` and `axis`");
}

#[test]
fn missing_files_and_invalid_inputs_are_rejected() {
    let folder = Folder::new().file("dir/x", b"x");
    check(&folder, "[[input]]\nfile = \"gone.dat\"", 4, "gone.dat: not found");
    check(&folder, "[[input]]\nfile = \"dir\"", 4, "is not a file");
    check(&folder, "[[input]]\nfiles = \"*.dat\"", 4, "no file matches `*.dat`");
    check(&folder, "[[axis]]\nname = \"f\"\nfiles = [\"dir/*\", \"*.fil\"]", 5, "`*.fil`");
    check(&folder, "[[input]]\nfiles = \"a[\"", 4, "invalid pattern `a[`");
    check(&folder, "[[input]]\npath = \"x\"", 3, "exactly one of `file`, `files` and `axis`");
    check(&folder, "[[input]]\naxis = \"p\"", 3, "`path` is missing");
}

#[test]
fn duplicate_input_paths_are_rejected() {
    let folder = Folder::new().file("a.dat", b"a").file("b.dat", b"b");
    let inputs =
        "[[input]]\npath = \"x\"\nfile = \"a.dat\"\n[[input]]\npath = \"x\"\nfile = \"b.dat\"\n";
    check(&folder, inputs, 6, "input.path: \"x\" appears twice");
}

#[test]
fn unsafe_paths_are_rejected() {
    let folder = Folder::new().file("a.dat", b"a");
    for path in ["../x", "/x", "a//b", "C:x", ""] {
        check(&folder, &format!("[[input]]\npath = \"{path}\"\nfile = \"a.dat\""), 3, "path");
        check(&folder, &format!("outputs = [\"{path}\"]"), 3, "path");
    }
}

#[test]
fn invalid_modules_are_rejected() {
    let wat = |text: &str| wat::parse_str(text).unwrap();
    let module = |bytes: &[u8]| Folder::new().file("a.wasm", bytes);
    let check = |folder: &Folder, expected: &str| {
        let error = folder.job("").unwrap_err();
        assert_eq!(error.place.line, Some(2));
        assert!(error.to_string().contains(expected), "{error}");
    };
    check(&module(b"#!/bin/sh"), "is not a WebAssembly module");
    check(&module(b""), "is not a WebAssembly module");
    check(&module(&wat(r#"(module (memory (export "memory") 1))"#)), "neither `_start`");
    let imports = r#"(module (import "env" "system" (func)) (memory (export "memory") 1)
        (func (export "_start")))"#;
    check(&module(&wat(imports)), "`env.system`");
    let threads = r#"(module (memory (export "memory") 1 1 shared) (func (export "_start")))"#;
    check(&module(&wat(threads)), "threads");
}

#[test]
fn kind_and_memory_must_match_the_module() {
    let folder = Folder::new();
    check(&folder, "kind = \"step\"", 3, "set to `step`, but the module is a command program");
    let large = COMMAND.replace("1)", "32)");
    let folder = folder.file("a.wasm", &wat::parse_str(large).unwrap());
    check(&folder, "memory = \"1 MiB\"", 3, "needs 2 MiB to start, but the limit is 1 MiB");
}

#[test]
fn missing_or_binary_job_file_is_rejected() {
    let folder = Folder::new().file("other", b"name = \"\xff\"");
    let read = |path: &str| {
        super::JobFile::read(&folder.path().join(path), super::SECRET).unwrap_err().to_string()
    };
    assert!(read("gone.toml").contains("gone.toml: not found"));
    let program = "a.wasm: this is a WebAssembly module, not a job file; write a job file with \
        `module = \"a.wasm\"`";
    assert!(read("a.wasm").contains(program), "{}", read("a.wasm"));
    assert!(read("other").contains("invalid text encoding at byte 8"), "{}", read("other"));
}

#[test]
fn deadline_below_the_default_lease_shortens_the_lease() {
    let job = Folder::new().job("[limits]\ndeadline = '20 s'").unwrap();
    assert_eq!(job.manifest.draft().policy.lease_ms.0, 20_000);
}

#[test]
fn errors_use_job_file_keys() {
    let folder = Folder::new().file("t.csv", b"a,,b\n1,2,3\n");
    let input = "[[input]]\nfile = 't.csv'\n";
    for (text, line, expected) in [
        ("profile = 2\nenv = { A = 1 }", 3, ": profile is 2, but"),
        ("[[axis]]\nname = ''\nvalues = [1]", 3, ": axis.name is empty"),
        ("[[axis]]\ntable = 't.csv'", 3, ": axis.table: a column's name is empty"),
        (&"[[axis]]\nname = 'p'\nvalues = [1]\n".repeat(9), 3, ": axis has 9 entries"),
        (&format!("{input}path = '../x'"), 3, ": input.path: "),
        ("[[input]]\npath = 'x'\naxis = 'p'", 3, ": input[\"x\"] refers to"),
        ("limits = 5", 3, "expected a `[limits]` table"),
        ("quorum = 2", 3, "expected a `[quorum]` table"),
        ("stdin = 'a'", 3, "expected `stdin = { file"),
        ("input = ['a']", 3, "expected an `[[input]]` table"),
        ("axis = [1]", 3, "expected an `[[axis]]` table"),
        ("[axis]\nname = 'p'", 3, "double brackets"),
        ("env = 1", 3, "`env = {"),
        ("kind = 1", 3, "kind: expected"),
        ("[[axis]]\nfiles = 1", 4, "files: expected a pattern"),
        ("[[axis]]\nrange = '1..3'", 4, "expected `range = { start"),
    ] {
        check(&folder, text, line, expected);
    }
}

#[test]
fn restrictions_cannot_be_dropped_by_omission() {
    let folder = Folder::new();
    let stages = "[[stage]]\nname = 'a'\nhosts = 'lab'\n[[stage]]\nname = 'b'\nstdin.stage = 'a'";
    check(&folder, stages, 8, "the stage `a` runs only on the group `lab`");
    check(&folder, "[[stage]]\nname = 'a'\nconfidential = true", 5, "the whole workflow");
    check(&folder, "confidential = true\npublic.title = 'x'", 3, "cannot have a [public] table");
    check(&folder, "hosts = 'lab*'", 3, "a group's name");
}

#[test]
fn keys_of_native_jobs_and_of_modules_do_not_mix() {
    let folder = Folder::new();
    check(&folder, "cores = 2", 3, "`cores` needs `command`");
    check(&folder, "image = 'environment.yml'", 3, "`image` needs `command`");
    check(&folder, "command = 'true'", 2, "`module` cannot be used with `command`");
    for (line, expected) in [
        ("args = ['1']", "put the arguments into `command`"),
        ("confidence = '99 %'", "honest hosts may get different native results"),
    ] {
        let error = folder.text(&format!("name = 'j'\ncommand = 'true'\n{line}")).unwrap_err();
        assert_eq!(error.place.line, Some(3), "{error}");
        assert!(error.to_string().contains(expected), "{error}");
    }
}

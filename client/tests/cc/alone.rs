//! Links and runs each function of `toolchain/libc` in a program that calls nothing else.
//!
//! A larger program could hide a missing dependency, because other functions link it in.

use std::collections::{BTreeMap, BTreeSet};
use std::process::Command;
use std::sync::Mutex;
use std::thread;

use manyhands::cc::tools::{SearchPaths, Tools};
use manyhands_test_support::campaign_size;
use manyhands_test_support::trial::needs_full_run;

use crate::Folder;

const HEADER: &str = include_str!("../../../toolchain/libc/tests/alone.h");
const CALLS: &str = include_str!("../../../toolchain/libc/tests/alone.txt");

pub(crate) fn every_library_function_works_alone() -> Result<(), String> {
    run_all("-m64")
}

pub(crate) fn every_library_function_works_alone_with_m32() -> Result<(), String> {
    needs_full_run()?;
    run_all("-m32")
}

/// The list of functions always comes from the 32-bit library, which is an archive of its own.
fn run_all(abi: &str) -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write("alone.h", HEADER);
    folder.manyhands(&format!("cc {abi} -fno-builtin -c -x c-header alone.h -o alone.pch"));
    let functions = functions(&folder)?;
    assert!(functions["strtod"] && !functions["rand"], "{functions:?}");
    let calls = calls();
    let is_public = |name: &&String| !name.starts_with('_') && !name.starts_with("manyhands_");
    let public: BTreeSet<&str> = functions.keys().filter(is_public).map(String::as_str).collect();
    let listed: BTreeSet<&str> = calls.keys().copied().collect();
    let unmatched: Vec<_> = public.symmetric_difference(&listed).collect();
    assert!(unmatched.is_empty(), "only in the library, or only in alone.txt: {unmatched:?}");

    // The short run covers the functions that may depend on linker wrapping, and the parsers.
    let is_short = |name: &str| name == "atol" || name.starts_with("strto");
    let names = functions.iter().filter(|(it, wraps)| campaign_size(**wraps || is_short(it), true));
    // The 64-bit library has other internal functions.
    let names = names.filter(|(name, _)| abi == "-m32" || is_public(name));
    let (queue, failures) = (Mutex::new(names.map(|(name, _)| name)), Mutex::new(Vec::new()));
    let next = || queue.lock().unwrap().next();
    let work = || {
        while let Some(name) = next() {
            let failure = run_alone(&folder, abi, name, calls.get(name.as_str()).copied()).err();
            failures.lock().unwrap().extend(failure);
        }
    };
    thread::scope(|scope| {
        for _ in 0..thread::available_parallelism().unwrap().get() {
            scope.spawn(work);
        }
    });
    let failures = failures.into_inner().unwrap();
    assert!(failures.is_empty(), "{}", failures.join("\n"));
    Ok(())
}

/// The expression of each function in `alone.txt`.
fn calls() -> BTreeMap<&'static str, &'static str> {
    let lines = CALLS.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    lines.map(|line| (line.split_once('(').unwrap().0, line)).collect()
}

/// The library's functions, each with whether its file calls a `__real_` function of libc.
fn functions(folder: &Folder) -> Result<BTreeMap<String, bool>, String> {
    let dump = Tools::find(&SearchPaths::detect()).unwrap().prefix.join("bin/llvm-objdump");
    if !dump.is_file() {
        return Err("llvm-objdump is not installed".into());
    }
    let archive = folder.manyhands("cc -m32 -print-file-name=libmanyhands-posix.a");
    let listing = Command::new(dump).args(["--syms", archive.trim()]).output().unwrap().stdout;
    let mut functions = BTreeMap::new();
    for object in str::from_utf8(&listing).unwrap().split("libmanyhands-posix.a(") {
        let is_c = object.lines().next().unwrap_or_default().contains(".c.o)");
        let is_exported = |line: &&str| line.contains(" F CODE") && !line.contains(" l ");
        for line in object.lines().filter(is_exported) {
            let symbol = line.rsplit(' ').next().unwrap();
            // The files in C++ also define each inline function that they use.
            let name = symbol.strip_prefix("__wrap_").or_else(|| is_c.then_some(symbol));
            functions.extend(name.map(|it| (it.to_owned(), object.contains(" __real_"))));
        }
    }
    Ok(functions)
}

/// The program for a line of `alone.txt`, and its exit status.
fn program(line: &str) -> (String, i32) {
    if let Some((call, status)) = line.split_once(" exits with ") {
        return (format!("CALL({call})"), status.parse().unwrap());
    }
    match line.split_once(" is about ") {
        Some((call, number)) => (format!("CALL(fabs((double){call} - {number}) < 1e-3)"), 0),
        None => (format!("CALL({line})"), 0),
    }
}

/// A function of the compiler's ABI has no `call`: the program only takes its address.
fn run_alone(folder: &Folder, abi: &str, name: &str, call: Option<&str>) -> Result<(), String> {
    let (body, status) = call.map_or_else(|| (format!("LINK({name})"), 0), program);
    folder.write(&format!("{name}.c"), &body);
    let libraries = if call.is_none() { "-lc++ -lc++abi" } else { "" };
    let build = format!("$M cc {abi} -w -fno-builtin -include-pch alone.pch {name}.c {libraries}");
    let run = format!("$M cc-run ../{name}.wasm </dev/null");
    let script = format!("{build} -o {name}.wasm\nmkdir {name}.run\ncd {name}.run\n{run}");
    match folder.shell(&script) {
        (code, output) if code == status && !output.contains("not valid") => Ok(()),
        (code, output) => Err(format!("{body}: exit code {code}\n{output}")),
    }
}

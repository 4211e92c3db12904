//! What a new process does to become the compiler, or a sealed slot.

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::fs::{self, File};
use std::io::{self, Seek as _, Write as _};
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use manyhands_proto::slot::v1;
use manyhands_sandbox::internal::tier::{CLANG_ARGUMENTS, Callees};
use manyhands_sandbox::{Program, Sandbox};
use nix::sys::resource::{Resource, setrlimit};
use rustix::fs::{MemfdFlags, memfd_create};

use super::{broker, code_file};
use crate::isolation::{self, AllowedPaths, IsolationLayer};
use crate::os::decode_path;
use crate::slots::{process, wire};

/// Where the dynamic loader finds the system's libraries.
const LIBRARIES: [&str; 5] = ["/lib", "/lib64", "/usr/lib", "/usr/lib64", "/etc/ld.so.cache"];

/// Translates a module, and replaces this process by clang, which writes to standard output.
///
/// The translation, which includes wasmtime's half of the program, runs with a slot's access to
/// files. clang can then read only its own libraries.
pub(crate) fn become_compiler(order: &v1::Optimise) -> io::Result<Infallible> {
    if order.lowest_priority {
        process::lower_priority()?;
    }
    // The worker enforces the exact time.
    let cpu_s = order.cpu_ms / 1_000 + 2;
    setrlimit(Resource::RLIMIT_CPU, cpu_s, cpu_s)?;
    setrlimit(Resource::RLIMIT_DATA, order.memory_bytes, order.memory_bytes)?;
    let (cache, module) = (decode_path(&order.compiled_folder), decode_path(&order.module_path));
    let clang = fs::canonicalize(decode_path(&order.clang_path))?;
    let sandbox = Sandbox::for_tier(Some(&cache)).map_err(io::Error::other)?;

    let of_clang = AllowedPaths { readable: libraries(&clang), writable: Vec::new() };
    let readable = of_clang.readable.iter().chain([&module]).cloned().collect();
    isolation::confine_compiler(&AllowedPaths { readable, writable: vec![cache] }, &clang)?;
    let digest = wire::digest(&order.module_digest).map_err(io::Error::other)?;
    let hot: BTreeSet<u32> = order.functions.iter().copied().collect();
    let (ir, _) = sandbox
        .translate(&digest, &fs::read(module)?, (&hot, Callees::Small))
        .map_err(io::Error::other)?;
    let mut input = File::from(memfd_create("ir", MemfdFlags::CLOEXEC)?);
    input.write_all(ir.as_bytes())?;
    input.rewind()?;

    isolation::narrow_compiler(&of_clang, &clang)?;
    Err(Command::new(clang).args(CLANG_ARGUMENTS.split_whitespace()).stdin(input).exec())
}

fn libraries(clang: &Path) -> Vec<PathBuf> {
    let own = clang.ancestors().nth(2).map(|prefix| prefix.join("lib"));
    LIBRARIES.iter().map(PathBuf::from).chain(own).filter(|path| path.exists()).collect()
}

/// Loads the optimised program that `setup` names, and gives up all access to files. The process
/// must have only one thread.
pub(crate) fn seal(
    setup: &v1::Setup,
    control_pipe: &File,
) -> io::Result<(Sandbox, Program, Vec<IsolationLayer>)> {
    let digest = wire::digest(&setup.optimised_module).map_err(io::Error::other)?;
    let cache = decode_path(&setup.compiled_folder);
    broker::connect(control_pipe)?;
    let (hot, object) = code_file::read(&code_file::path(&cache, &digest))?;
    let sandbox = Sandbox::for_tier(Some(&cache)).map_err(io::Error::other)?;
    let bridged = sandbox.load_bridged(&digest, &hot).map_err(io::Error::other)?;
    let layers = isolation::seal()?;
    Ok((sandbox, bridged.with_code(&object).map_err(io::Error::other)?, layers))
}

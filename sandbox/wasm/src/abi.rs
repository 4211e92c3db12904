//! The interface between a guest and the sandbox: allowed imports and well-known exports.
//!
//! The sandbox links exactly [`IMPORTS`]; a test in `manyhands-sandbox` checks this.

use std::fmt;

use self::Value::{I32, I64};

/// The import module of WASI preview 1.
pub const WASI: &str = "wasi_snapshot_preview1";

/// The import module of the functions that Manyhands adds to WASI.
pub const MANYHANDS: &str = "manyhands";
#[doc(hidden)]
pub use self::MANYHANDS as OWN;

/// The entry point of a command.
pub const ENTRY_COMMAND: &str = "_start";

/// The entry point of a step program: `() -> i32`. Returns 0 to continue and 1 when done.
pub const ENTRY_STEP: &str = "manyhands_step";

/// Called once before the first step, if exported.
pub const ENTRY_INITIALIZE: &str = "_initialize";

/// An optional export of a step program for setup that all units of a job share. Called once after
/// [`ENTRY_INITIALIZE`]; each unit starts from the resulting memory and globals.
pub const ENTRY_WARM: &str = "manyhands_warm";

/// The prefix of export names that only preparation may add.
pub const RESERVED_PREFIX: &str = "manyhands:";

/// The export name of the work counter, an `i64` global.
pub const WORK: &str = "manyhands:work";

/// Size of a page of linear memory.
pub const PAGE_BYTES: u64 = 64 << 10;

/// The maximum number of entries in a table, on every machine.
pub const TABLE_ENTRIES_MAX: u64 = 1 << 20;

/// The reserved name under which the mutable global `index` is exported.
#[must_use]
pub fn global_export(index: u32) -> String {
    format!("{RESERVED_PREFIX}global:{index}")
}

/// The type of an imported function's parameter or result.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Value {
    /// 32-bit integer.
    I32,
    /// 64-bit integer.
    I64,
}

/// An importable function.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Signature {
    /// The import module.
    pub module: &'static str,
    /// Name within the module.
    pub name: &'static str,
    /// Types of the parameters.
    pub params: &'static [Value],
    /// Types of the results.
    pub results: &'static [Value],
}

impl fmt::Display for Signature {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let list = |values: &[Value]| {
            let names = values.iter().map(|v| if *v == I32 { "i32" } else { "i64" });
            names.collect::<Vec<_>>().join(", ")
        };
        write!(f, "({}) -> ({})", list(self.params), list(self.results))
    }
}

/// Looks up a function in [`IMPORTS`].
#[must_use]
pub fn find(module: &str, name: &str) -> Option<&'static Signature> {
    IMPORTS.iter().find(|s| s.module == module && s.name == name)
}

const fn wasi(name: &'static str, params: &'static [Value]) -> Signature {
    Signature { module: WASI, name, params, results: &[I32] }
}

/// All functions that a guest may import. Unsupported calls (sockets, and in sandbox profile 2
/// links and file times) return `ENOTSUP`, so programs that merely import them still run.
pub const IMPORTS: &[Signature] = &[
    Signature { module: MANYHANDS, name: "progress", params: &[I32], results: &[] },
    Signature { module: WASI, name: "proc_exit", params: &[I32], results: &[] },
    wasi("proc_raise", &[I32]),
    wasi("sched_yield", &[]),
    wasi("args_get", &[I32, I32]),
    wasi("args_sizes_get", &[I32, I32]),
    wasi("environ_get", &[I32, I32]),
    wasi("environ_sizes_get", &[I32, I32]),
    wasi("clock_res_get", &[I32, I32]),
    wasi("clock_time_get", &[I32, I64, I32]),
    wasi("random_get", &[I32, I32]),
    wasi("poll_oneoff", &[I32, I32, I32, I32]),
    wasi("fd_advise", &[I32, I64, I64, I32]),
    wasi("fd_allocate", &[I32, I64, I64]),
    wasi("fd_close", &[I32]),
    wasi("fd_datasync", &[I32]),
    wasi("fd_fdstat_get", &[I32, I32]),
    wasi("fd_fdstat_set_flags", &[I32, I32]),
    wasi("fd_fdstat_set_rights", &[I32, I64, I64]),
    wasi("fd_filestat_get", &[I32, I32]),
    wasi("fd_filestat_set_size", &[I32, I64]),
    wasi("fd_filestat_set_times", &[I32, I64, I64, I32]),
    wasi("fd_pread", &[I32, I32, I32, I64, I32]),
    wasi("fd_prestat_get", &[I32, I32]),
    wasi("fd_prestat_dir_name", &[I32, I32, I32]),
    wasi("fd_pwrite", &[I32, I32, I32, I64, I32]),
    wasi("fd_read", &[I32, I32, I32, I32]),
    wasi("fd_readdir", &[I32, I32, I32, I64, I32]),
    wasi("fd_renumber", &[I32, I32]),
    wasi("fd_seek", &[I32, I64, I32, I32]),
    wasi("fd_sync", &[I32]),
    wasi("fd_tell", &[I32, I32]),
    wasi("fd_write", &[I32, I32, I32, I32]),
    wasi("path_create_directory", &[I32, I32, I32]),
    wasi("path_filestat_get", &[I32, I32, I32, I32, I32]),
    wasi("path_filestat_set_times", &[I32, I32, I32, I32, I64, I64, I32]),
    wasi("path_link", &[I32, I32, I32, I32, I32, I32, I32]),
    wasi("path_open", &[I32, I32, I32, I32, I32, I64, I64, I32, I32]),
    wasi("path_readlink", &[I32, I32, I32, I32, I32, I32]),
    wasi("path_remove_directory", &[I32, I32, I32]),
    wasi("path_rename", &[I32, I32, I32, I32, I32, I32]),
    wasi("path_symlink", &[I32, I32, I32, I32, I32]),
    wasi("path_unlink_file", &[I32, I32, I32]),
    wasi("sock_accept", &[I32, I32, I32]),
    wasi("sock_recv", &[I32, I32, I32, I32, I32, I32]),
    wasi("sock_send", &[I32, I32, I32, I32, I32]),
    wasi("sock_shutdown", &[I32, I32]),
];

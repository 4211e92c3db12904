//! The pure part of the optimising tier, which runs the hot functions of a step program as code
//! from LLVM. `TIER.md` describes the design. This crate is wholly internal.
//!
//! [`translate`] returns LLVM IR, and the module that wasmtime runs beside it. clang compiles the
//! IR with [`CLANG_ARGUMENTS`], and [`Object`] links its output. The code and the sandbox share a
//! [`Context`](context).

mod bridge;
mod callees;
pub mod context;
mod error;
mod function;
mod ir;
mod module;
mod object;
mod unit;

use std::collections::BTreeSet;

pub use self::bridge::{LOAD_GLOBALS, STORE_GLOBALS, exit_export};
pub use self::callees::Callees;
use self::error::Result;
pub use self::error::Unsupported;
use self::module::Module;
pub use self::object::{Object, ObjectError};

/// The name of the compiler. Only this version of LLVM is tested.
pub const CLANG: &str = "clang-22";

/// Makes [`CLANG`] compile the files of IR that follow, or else its standard input, in one
/// process. The code needs x86-64-v3.
pub const CLANG_ARGUMENTS: &str = "-cc1 -triple x86_64-unknown-linux-gnu -target-cpu x86-64-v3 \
    -tune-cpu generic -O2 -fno-unroll-loops -ffp-contract=off -mrelocation-model pic -pic-level 2 \
    -emit-obj -x ir";

/// The two halves of an optimised program.
#[derive(Debug)]
pub struct Translation {
    /// The translated functions, as the text of an LLVM module.
    pub ir: String,
    /// The whole module, with the exports through which those functions call all others.
    pub bridged: Vec<u8>,
}

/// Translates the entry point of a validated step program, its `hot` functions, and some of the
/// functions that they call. A function with an unsupported instruction is left out.
///
/// # Errors
/// If no function of the module can be translated.
pub fn translate(wasm: &[u8], hot: &BTreeSet<u32>, callees: Callees) -> Result<Translation> {
    let module = Module::read(wasm)?;
    let unit = unit::translate(&module, &callees::select(&module, hot, callees)?)?;
    let bridged = bridge::add(wasm, &module, &unit.exits)?;
    Ok(Translation { ir: unit.text, bridged })
}

#[cfg(test)]
mod tests;

//! `manyhands fc` and `f77`: compiles Fortran with flang, or with f2c where flang cannot be used.

mod f2c;
mod flang;

use std::ffi::OsString;
use std::fs;
use std::io::{self, Write as _};
use std::path::Path;
use std::process::ExitCode;

use manyhands_console::failure::Failure;
use manyhands_console::terminal::Terminal;
use manyhands_toolchain::abi::Abi;
use manyhands_toolchain::arguments::{Language, output};
use manyhands_toolchain::dialect::is_feature_test;
use manyhands_toolchain::gfortran::{self, F77_OPTIONS, Request, dependencies};
use manyhands_toolchain::ir;
use manyhands_toolchain::library::Store;
use manyhands_toolchain::tools::SearchPaths;

use self::flang::Flang;
use super::compiler::{Compiler, cache};
use super::download::cannot_write;
use super::{clang, compile_with};

/// Selects f2c, although flang is installed.
const F2C_OPTION: &str = "--f2c";

/// Whose defaults apply.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Dialect {
    /// `manyhands fc`.
    Gfortran,
    /// `manyhands f77`.
    F77,
}

pub(super) fn compile(dialect: Dialect, args: &[OsString]) -> Result<ExitCode, Failure> {
    let compiler = Compiler::find(args)?;
    let (f2c_options, mut args): (Vec<_>, _) =
        args.iter().cloned().partition(|it| it == F2C_OPTION);
    let program = gfortran::find_flang(&SearchPaths::detect(), &compiler.tools);
    let Some(program) = program.filter(|_| compiler.abi() == Abi::Lp64 && f2c_options.is_empty())
    else {
        return f2c::compile(&compiler, &args);
    };
    if dialect == Dialect::F77 {
        let is_automatic = args.iter().any(|it| it == "-frecursive" || it == "-fopenmp");
        let defaults = F77_OPTIONS.into_iter().chain(is_automatic.then_some("-fautomatic"));
        args.splice(..0, defaults.map(OsString::from));
    }
    let request = Request::parse(&args).map_err(Failure::failed)?;
    if let Some(version) = request.version() {
        return version
            .lines()
            .try_for_each(|it| Terminal::detect().line(it))
            .map(|()| ExitCode::SUCCESS);
    }
    if !request.sources.is_empty() && !is_feature_test(&args) {
        clang::warn_once(request.caveats.clone(), true);
    }
    let installed = Store::of(&compiler.tools, &cache()?).prefixes().collect();
    let (flang, scratch) = (Flang { program, request: &request, installed }, tempfile::tempdir()?);
    let mut rest = request.rest.clone();
    for source in &request.sources {
        let folder = scratch.path().join(source.position.to_string());
        fs::create_dir(&folder)?;
        let result = if request.has("-E") {
            flang.preprocess(source)?
        } else {
            flang.compile(source, &folder)?
        };
        let Some(result) = result else { return Ok(ExitCode::FAILURE) };
        if let Some(path) = dependencies::file(&request, source) {
            let rule = dependencies::rule(&request, source, &flang.statements(source)?);
            write(&path, rule.as_bytes())?;
        }
        if request.has("-E") {
            write(&output(&rest).unwrap_or_else(|| "-".into()), &result)?;
            continue;
        }
        // The object gets its default name from this file.
        let path = folder.join(source.path.file_name().unwrap_or_default()).with_extension("ll");
        fs::write(&path, ir::edit_fortran(&String::from_utf8_lossy(&result), &request.lowering))?;
        rest[source.position] = path.into();
    }
    if !request.sources.is_empty() && request.has("-E -M -MM -fsyntax-only") {
        return Ok(ExitCode::SUCCESS);
    }
    compile_with(&compiler, Language::C, &rest)
}

fn write(path: &Path, bytes: &[u8]) -> Result<(), Failure> {
    let is_stdout = path.as_os_str() == "-";
    if is_stdout { io::stdout().write_all(bytes) } else { fs::write(path, bytes) }
        .map_err(|error| cannot_write(path, error))
}

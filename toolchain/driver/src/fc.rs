//! `manyhands fc` and `f77`: compiles Fortran with flang, or with f2c where flang cannot be used.

mod flang;
mod legacy;

use std::ffi::OsString;
use std::fs;
use std::io::{self, Write as _};
use std::path::Path;
use std::process::{Command, ExitCode, Stdio};

use manyhands_console::failure::Failure;
use manyhands_console::terminal::Terminal;
use manyhands_passes::internal::edit_fortran;
use manyhands_toolchain::abi::Abi;
use manyhands_toolchain::arguments::{Language, Target, output};
use manyhands_toolchain::dialect::is_feature_test;
use manyhands_toolchain::gfortran::statements::decode;
use manyhands_toolchain::gfortran::{self, F77_OPTIONS, Request, dependencies};
use manyhands_toolchain::internal::expand_fortran;
use manyhands_toolchain::library::Store;
use manyhands_toolchain::tools::SearchPaths;

use self::flang::Flang;
use crate::cc::invocation::compile_with;
use crate::compiler::{Compiler, cache};
use crate::download::files::cannot_write;
use crate::journal::Entry;
use crate::messages;

/// Selects f2c, although flang is installed.
const F2C_OPTION: &str = "--f2c";

/// The runtime's functions for arrays, as bitcode. At link time, it is too late to optimise their
/// descriptors away.
const ARRAY_FUNCTIONS: &str = "manyhands-fortran-arrays.bc";

/// Whose defaults apply.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Dialect {
    /// `manyhands fc`.
    Gfortran,
    /// `manyhands f77`.
    F77,
}

pub(crate) fn compile(dialect: Dialect, args: &[OsString]) -> Result<ExitCode, Failure> {
    let compiler = Compiler::find(args)?;
    let (f2c_options, mut args): (Vec<_>, _) =
        args.iter().cloned().partition(|it| it == F2C_OPTION);
    let program = gfortran::find_flang(&SearchPaths::detect(), &compiler.tools);
    let Some(program) = program.filter(|_| compiler.abi() == Abi::Lp64 && f2c_options.is_empty())
    else {
        return legacy::compile(&compiler, &args);
    };
    if dialect == Dialect::F77 {
        let is_automatic = args.iter().any(|it| it == "-frecursive" || it == "-fopenmp");
        let defaults = F77_OPTIONS.into_iter().chain(is_automatic.then_some("-fautomatic"));
        args.splice(..0, defaults.map(OsString::from));
    }
    let mut request = Request::parse(&args).map_err(Failure::failed)?;
    if let Some(version) = request.version() {
        return version
            .lines()
            .try_for_each(|it| Terminal::detect().line(it))
            .map(|()| ExitCode::SUCCESS);
    }
    if !request.sources.is_empty() && !is_feature_test(&args) {
        messages::warn_once(request.caveats.clone(), true);
    }
    let store = Store::of(&compiler.tools, &cache()?);
    request.search(store.prefixes().map(|it| it.join("include")).filter(|it| it.is_dir()));
    let (scratch, mut rest) = (tempfile::tempdir()?, request.rest.clone());
    for source in &request.sources {
        let scratch = scratch.path().join(source.position.to_string());
        // The object gets its default name from this file.
        let path = scratch.join(source.path.file_name().unwrap_or_default()).with_extension("ll");
        let flang = Flang { program: &program, request: &request, source, scratch };
        if !translate(&flang, &compiler, &path)? {
            Entry::Compiled(is_feature_test(&args)).record();
            return Ok(ExitCode::FAILURE);
        }
        rest[source.position] = path.into();
    }
    if !request.sources.is_empty() && !request.has_code() {
        return Ok(ExitCode::SUCCESS);
    }
    if !request.sources.is_empty() {
        let Target { sysroot, triple, .. } = compiler.target();
        rest.extend(["-Xclang", "-mlink-bitcode-file", "-Xclang"].map(OsString::from));
        rest.push(sysroot.join("lib").join(triple).join(ARRAY_FUNCTIONS).into());
    }
    compile_with(&compiler, Language::C, &rest)
}

/// Writes one source's IR to `path`, or the output of `-E`. Returns false after a tool has shown an
/// error.
fn translate(flang: &Flang<'_>, compiler: &Compiler, path: &Path) -> Result<bool, Failure> {
    let Flang { request, source, .. } = flang;
    let Some(bytes) = read(flang, compiler)? else { return Ok(false) };
    if request.has("-E") && !request.has("-M -MM") {
        return write(&output(&request.rest).unwrap_or_else(|| "-".into()), &bytes).map(|()| true);
    }
    let (text, edits) = expand_fortran(request, source, &decode(&bytes));
    let Some(ir) = flang.compile(&text, edits)? else { return Ok(false) };
    if let Some(file) = dependencies::file(request, source) {
        write(&file, dependencies::rule(request, source, &text, &flang.statements()?).as_bytes())?;
    }
    if !request.has_code() {
        return Ok(true);
    }
    messages::warn_once(request.integer_caveat(&ir), true);
    let edited = edit_fortran(&ir, &request.lowering).checked().map_err(messages::unrecognised)?;
    write(path, edited.as_bytes()).map(|()| true)
}

/// Reads a source, through the preprocessor if it needs that. `None` if the preprocessor fails.
fn read(flang: &Flang<'_>, compiler: &Compiler) -> Result<Option<Vec<u8>>, Failure> {
    let Flang { request, source, .. } = flang;
    let Some(options) = request.preprocessor_options(source) else {
        let path =
            if source.path.as_os_str() == "-" { "/dev/stdin".as_ref() } else { &*source.path };
        let unreadable =
            |error| Failure::failed(format!("cannot read {}: {error}", path.display()));
        return fs::read(path).map(Some).map_err(unreadable);
    };
    let mut command =
        Command::new(gfortran::find_preprocessor(&SearchPaths::detect(), &compiler.tools));
    command.args(options).arg("-I").arg(flang.include_folder());
    let output = command.stdin(Stdio::inherit()).stderr(Stdio::inherit()).output()?;
    Ok(output.status.success().then_some(output.stdout))
}

fn write(path: &Path, bytes: &[u8]) -> Result<(), Failure> {
    let is_stdout = path.as_os_str() == "-";
    if is_stdout { io::stdout().write_all(bytes) } else { fs::write(path, bytes) }
        .map_err(|error| cannot_write(path, error))
}

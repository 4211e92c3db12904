//! Compiles and links with clang, as one call of gcc would.

use std::ffi::OsString;
use std::process::{Command, ExitCode};

use manyhands_console::failure::Failure;
use manyhands_console::terminal::Terminal;
use manyhands_toolchain::abi::Abi;
use manyhands_toolchain::arguments::{Language, Plan, module, plan};
use manyhands_toolchain::{boinc, dialect};

use crate::cc::clang;
use crate::cc::corrections;
use crate::cc::queries;
use crate::compiler::Compiler;
use crate::link::output::Output;

pub(crate) fn compile_with(
    compiler: &Compiler,
    language: Language,
    args: &[OsString],
) -> Result<ExitCode, Failure> {
    if let Some(answer) = queries::answer(compiler, args) {
        return Terminal::detect().line(&answer).map(|()| ExitCode::SUCCESS);
    }
    let args = &match compiler.abi() {
        Abi::Lp64 => boinc::substitute(args, compiler.target().sysroot),
        Abi::Ilp32 => args.to_vec(),
    };
    clang::warn_about_options(compiler, args, module(args).is_some());
    let uses_fcommon = args.iter().rfind(|it| *it == "-fcommon" || *it == "-fno-common");
    let uses_fcommon = uses_fcommon.is_some_and(|it| it == "-fcommon");
    let args = &dialect::as_gcc_for(compiler.abi(), language, compiler.tools.version, args)
        .map_err(Failure::failed)?;
    let plan = plan(language, args, compiler.target()).map_err(Failure::failed)?;
    let mut arguments = compiler.arguments(&plan)?;
    if uses_fcommon && language == Language::C {
        arguments.extend(match compiler.abi() {
            Abi::Lp64 => vec!["-fcommon".into()],
            Abi::Ilp32 => {
                let arguments = [arguments.clone(), compiler.library_options()?].concat();
                corrections::weak_globals(Command::new(&compiler.tools.clang), &arguments)?
            }
        });
    }
    let output = Output::new(args)?;
    arguments.extend(output.iter().flat_map(Output::options));
    finish(output, &plan, clang::run(compiler, &arguments)?)
}

pub(crate) fn finish(
    output: Option<Output<'_>>,
    plan: &Plan,
    code: ExitCode,
) -> Result<ExitCode, Failure> {
    if let Some(output) = output.filter(|_| code == ExitCode::SUCCESS) {
        output.finish(plan)?;
    }
    Ok(code)
}

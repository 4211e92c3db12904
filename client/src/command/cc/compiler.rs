//! Finds clang and the sysroot for one invocation of the compiler.

use std::env;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;

use manyhands::cc::arguments::{Exceptions, Plan, Target};
use manyhands::cc::library::Store;
use manyhands::cc::tools::{Surroundings, Tools};
use manyhands::cc::{sysroot, wrappers};

use crate::failure::Failure;

/// Asks clang for exceptions, whether or not the grid takes them.
const EXCEPTIONS: &str = "-fwasm-exceptions";

/// Says that this machine is to run what is linked, for builds that try out programs in ways of their own.
pub(super) const TRIAL: &str = "MANYHANDS_CC_TRIAL";

/// Clang, and what it compiles against.
pub(super) struct Compiler {
    pub(super) tools: Tools,
    exceptions: Exceptions,
    sysroot: PathBuf,
}

impl Compiler {
    pub(super) fn find(given: &[OsString]) -> Result<Self, Failure> {
        let tools = Tools::find(&Surroundings::detect())?;
        let is_asked = given.iter().any(|it| it == EXCEPTIONS);
        let does_grid_take =
            |program: &[u8]| is_asked || manyhands_prepare::prepare(program).is_ok();
        let exceptions = Exceptions::best(tools.version, does_grid_take);
        let sysroot = sysroot::made(&tools, exceptions, &sysroot::cache()?)?;
        Ok(Self { tools, exceptions, sysroot })
    }

    pub(super) fn target(&self) -> Target<'_> {
        let Self { tools, exceptions, sysroot } = self;
        let is_trial = env::var_os(TRIAL).is_some();
        Target { triple: tools.triple, sysroot, exceptions: *exceptions, is_trial }
    }

    pub(super) fn clang(&self) -> Command {
        Command::new(&self.tools.clang)
    }

    /// The plan's arguments, and those that depend on what is installed.
    pub(super) fn arguments(&self, plan: &Plan) -> Result<Vec<OsString>, Failure> {
        let cache = sysroot::cache()?;
        let mut arguments = plan.arguments.clone();
        arguments.push("--start-no-unused-arguments".into());
        arguments.extend(Store::of(&self.tools, &cache).search_options());
        let libcxx = sysroot::libcxx_archive(self.target());
        if plan.program.is_some() && libcxx.is_file() {
            arguments.extend(for_linker(&libcxx));
        }
        arguments.push(wrappers::without_wasm_opt(&self.tools, &cache)?);
        arguments.push("--end-no-unused-arguments".into());
        Ok(arguments)
    }
}

/// Options that pass an archive to the linker, whatever language an earlier `-x` has set.
pub(super) fn for_linker(archive: &Path) -> [OsString; 2] {
    ["-Xlinker".into(), archive.into()]
}

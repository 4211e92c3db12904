//! Finds clang and the sysroot for one invocation of the compiler.

use std::env;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;

use manyhands_console::failure::Failure;
use manyhands_toolchain::arguments::{Exceptions, Plan, Target};
use manyhands_toolchain::library::Store;
use manyhands_toolchain::tools::{SearchPaths, Tools};
use manyhands_toolchain::{sysroot, wrappers};

/// Forces WebAssembly exceptions, even if the sandbox does not support them.
const EXCEPTIONS: &str = "-fwasm-exceptions";

/// Environment variable that makes linked programs runnable on this machine, for builds that
/// execute the programs that they compile.
pub(super) const TRIAL: &str = "MANYHANDS_CC_TRIAL";

/// Clang and its sysroot.
pub(super) struct Compiler {
    pub(super) tools: Tools,
    exceptions: Exceptions,
    sysroot: PathBuf,
}

impl Compiler {
    pub(super) fn find(args: &[OsString]) -> Result<Self, Failure> {
        let tools = Tools::find(&SearchPaths::detect()).map_err(Failure::failed)?;
        let is_forced = args.iter().any(|it| it == EXCEPTIONS);
        let is_supported =
            |program: &[u8]| is_forced || manyhands_prepare::prepare(program).is_ok();
        let exceptions = Exceptions::best(tools.version, is_supported);
        let sysroot = sysroot::ensure(&tools, exceptions, &cache()?).map_err(Failure::failed)?;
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

    /// The plan's arguments, plus options for the installed libraries.
    pub(super) fn arguments(&self, plan: &Plan) -> Result<Vec<OsString>, Failure> {
        let cache = cache()?;
        let mut arguments = plan.arguments.clone();
        arguments.push("--start-no-unused-arguments".into());
        arguments.extend(Store::of(&self.tools, &cache).search_options());
        let libcxx = sysroot::libcxx_archive(self.target());
        if plan.program.is_some() && libcxx.is_file() {
            arguments.extend(for_linker(&libcxx));
        }
        arguments.push(wrappers::without_wasm_opt(&self.tools, &cache).map_err(Failure::failed)?);
        arguments.push("--end-no-unused-arguments".into());
        Ok(arguments)
    }
}

/// The folder that caches sysroots and libraries.
pub(super) fn cache() -> Result<PathBuf, Failure> {
    sysroot::cache().map_err(Failure::failed)
}

/// Options that pass an archive to the linker, whatever language an earlier `-x` has set.
pub(super) fn for_linker(archive: &Path) -> [OsString; 2] {
    ["-Xlinker".into(), archive.into()]
}

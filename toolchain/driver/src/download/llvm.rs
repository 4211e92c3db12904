//! `manyhands cc --install compiler`: installs LLVM in the user's cache, from a release file or
//! from conda-forge.

use std::io;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use manyhands_console::failure::Failure;
use manyhands_console::terminal::Terminal;
use manyhands_os::disk;
use manyhands_toolchain::internal::{InstallAdvice, LLVM_VERSION, clang_in, compiler_folder};
use manyhands_toolchain::staging::create_once;
use manyhands_toolchain::tools::SearchPaths;

use crate::download::files::cannot_write;
use crate::download::release_file::{self, unpack_any};

/// The name that `--install` takes.
pub(crate) const NAME: &str = "compiler";

/// The clients of conda-forge, in order of preference, each with the variable in which its shell
/// function keeps its path.
const CLIENTS: [(&str, &str); 4] = [
    ("micromamba", "MAMBA_EXE"),
    ("mamba", "MAMBA_EXE"),
    ("conda", "CONDA_EXE"),
    ("pixi", "PIXI_EXE"),
];

/// Installs the compiler unless `cache` has it. `supplied` are the files of `--from`.
pub(crate) fn install(cache: &Path, supplied: &[&Path]) -> Result<(), Failure> {
    if cfg!(windows) {
        return Err(Failure::failed("the compiler does not run on Windows")
            .hint(InstallAdvice::detect().compiler()));
    }
    let folder = create_once(compiler_folder(cache), cannot_write, |staging| {
        let prefix = staging.join(NAME);
        if !supplied.is_empty() {
            unpack_any(supplied, &prefix, check).map_err(Failure::bad_input)?;
            return Ok(prefix);
        }
        match (release_file::download(NAME)?, find_client()) {
            (Some(file), _) => {
                unpack_any(&[&file], &prefix, check).map_err(Failure::failed)?;
                // It is large, and needed only once.
                drop(disk::remove_file(&file));
                Ok(prefix)
            }
            (None, Some(client)) => from_conda_forge(&client, &prefix),
            (None, None) => Err(Failure::failed(
                "no release offers a compiler for this system, and no client of conda-forge is \
                 installed",
            )
            .hint(format!(
                "{}, and try again; or pass the release file with --from",
                InstallAdvice::detect().conda()
            ))),
        }
    })?;
    let has_flang = folder.join(format!("bin/flang-{LLVM_VERSION}")).is_file();
    let languages = if has_flang { "C, C++ and Fortran" } else { "C and C++" };
    let note = format!("the {NAME} for {languages} is installed in {}", folder.display());
    Terminal::detect().note(&note);
    Ok(())
}

/// The first client of conda-forge that is installed.
pub(crate) fn find_client() -> Option<PathBuf> {
    let paths = SearchPaths::detect();
    CLIENTS.into_iter().find_map(|(name, variable)| {
        let activated = || std::env::var_os(variable).map(PathBuf::from).filter(|it| it.is_file());
        paths.find_program(name).or_else(activated)
    })
}

/// Checks that the installation's clang and linker run on this machine.
fn check(prefix: &Path) -> Result<(), String> {
    for program in [clang_in(prefix), prefix.join("bin/wasm-ld")] {
        let name = program.file_name().unwrap_or_default().display();
        if !program.is_file() {
            return Err(format!("it has no {name}"));
        }
        let problem = match Command::new(&program).arg("--version").stdin(Stdio::null()).output() {
            Ok(output) if output.status.success() => continue,
            Ok(output) => String::from_utf8_lossy(&output.stderr).trim().to_owned(),
            Err(error) => error.to_string(),
        };
        return Err(format!("its {name} does not run on this system: {problem}"));
    }
    Ok(())
}

/// Returns the new environment. LLVM finds its files by relative paths, so it can be moved.
fn from_conda_forge(client: &Path, prefix: &Path) -> Result<PathBuf, Failure> {
    let terminal = Terminal::detect();
    let name = client.file_stem().unwrap_or_default().display();
    terminal.note(&format!("installing LLVM {LLVM_VERSION} from conda-forge with {name}"));
    let packages = ["clang-{}", "lld={}.*", "llvm-tools={}.*", "flang={}.*"]
        .map(|package| package.replace("{}", &LLVM_VERSION.to_string()));
    let mut environment = create_environment(client, prefix, &packages)?;
    if environment.is_none() {
        terminal.note("trying again without flang, which conda-forge lacks for some systems");
        disk::remove(prefix)?;
        environment = create_environment(client, prefix, &packages[..3])?;
    }
    let environment = environment.ok_or_else(|| {
        Failure::failed(format!("{name} could not install the compiler; see its messages above"))
    })?;
    check(&environment).map_err(|it| Failure::failed(format!("cannot use the compiler: {it}")))?;
    Ok(environment)
}

/// Returns the environment's folder, or `None` if the client has failed.
fn create_environment(
    client: &Path,
    prefix: &Path,
    packages: &[String],
) -> io::Result<Option<PathBuf>> {
    let run = |options: &str, path: &Path, packages: &[String]| {
        let mut command = Command::new(client);
        command.args(options.split(' ')).arg(path).args(packages);
        command.stdin(Stdio::null()).stdout(io::stderr()).status().map(|it| it.success())
    };
    if client.file_stem().is_some_and(|name| name == "pixi") {
        let has_worked = run("init --channel conda-forge", prefix, &[])?
            && run("add --manifest-path", &prefix.join("pixi.toml"), packages)?;
        return Ok(has_worked.then(|| prefix.join(".pixi/envs/default")));
    }
    let options = "create --yes --channel conda-forge --override-channels --prefix";
    Ok(run(options, prefix, packages)?.then(|| prefix.to_owned()))
}

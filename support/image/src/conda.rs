//! Installs conda packages for an image, with the client that the scientist has.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::{env, fs};

use manyhands_core::internal::Isa;

use crate::error::{ImageError, at, bad_source};
use crate::relocate::Relocation;
use crate::tree::Tree;

/// The environment's place in an image.
pub(crate) const PREFIX: &str = "/opt/env";

/// The version of glibc in an image, for which environments are solved.
const GLIBC: &str = "2.34";

/// What every conda image has besides glibc and its environment: the tools that scripts expect.
pub(crate) const BASE_PACKAGES: [&str; 15] = [
    "bash=5.2.37",
    "bc=1.07.1",
    "bzip2=1.0.8",
    "coreutils=9.5",
    "diffutils=3.12",
    "findutils=4.10.0",
    "gawk=5.3.1",
    "grep=3.12",
    "gzip=1.14",
    "libzlib=1.3",
    "sed=4.9",
    "tar=1.35",
    "which=2.23",
    "xz=5.8.1",
    "zstd=1.5.7",
];

/// What wheels, downloaded programs and some conda packages expect from the system.
const SYSTEM_LIBRARIES: [&str; 7] = [
    "libbz2.so.1.0",
    "libgcc_s.so.1",
    "libgomp.so.1",
    "liblzma.so.5",
    "libstdc++.so.6",
    "libz.so.1",
    "libzstd.so.1",
];

/// The clients in order of preference, each with the variable in which its shell function keeps its
/// path.
const CLIENTS: [(&str, &str); 3] =
    [("micromamba", "MAMBA_EXE"), ("mamba", "MAMBA_EXE"), ("conda", "CONDA_EXE")];

/// The lines of a failed program's output that an error shows.
const OUTPUT_LINES: usize = 30;

/// The variables that the shell or the activation sets for itself.
const SHELL_VARIABLES: [&str; 6] = ["HOME", "MANPATH", "OLDPWD", "PWD", "SHLVL", "_"];

/// Installs the base system in `work`, and lists it.
pub(crate) fn base(work: &Path) -> Result<Tree, ImageError> {
    let isa = isa()?;
    let platform = if isa == Isa::X86_64 { "linux-64" } else { "linux-aarch64" };
    let prefix = work.join("base");
    let mut command = client()?;
    command.args(["create", "--override-channels", "--channel", "conda-forge", "--prefix"]);
    run(command.arg(&prefix).arg(format!("sysroot_{platform}={GLIBC}")).args(BASE_PACKAGES))?;

    let mut tree = Tree::default();
    let relocation = relocation(&prefix, "/usr")?;
    for folder in ["bin", "lib", "libexec", "share/awk", "share/terminfo", "share/zoneinfo"] {
        tree.add(&format!("usr/{folder}"), &prefix.join(folder), &[], Some(&relocation))?;
    }
    let glibc = prefix.join(format!("{}-conda-linux-gnu/sysroot", isa.name()));
    tree.add("usr/lib64", &glibc.join("lib64"), &[], None)?;
    for path in ["lib64/gconv", "lib/locale/C.utf8", "bin/getconf", "bin/ldd", "bin/locale"] {
        tree.add(&format!("usr/{path}"), &glibc.join("usr").join(path), &[], None)?;
    }
    for library in SYSTEM_LIBRARIES {
        tree.link(&format!("usr/lib64/{library}"), &format!("../lib/{library}"));
    }
    let links =
        [("bin", "usr/bin"), ("lib", "usr/lib64"), ("lib64", "usr/lib64"), ("usr/bin/sh", "bash")];
    links.into_iter().for_each(|(path, target)| tree.link(path, target));
    Ok(tree)
}

/// An installed environment.
pub(crate) struct Environment {
    prefix: PathBuf,
    relocation: Arc<Relocation>,
}

impl Environment {
    /// Installs what an environment file or a lock file lists, in `work`.
    pub(crate) fn install(file: &Path, work: &Path) -> Result<Self, ImageError> {
        let (file, prefix) = (file.canonicalize().map_err(at(file))?, work.join("env"));
        let mut command = client()?;
        if is_yaml(&file) {
            command.arg("env");
        }
        command.arg("create").arg("--file").arg(&file).arg("--prefix").arg(&prefix);
        run(command.current_dir(file.parent().unwrap_or(work)))?;
        // An image is read-only, so Python would otherwise compile its libraries in every unit.
        // It fails for the files that packages have as examples of bad syntax.
        let mut python = Command::new(prefix.join("bin/python"));
        python.args(["-m", "compileall", "-qq", "-j0", "lib"]).current_dir(&prefix);
        drop(run(python.env_clear().env("PYTHONHASHSEED", "0").env("PYTHONNOUSERSITE", "1")));
        Ok(Self { relocation: relocation(&prefix, PREFIX)?, prefix })
    }

    pub(crate) fn add_to(&self, tree: &mut Tree) -> Result<(), ImageError> {
        // These record the time of the installation.
        let skipped = ["opt/env/conda-meta", "opt/env/var/cache"];
        tree.add(&PREFIX[1..], &self.prefix, &skipped, Some(&self.relocation))?;
        // Scripts often start with `#!/usr/bin/Rscript` or `#!/usr/local/bin/python`.
        tree.link("usr/local/bin", &format!("{PREFIX}/bin"));
        for program in fs::read_dir(self.prefix.join("bin")).into_iter().flatten().flatten() {
            let name = program.file_name().to_string_lossy().into_owned();
            if !tree.contains(&format!("usr/bin/{name}")) {
                tree.link(&format!("usr/bin/{name}"), &format!("{PREFIX}/bin/{name}"));
            }
        }
        Ok(())
    }

    /// The variables that activating it sets. Its scripts may change files, so call this last.
    pub(crate) fn variables(&self) -> Result<BTreeMap<String, String>, ImageError> {
        let script = r#"for script in "$CONDA_PREFIX"/etc/conda/activate.d/*.sh; do
            if [ -f "$script" ]; then . "$script"; fi
        done >&2; exec /usr/bin/env -0"#;
        let mut path = self.prefix.join("bin").into_os_string();
        path.push(":/usr/bin:/bin");
        let mut shell = Command::new("bash");
        shell.args(["--norc", "-c", script]).env_clear().envs(self.declared_variables());
        shell.env("PATH", path).env("CONDA_PREFIX", &self.prefix).env("HOME", "/scratch/home");
        let listing = run(shell.current_dir(&self.prefix))?;
        let variable = |entry: &[u8]| {
            let entry = self.relocation.apply(entry).unwrap_or_else(|| entry.to_vec());
            let (name, value) = str::from_utf8(&entry).ok()?.split_once('=')?;
            let is_own = SHELL_VARIABLES.contains(&name) || name.contains("_BACKUP");
            (!is_own).then(|| (name.to_owned(), value.to_owned()))
        };
        Ok(listing.split(|byte| *byte == 0).filter_map(variable).collect())
    }

    /// The variables of packages, and of the environment file's `variables`.
    fn declared_variables(&self) -> BTreeMap<String, String> {
        let read = |path: PathBuf| serde_json::from_slice(&fs::read(path).ok()?).ok();
        let folder = fs::read_dir(self.prefix.join("etc/conda/env_vars.d"));
        let mut files: Vec<PathBuf> =
            folder.into_iter().flatten().flatten().map(|it| it.path()).collect();
        files.sort();
        let state: Option<serde_json::Value> = read(self.prefix.join("conda-meta/state"));
        let tables =
            files.into_iter().filter_map(read).chain(state.map(|it| it["env_vars"].clone()));
        tables
            .filter_map(|it| serde_json::from_value::<BTreeMap<_, _>>(it).ok())
            .flatten()
            .collect()
    }
}

fn is_yaml(path: &Path) -> bool {
    matches!(path.extension().and_then(OsStr::to_str), Some("yml" | "yaml"))
}

/// The text of an environment file, and of the files that its `pip` section includes.
pub(crate) fn definition(file: &Path) -> Result<Vec<u8>, ImageError> {
    let (mut texts, mut files) = (Vec::new(), vec![file.to_owned()]);
    let mut next = 0;
    while let Some(file) = files.get(next).cloned() {
        let text = fs::read(&file).map_err(at(&file))?;
        for line in String::from_utf8_lossy(&text).lines() {
            let entry = line.trim().trim_start_matches("- ").trim().trim_matches(['"', '\'']);
            let is_folder = |path: &str| {
                path.starts_with(['.', '/'])
                    && file.parent().is_some_and(|it| it.join(path).is_dir())
            };
            match entry.split_whitespace().collect::<Vec<_>>()[..] {
                ["-r" | "--requirement" | "-c" | "--constraint", name, ..]
                    if !name.contains("://") =>
                {
                    let included = file.with_file_name(name.trim_start_matches("file:"));
                    let included = included.canonicalize().map_err(at(&included))?;
                    files.extend((!files.contains(&included)).then_some(included));
                }
                [first, ..] if matches!(first, "-e" | "--editable") || is_folder(first) => {
                    let problem = format!(
                        "`{entry}` installs a folder, which an image would not follow; make its \
                         code an input of the job, or list a wheel that is built from it"
                    );
                    return Err(bad_source(&file, problem));
                }
                [path, ..] if path.starts_with(['.', '/']) => {
                    let package = file.with_file_name(path);
                    texts.extend(
                        blake3::hash(&fs::read(&package).map_err(at(&package))?).as_bytes(),
                    );
                }
                _ => {}
            }
        }
        texts.extend(text);
        next += 1;
    }
    Ok(texts)
}

/// The instruction set for which this machine can install packages.
pub(crate) fn isa() -> Result<Isa, ImageError> {
    let isa = Isa::from_name(env::consts::ARCH).filter(|_| cfg!(target_os = "linux"));
    isa.ok_or(ImageError::Unsupported(
        "only Linux on x86-64 or Arm can build an image from conda packages; submit from there, or \
         set `image` to an exported container",
    ))
}

fn relocation(prefix: &Path, to: &'static str) -> Result<Arc<Relocation>, ImageError> {
    let relocation = Relocation::new(prefix.as_os_str().as_encoded_bytes().to_vec(), to);
    relocation.map(Arc::new).ok_or_else(|| bad_source(prefix, "the path is too short"))
}

fn client() -> Result<Command, ImageError> {
    let folders = env::var_os("PATH").unwrap_or_default();
    let find = |(name, variable): (&str, &str)| {
        let in_path = env::split_paths(&folders).map(|folder| folder.join(name));
        in_path.chain(env::var_os(variable).map(PathBuf::from)).find(|path| path.is_file())
    };
    let program = CLIENTS.into_iter().find_map(find).ok_or(ImageError::Unsupported(
        "building an image needs micromamba, mamba or conda; install one of them, which needs no \
         root",
    ))?;
    let mut command = Command::new(std::path::absolute(&program).unwrap_or(program));
    // The solver must not choose builds for this machine's glibc, processor or GPU.
    command.env("CONDA_OVERRIDE_GLIBC", GLIBC).env("CONDA_OVERRIDE_CUDA", "");
    command.env("CONDA_OVERRIDE_ARCHSPEC", env::consts::ARCH);
    command.env("CONDA_ALWAYS_YES", "true").env("MAMBA_ALWAYS_YES", "true");
    command.env("CONDA_ALWAYS_SOFTLINK", "false").env("CONDA_ALLOW_SOFTLINKS", "false");
    // Otherwise pip would skip the packages that the scientist has installed elsewhere.
    command.env("PYTHONNOUSERSITE", "1").env_remove("PYTHONPATH").env_remove("PYTHONHOME");
    command.env("PIP_COMPILE", "false").env("PIP_USER", "false").env("PYTHONHASHSEED", "0");
    Ok(command)
}

/// Runs a program, and returns its standard output.
fn run(command: &mut Command) -> Result<Vec<u8>, ImageError> {
    let program = PathBuf::from(command.get_program());
    let output = command.stdin(Stdio::null()).output().map_err(at(&program))?;
    if output.status.success() {
        return Ok(output.stdout);
    }
    let text = [output.stdout, output.stderr].join(&b'\n');
    Err(ImageError::Install {
        program: program.file_name().unwrap_or_default().to_string_lossy().into_owned(),
        output: excerpt(&String::from_utf8_lossy(&text)),
    })
}

/// The end of a failed program's output. Micromamba prints an error among its whole debug log.
fn excerpt(output: &str) -> String {
    let is_noise = |line: &str| {
        let words: Vec<&str> = line.split_whitespace().take(2).collect();
        matches!(words[..], [] | ["trace" | "debug" | "info", "libmamba"])
    };
    let lines: Vec<&str> = output.lines().filter(|line| !is_noise(line)).collect();
    lines[lines.len().saturating_sub(OUTPUT_LINES)..].join("\n")
}

//! The variables and files with which Make, Autoconf, CMake and Meson use this compiler.

use std::path::{Path, PathBuf};
use std::{env, fs, io};

use manyhands_os::internal::shell_quote;

use crate::options::abi::Abi;
use crate::setup::library::Store;
use crate::setup::staging::create_once;
use crate::setup::tools::{MARKER, SearchPaths, Tools};
use crate::setup::wrappers::{self, HOST_CC, HOST_CXX};

/// Defaults for `configure`. Without them libtool would build shared libraries.
const SITE: &str = "\
# For configure, by `manyhands cc --print-env`.
test -n \"$enable_shared\" || enable_shared=no
";

/// The build environment that points to this executable.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Environment {
    /// This executable.
    pub program: PathBuf,
    /// Where the files are written. Installed libraries are in its parent.
    pub folder: PathBuf,
}

/// A variable's name and value.
pub type Variable = (&'static str, String);

impl Environment {
    /// Writes the files and returns shell commands that export the variables.
    ///
    /// # Errors
    /// When a file cannot be written.
    pub fn write(&self, tools: &Tools) -> io::Result<String> {
        let files = self.files(tools)?;
        let variables = self.variables(tools, &files);
        let lines =
            variables.iter().map(|(name, it)| format!("export {name}={}\n", shell_quote(it)));
        let mut lines = lines.collect::<Vec<_>>().concat();
        for folder in self.library_programs(tools).filter(|it| it.is_dir()) {
            lines.extend(["export PATH=", &shell_quote(folder.display()), ":\"$PATH\"\n"]);
        }
        Ok(format!("{lines}# meson setup --cross-file {}\n", files.join("meson.ini").display()))
    }

    /// Writes the files and returns the variables for a build whose `PATH` starts with wrappers.
    ///
    /// # Errors
    /// When a file cannot be written.
    pub fn with_wrappers(&self, tools: &Tools) -> io::Result<Vec<Variable>> {
        let files = self.files(tools)?;
        let wrappers = files.join("bin");
        let mut variables = self.variables(tools, &files);
        for (name, value) in &mut variables {
            // Some builds need single-word commands. Scripts also recognise a compiler by its name.
            let wrapper = match *name {
                "CC" => "gcc",
                "CXX" => "g++",
                "F77" | "F90" | "FC" => "gfortran",
                "AR" => "ar",
                "RANLIB" => "ranlib",
                "STRIP" => "strip",
                _ => continue,
            };
            wrapper.clone_into(value);
        }
        let folders = self.library_programs(tools).chain(SearchPaths::detect().path);
        let path = env::join_paths([wrappers].into_iter().chain(folders));
        variables.push(("PATH", path.map_err(io::Error::other)?.display().to_string()));
        // The caller's folders may hold native packages of the same names.
        if let Ok(others) = env::var("PKG_CONFIG_PATH") {
            let installed = self.prefixes(tools, "/lib/pkgconfig").join(":");
            variables.push(("PKG_CONFIG_PATH", format!("{installed}:{others}")));
        }
        Ok(variables)
    }

    fn store(&self, tools: &Tools) -> Store {
        Store::of(tools, self.folder.parent().unwrap_or(&self.folder))
    }

    /// Folders with scripts such as `gsl-config`.
    fn library_programs(&self, tools: &Tools) -> impl Iterator<Item = PathBuf> {
        let folders: Vec<_> = self.store(tools).prefixes().map(|it| it.join("bin")).collect();
        folders.into_iter()
    }

    /// The libraries' prefixes, each followed by `suffix`.
    fn prefixes(&self, tools: &Tools, suffix: &str) -> Vec<String> {
        self.store(tools).prefixes().map(|it| format!("{}{suffix}", it.display())).collect()
    }

    fn variables(&self, tools: &Tools, files: &Path) -> Vec<Variable> {
        let (program, archiver) = (self.program.display(), tools.archiver.display());
        let file = |name| files.join(name).display().to_string();
        let wrapper = |name| files.join("bin").join(name).display().to_string();
        // These replace the default folders, whose packages are native.
        let mut packages = vec![self.folder.join("pkgconfig").display().to_string()];
        packages.extend(self.prefixes(tools, "/lib/pkgconfig"));
        vec![
            ("CC", format!("{program} cc")),
            ("CXX", format!("{program} c++")),
            ("F77", format!("{program} fc")),
            ("F90", format!("{program} fc")),
            ("FC", format!("{program} fc")),
            // Some builds compile tools that they run themselves.
            ("CC_FOR_BUILD", wrapper(HOST_CC)),
            ("CXX_FOR_BUILD", wrapper(HOST_CXX)),
            ("BUILD_CC", wrapper(HOST_CC)),
            ("HOSTCC", wrapper(HOST_CC)),
            ("AR", archiver.to_string()),
            ("RANLIB", format!("{archiver} s")),
            ("STRIP", wrapper("strip")),
            ("CONFIG_SITE", file("config.site")),
            ("CMAKE_TOOLCHAIN_FILE", file("toolchain.cmake")),
            ("PKG_CONFIG_LIBDIR", packages.join(":")),
        ]
    }

    /// Writes the files to a content-addressed folder, so that concurrent builds with different
    /// compilers do not interfere.
    fn files(&self, tools: &Tools) -> io::Result<PathBuf> {
        let scripts = wrappers::scripts(&self.program, tools, &SearchPaths::detect());
        let files = [
            ("config.site", SITE.to_owned()),
            ("toolchain.cmake", self.cmake(tools)),
            ("meson.ini", self.meson(tools)),
        ];
        let digest = blake3::hash(format!("{scripts:?}{files:?}").as_bytes());
        let folder = self.folder.join(&digest.to_hex()[..16]);
        let fill = |staged: &Path| {
            for (name, text) in files {
                fs::write(staged.join(name), text)?;
            }
            write_scripts(&staged.join("bin"), &scripts).map(|()| staged.to_owned())
        };
        create_once(folder, |_, error| error, fill)
    }

    fn cmake(&self, tools: &Tools) -> String {
        let (program, archiver) = (self.program.display(), tools.archiver.display());
        // For `find_library(m)` and the like.
        let libraries = tools.libraries.display();
        let prefixes = self.prefixes(tools, "").join(";");
        // These come last, for a search that accepts only shared libraries.
        let links = self.prefixes(tools, "/shared").join(";");
        let processor = Abi::of(tools.triple).processor();
        format!(
            "# For CMake, by `manyhands cc --print-env`.\n\
             set(CMAKE_SYSTEM_NAME Linux)\n\
             set(CMAKE_SYSTEM_PROCESSOR {processor})\n\
             set(CMAKE_C_COMPILER \"${{CMAKE_CURRENT_LIST_DIR}}/bin/cc\")\n\
             set(CMAKE_CXX_COMPILER \"${{CMAKE_CURRENT_LIST_DIR}}/bin/c++\")\n\
             set(CMAKE_Fortran_COMPILER \"${{CMAKE_CURRENT_LIST_DIR}}/bin/gfortran\")\n\
             set(CMAKE_CROSSCOMPILING_EMULATOR \"{program}\" cc-run)\n\
             set(CMAKE_AR \"{archiver}\" CACHE FILEPATH \"\")\n\
             set(CMAKE_RANLIB \"${{CMAKE_CURRENT_LIST_DIR}}/bin/ranlib\" CACHE FILEPATH \"\")\n\
             set(CMAKE_STRIP \"${{CMAKE_CURRENT_LIST_DIR}}/bin/strip\" CACHE FILEPATH \"\")\n\
             set(CMAKE_SKIP_RPATH ON CACHE BOOL \"\")\n\
             set(BUILD_SHARED_LIBS OFF CACHE BOOL \"\")\n\
             list(APPEND CMAKE_PREFIX_PATH \"{prefixes}\")\n\
             list(APPEND CMAKE_LIBRARY_PATH \"{libraries};{links}\")\n\
             list(APPEND CMAKE_IGNORE_PATH /usr/include /usr/lib /usr/lib64 /lib /lib64)\n\
             set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)\n\
             set(CMAKE_FIND_USE_CMAKE_SYSTEM_PATH OFF)\n"
        )
    }

    fn meson(&self, tools: &Tools) -> String {
        let (program, archiver) = (self.program.display(), tools.archiver.display());
        let packages = self.prefixes(tools, "/lib/pkgconfig").join("', '");
        let processor = Abi::of(tools.triple).processor();
        format!(
            "# For Meson, by `manyhands cc --print-env`.\n\
             [binaries]\n\
             c = ['{program}', 'cc']\n\
             cpp = ['{program}', 'c++']\n\
             fortran = ['{program}', 'fc']\n\
             ar = '{archiver}'\n\
             exe_wrapper = ['{program}', 'cc-run']\n\
             pkgconfig = 'pkg-config'\n\
             pkg-config = 'pkg-config'\n\
             [properties]\n\
             pkg_config_libdir = ['{packages}']\n\
             [built-in options]\n\
             default_library = 'static'\n\
             [host_machine]\n\
             system = 'linux'\n\
             cpu_family = '{processor}'\n\
             cpu = '{processor}'\n\
             endian = 'little'\n"
        )
    }
}

/// Writes each distinct script once; its other names are hard links.
fn write_scripts(folder: &Path, scripts: &[(String, String)]) -> io::Result<()> {
    fs::create_dir(folder)?;
    fs::write(folder.join(MARKER), "")?;
    for group in scripts.chunk_by(|one, other| one.1 == other.1) {
        let first = folder.join(&group[0].0);
        wrappers::write_script(&first, &group[0].1)?;
        for name in group[1..].iter().map(|(name, _)| folder.join(name)) {
            fs::hard_link(&first, &name)
                .or_else(|_unsupported| fs::copy(&first, name).map(drop))?;
        }
    }
    Ok(())
}

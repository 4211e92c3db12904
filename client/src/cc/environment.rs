//! What `configure`, CMake and Meson must know to build with this compiler: variables and three files.

use std::path::{Path, PathBuf};
use std::{fs, io};

use super::tools::Tools;

/// A default for `configure`: libtool would make shared libraries for the machine that it runs on.
const SITE: &str = "\
# For configure, by `manyhands cc --print-env`.
test -n \"$enable_shared\" || enable_shared=no
";

/// The files of one compiler.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Environment {
    /// How this program is called for C and for C++, without the name of the language.
    pub program: PathBuf,
    /// Where the files are written.
    pub folder: PathBuf,
}

impl Environment {
    /// Writes the files and returns the lines for a shell.
    ///
    /// # Errors
    /// When a file cannot be written.
    pub fn write(&self, tools: &Tools) -> io::Result<String> {
        fs::create_dir_all(&self.folder)?;
        let archiver = tools.archiver.display();
        let program = self.program.display();
        let [site, cmake, meson] =
            ["config.site", "toolchain.cmake", "meson.ini"].map(|name| self.folder.join(name));
        fs::write(&site, SITE)?;
        fs::write(&cmake, self.cmake(&tools.archiver))?;
        fs::write(&meson, self.meson(&tools.archiver))?;
        let variables = [
            ("CC", format!("{program} cc")),
            ("CXX", format!("{program} c++")),
            ("F77", format!("{program} f77")),
            ("FC", format!("{program} f77")),
            // Some builds compile tools that they run themselves.
            ("CC_FOR_BUILD", "cc".to_owned()),
            ("BUILD_CC", "cc".to_owned()),
            ("AR", archiver.to_string()),
            ("RANLIB", format!("{archiver} s")),
            ("CONFIG_SITE", site.display().to_string()),
            ("CMAKE_TOOLCHAIN_FILE", cmake.display().to_string()),
            // What this machine has installed is for this machine.
            ("PKG_CONFIG_LIBDIR", self.folder.join("pkgconfig").display().to_string()),
        ];
        let lines = variables.map(|(name, value)| format!("export {name}={}\n", quoted(&value)));
        Ok(format!("{}# meson setup --cross-file {}\n", lines.concat(), meson.display()))
    }

    fn cmake(&self, archiver: &Path) -> String {
        let (program, archiver) = (self.program.display(), archiver.display());
        format!(
            "# For CMake, by `manyhands cc --print-env`.\n\
             set(CMAKE_SYSTEM_NAME Linux)\n\
             set(CMAKE_SYSTEM_PROCESSOR wasm32)\n\
             set(CMAKE_C_COMPILER \"{program}\" cc)\n\
             set(CMAKE_CXX_COMPILER \"{program}\" c++)\n\
             set(CMAKE_AR \"{archiver}\" CACHE FILEPATH \"\")\n\
             set(BUILD_SHARED_LIBS OFF CACHE BOOL \"\")\n\
             set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)\n\
             set(CMAKE_FIND_USE_CMAKE_SYSTEM_PATH OFF)\n"
        )
    }

    fn meson(&self, archiver: &Path) -> String {
        let (program, archiver) = (self.program.display(), archiver.display());
        format!(
            "# For Meson, by `manyhands cc --print-env`.\n\
             [binaries]\n\
             c = ['{program}', 'cc']\n\
             cpp = ['{program}', 'c++']\n\
             ar = '{archiver}'\n\
             [built-in options]\n\
             default_library = 'static'\n\
             [host_machine]\n\
             system = 'linux'\n\
             cpu_family = 'wasm32'\n\
             cpu = 'wasm32'\n\
             endian = 'little'\n"
        )
    }
}

/// A value as a shell reads it back.
fn quoted(value: &str) -> String {
    format!("'{}'", value.replace('\'', r"'\''"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shell_reads_back_what_was_said() {
        assert_eq!(quoted("/bin/manyhands cc"), "'/bin/manyhands cc'");
        assert_eq!(quoted("it's"), r"'it'\''s'");
    }
}

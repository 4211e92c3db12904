//! The commands that install a missing compiler on this system.

use std::env::consts::OS;
use std::fs;

/// The version of LLVM that is tested, and the oldest that compiles 64-bit programs.
pub const LLVM_VERSION: u32 = 22;

const INSTALL: &str = "manyhands cc --install compiler";

/// What a system offers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum InstallAdvice {
    /// Debian 12 and Ubuntu 26.04 or newer, whose archives have [`LLVM_VERSION`].
    Apt,
    /// macOS.
    Homebrew,
    /// Windows.
    Wsl,
    /// Any other system.
    Generic,
}

impl InstallAdvice {
    /// The advice for this machine.
    #[must_use]
    pub fn detect() -> Self {
        Self::of(OS, &fs::read_to_string("/etc/os-release").unwrap_or_default())
    }

    fn of(os: &str, os_release: &str) -> Self {
        let value = |key| {
            let mut values = os_release.lines().filter_map(|line| line.strip_prefix(key));
            values.next().unwrap_or_default().trim().trim_matches(['"', '\''])
        };
        let major: Option<u32> =
            value("VERSION_ID=").split('.').next().and_then(|it| it.parse().ok());
        match (os, value("ID="), major) {
            ("windows", ..) => Self::Wsl,
            ("macos", ..) => Self::Homebrew,
            // Debian's testing and unstable have no number.
            (_, "debian", None | Some(12..)) | (_, "ubuntu", Some(26..)) => Self::Apt,
            _ => Self::Generic,
        }
    }

    /// How to get the compiler for 64-bit programs, including Fortran.
    #[must_use]
    pub fn compiler(self) -> String {
        match self {
            Self::Wsl => format!("compile in WSL: run `wsl --install`, and there `{INSTALL}`"),
            Self::Apt => format!(
                "run `{INSTALL}`, which needs no root, or `sudo apt install {}`",
                ["clang", "flang", "lld", "llvm"]
                    .map(|it| format!("{it}-{LLVM_VERSION}"))
                    .join(" ")
            ),
            Self::Homebrew | Self::Generic => format!("run `{INSTALL}`, which needs no root"),
        }
    }

    /// How to get the compiler and the libraries for `-m32`.
    #[must_use]
    pub fn compiler_32(self) -> String {
        let v = LLVM_VERSION;
        match self {
            Self::Wsl => self.compiler(),
            Self::Apt => format!(
                "run `sudo apt install clang-{v} lld-{v} llvm-{v} wasi-libc \
                 libclang-rt-{v}-dev-wasm32 libc++-{v}-dev-wasm32 libc++abi-{v}-dev-wasm32`"
            ),
            Self::Homebrew | Self::Generic => {
                "unpack wasi-sdk to /opt/wasi-sdk, or name its folder in WASI_SDK_PATH".to_owned()
            }
        }
    }

    /// How to get a client of conda-forge.
    #[must_use]
    pub const fn conda(self) -> &'static str {
        match self {
            Self::Homebrew => "run `brew install micromamba`",
            Self::Apt | Self::Wsl | Self::Generic => {
                "install micromamba, mamba, conda or pixi, none of which needs root"
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn apt_is_advised_only_where_it_has_our_version() {
        for (os_release, has_apt) in [
            ("VERSION_ID=\"11\"\nID=debian\n", false),
            ("VERSION_ID=\"12\"\nID=debian\n", true),
            ("ID=debian\n", true),
            ("VERSION_ID=\"24.04\"\nID=ubuntu\nID_LIKE=debian\n", false),
            ("VERSION_ID=\"25.10\"\nID=ubuntu\n", false),
            ("VERSION_ID=\"26.04\"\nID=ubuntu\n", true),
            ("ID=linuxmint\nID_LIKE=\"ubuntu debian\"\nVERSION_ID=\"22\"\n", false),
            ("ID=fedora\nVERSION_ID=44\n", false),
            ("", false),
        ] {
            let advice = InstallAdvice::of("linux", os_release);
            assert!(advice.compiler().contains(INSTALL));
            for text in [advice.compiler(), advice.compiler_32()] {
                assert_eq!(text.contains("apt install clang-22"), has_apt, "{os_release}");
            }
        }
        assert!(InstallAdvice::of("windows", "").compiler().contains("WSL"));
    }
}

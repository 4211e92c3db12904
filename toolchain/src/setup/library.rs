//! The libraries that `manyhands cc --install` builds, and where they are installed.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use crate::options::abi::Abi;
use crate::setup::sysroot::CALLING_CONVENTION;
use crate::setup::tools::Tools;

/// Increment this and [`CALLING_CONVENTION`] when a change to a recipe or to `toolchain/libc`
/// invalidates installed libraries.
const ABI_32: u32 = 1;

/// A source archive.
#[derive(Debug, PartialEq, Eq)]
pub struct Source {
    /// The archive's URL, or `apt-source:SUITE/PACKAGE` for a Debian source package.
    pub url: &'static str,
    /// The archive's SHA-256, in hexadecimal.
    pub sha256: &'static str,
}

/// A library and its recipe.
#[derive(Debug, PartialEq, Eq)]
pub struct Library {
    /// The name that `--install` takes.
    pub name: &'static str,
    /// The pinned version. A suffix such as `-1` counts the recipe's changes that need a rebuild.
    pub version: &'static str,
    /// Debian's archive, which comes from the system's mirror and may lack non-free documentation;
    /// then upstream's, which needs no apt and remains available when Debian updates the package.
    pub sources: [Source; 2],
    /// A shell script that builds the unpacked source and installs it to `$DESTDIR$PREFIX`.
    pub recipe: &'static str,
    /// Patterns of the library's headers and `-l` options.
    provides: &'static str,
}

/// Every library with a recipe.
pub fn all() -> impl Iterator<Item = &'static Library> {
    LIBRARIES.iter().chain(&MORE_LIBRARIES)
}

/// The first libraries of [`all`]. The array's length is part of the released API.
pub static LIBRARIES: [Library; 4] = [
    Library {
        name: "zlib",
        version: "1.3.1",
        sources: [
            Source {
                url: "apt-source:trixie/zlib",
                sha256: "60dd315c07f616887caa029408308a018ace66e3d142726a97db164b3b8f69fb",
            },
            Source {
                url: "https://zlib.net/fossils/zlib-1.3.1.tar.gz",
                sha256: "9a93b2b7dfdac77ceba5a558a580e74667dd6fede4585b91eefb60f03b72df23",
            },
        ],
        recipe: include_str!("library/zlib.sh"),
        provides: "zlib.h -lz",
    },
    Library {
        name: "gmp",
        version: "6.3.0",
        sources: [
            Source {
                url: "apt-source:trixie/gmp",
                sha256: "bd2966e6d277f79328e894a5a9f3ba3fbf2ed2be81def5f48623e30c23fb1572",
            },
            Source {
                url: "https://ftp.gnu.org/gnu/gmp/gmp-6.3.0.tar.xz",
                sha256: "a3c2b80201b89e68616f4ad30bc66aee4927c3ce50e33929ca819d5c43538898",
            },
        ],
        recipe: include_str!("library/gmp.sh"),
        provides: "gmp.h gmpxx.h -lgmp -lgmpxx",
    },
    Library {
        name: "gsl",
        version: "2.8",
        sources: [
            Source {
                url: "apt-source:trixie/gsl",
                sha256: "69614b7005133a2d3a75827044164de98670568382e3192888a3185578451a70",
            },
            Source {
                url: "https://ftp.gnu.org/gnu/gsl/gsl-2.8.tar.gz",
                sha256: "6a99eeed15632c6354895b1dd542ed5a855c0f15d9ad1326c6fe2b2c9e423190",
            },
        ],
        recipe: include_str!("library/gsl.sh"),
        provides: "gsl/* -lgsl -lgslcblas",
    },
    Library {
        name: "fftw",
        version: "3.3.10",
        sources: [
            Source {
                url: "apt-source:trixie/fftw3",
                sha256: "56c932549852cddcfafdab3820b0200c7742675be92179e59e6215b340e26467",
            },
            Source {
                url: "https://www.fftw.org/fftw-3.3.10.tar.gz",
                sha256: "56c932549852cddcfafdab3820b0200c7742675be92179e59e6215b340e26467",
            },
        ],
        recipe: include_str!("library/fftw.sh"),
        provides: "fftw3.h -lfftw3 -lfftw3f -lfftw3_threads -lfftw3f_threads",
    },
];

static MORE_LIBRARIES: [Library; 7] = [
    Library {
        name: "bzip2",
        version: "1.0.8",
        sources: [
            Source {
                url: "apt-source:trixie/bzip2",
                sha256: "ab5a03176ee106d3f0fa90e381da478ddae405918153cca248e682cd0c4a2269",
            },
            Source {
                url: "https://sourceware.org/pub/bzip2/bzip2-1.0.8.tar.gz",
                sha256: "ab5a03176ee106d3f0fa90e381da478ddae405918153cca248e682cd0c4a2269",
            },
        ],
        recipe: include_str!("library/bzip2.sh"),
        provides: "bzlib.h -lbz2",
    },
    Library {
        name: "xz",
        version: "5.8.1",
        sources: [
            Source {
                url: "apt-source:trixie/xz-utils",
                sha256: "0b54f79df85912504de0b14aec7971e3f964491af1812d83447005807513cd9e",
            },
            Source {
                url: "https://github.com/tukaani-project/xz/releases/download/v5.8.1/\
                      xz-5.8.1.tar.xz",
                sha256: "0b54f79df85912504de0b14aec7971e3f964491af1812d83447005807513cd9e",
            },
        ],
        recipe: include_str!("library/xz.sh"),
        provides: "lzma.h -llzma",
    },
    Library {
        name: "mpfr",
        version: "4.2.2",
        sources: [
            Source {
                url: "apt-source:trixie/mpfr4",
                sha256: "b67ba0383ef7e8a8563734e2e889ef5ec3c3b898a01d00fa0a6869ad81c6ce01",
            },
            Source {
                url: "https://ftp.gnu.org/gnu/mpfr/mpfr-4.2.2.tar.xz",
                sha256: "b67ba0383ef7e8a8563734e2e889ef5ec3c3b898a01d00fa0a6869ad81c6ce01",
            },
        ],
        recipe: include_str!("library/mpfr.sh"),
        provides: "mpfr.h -lmpfr",
    },
    Library {
        name: "eigen",
        version: "3.4.0",
        sources: [
            Source {
                url: "apt-source:trixie/eigen3",
                sha256: "b4c198460eba6f28d34894e3a5710998818515104d6e74e5cc331ce31e46e626",
            },
            Source {
                url: "https://gitlab.com/libeigen/eigen/-/archive/3.4.0/eigen-3.4.0.tar.gz",
                sha256: "8586084f71f9bde545ee7fa6d00288b264a2b7ac3607b974e54d13e7162c1c72",
            },
        ],
        recipe: include_str!("library/eigen.sh"),
        provides: "Eigen/* eigen3/*",
    },
    Library {
        name: "boost",
        version: "1.83.0",
        sources: [
            Source {
                url: "apt-source:trixie/boost1.83",
                sha256: "404df4b4072fc7f2d4483d4fc2d61ff6f554dd80c9a812652684d5952e881c91",
            },
            Source {
                url: "https://github.com/boostorg/boost/releases/download/boost-1.83.0/\
                      boost-1.83.0.tar.xz",
                sha256: "c5a0688e1f0c05f354bbd0b32244d36085d9ffc9f932e8a18983a9908096f614",
            },
        ],
        recipe: include_str!("library/boost.sh"),
        provides: "boost/* -lboost_*",
    },
    // It precedes OpenBLAS in the search path, so that `-lopenblas` includes it.
    Library {
        name: "lapack",
        version: "3.12.1-1",
        sources: [
            Source {
                url: "apt-source:trixie/lapack",
                sha256: "2ca6407a001a474d4d4d35f3a61550156050c48016d949f0da0529c0aa052422",
            },
            Source {
                url: "https://github.com/Reference-LAPACK/lapack/archive/refs/tags/v3.12.1.tar.gz",
                sha256: "2ca6407a001a474d4d4d35f3a61550156050c48016d949f0da0529c0aa052422",
            },
        ],
        recipe: include_str!("library/lapack.sh"),
        provides: "lapacke.h -llapack -llapacke",
    },
    Library {
        name: "openblas",
        version: "0.3.34-1",
        sources: [
            Source {
                url: "apt-source:forky/openblas",
                sha256: "031220660e58d0afd3344a379e47ba68c6e082cb9c8a104755e8cf0af7d0da7d",
            },
            Source {
                url: "https://github.com/OpenMathLib/OpenBLAS/archive/v0.3.34.tar.gz",
                sha256: "cd7e129868320cc2d033afa920e31202dfe0b8066a5b66661900ccc0f197dfed",
            },
        ],
        recipe: include_str!("library/openblas.sh"),
        provides: "cblas.h openblas/* -lblas -lcblas -lopenblas",
    },
];

impl Library {
    /// The libraries that must be installed before this one.
    #[doc(hidden)]
    pub fn dependencies(&self) -> impl Iterator<Item = &'static Self> {
        let names: &[&str] = match self.name {
            "mpfr" => &["gmp"],
            "lapack" => &["openblas"],
            "boost" => &["zlib", "bzip2"],
            _ => &[],
        };
        all().filter(move |it| names.contains(&it.name))
    }

    /// The library with this header or `-l` option.
    #[must_use]
    pub fn providing(file: &str) -> Option<&'static Self> {
        all().find(|it| crate::options::gcc_options::matches_any(it.provides, file))
    }
}

/// The folder with one prefix for each installed library. A prefix exists only when it is complete.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Store(PathBuf);

impl Store {
    /// The store for a compiler. It does not depend on the version of this program.
    #[must_use]
    pub fn of(tools: &Tools, cache: &Path) -> Self {
        let abi = if Abi::of(tools.triple) == Abi::Lp64 { CALLING_CONVENTION } else { ABI_32 };
        Self(cache.join(format!("libraries-{abi}-clang-{}-{}", tools.version, tools.triple)))
    }

    /// The store's path.
    #[must_use]
    pub fn folder(&self) -> &Path {
        &self.0
    }

    /// Where `library` is or would be installed.
    #[must_use]
    pub fn prefix(&self, library: &Library) -> PathBuf {
        self.0.join(format!("{}-{}", library.name, library.version))
    }

    /// The prefixes of all libraries, installed or not.
    #[doc(hidden)]
    pub fn prefixes(&self) -> impl Iterator<Item = PathBuf> {
        all().map(|library| self.prefix(library))
    }

    /// Clang's options for finding the installed libraries. They belong after the build's own.
    #[must_use]
    pub fn search_options(&self) -> Vec<OsString> {
        let mut options: Vec<OsString> = Vec::new();
        for prefix in self.prefixes().filter(|it| it.is_dir()) {
            options.extend(["-isystem".into(), prefix.join("include").into()]);
            options.extend(["-L".into(), prefix.join("lib").into()]);
        }
        options
    }
}

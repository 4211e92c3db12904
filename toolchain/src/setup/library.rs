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
    LIBRARIES.iter().chain(&MORE_LIBRARIES).chain(&FORMATS)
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

/// The libraries for scientific file formats.
static FORMATS: [Library; 5] = [
    Library {
        name: "hdf5",
        version: "1.14.5",
        sources: [
            Source {
                url: "apt-source:trixie/hdf5",
                sha256: "71cdb04c151ef4e8a7f88907adfc4f3b75afd44e96fbd55775e1c9d7c4e7c112",
            },
            Source {
                url: "https://github.com/HDFGroup/hdf5/releases/download/hdf5_1.14.5/\
                      hdf5-1.14.5.tar.gz",
                sha256: "ec2e13c52e60f9a01491bb3158cb3778c985697131fc6a342262d32a26e58e44",
            },
        ],
        recipe: include_str!("library/hdf5.sh"),
        provides: "hdf5.h hdf5_hl.h H5Cpp.h -lhdf5 -lhdf5_hl* -lhdf5_cpp -lhdf5_serial*",
    },
    Library {
        name: "netcdf",
        version: "4.9.3",
        sources: [
            Source {
                url: "apt-source:trixie/netcdf",
                sha256: "990f46d49525d6ab5dc4249f8684c6deeaf54de6fec63a187e9fb382cc0ffdff",
            },
            Source {
                url: "https://github.com/Unidata/netcdf-c/archive/refs/tags/v4.9.3.tar.gz",
                sha256: "990f46d49525d6ab5dc4249f8684c6deeaf54de6fec63a187e9fb382cc0ffdff",
            },
        ],
        recipe: include_str!("library/netcdf.sh"),
        provides: "netcdf.h -lnetcdf",
    },
    Library {
        name: "netcdf-fortran",
        version: "4.5.4",
        sources: [
            Source {
                url: "apt-source:trixie/netcdf-fortran",
                sha256: "3f1916a18e5f621327395d614880fe6d41c04fcf142c55ee2fb3c2d3d2240d4a",
            },
            Source {
                url: "https://downloads.unidata.ucar.edu/netcdf-fortran/4.5.4/\
                      netcdf-fortran-4.5.4.tar.gz",
                sha256: "0a19b26a2b6e29fab5d29d7d7e08c24e87712d09a5cafeea90e16e0a2ab86b81",
            },
        ],
        recipe: include_str!("library/netcdf-fortran.sh"),
        provides: "-lnetcdff",
    },
    Library {
        name: "htscodecs",
        version: "1.6.1",
        sources: [
            Source {
                url: "apt-source:trixie/htscodecs",
                sha256: "d2b454ef08339638c1be1922fca863062e0bbf4e0bf93dc31c29b8328ac8b697",
            },
            Source {
                url: "https://github.com/samtools/htscodecs/archive/refs/tags/v1.6.1.tar.gz",
                sha256: "d2b454ef08339638c1be1922fca863062e0bbf4e0bf93dc31c29b8328ac8b697",
            },
        ],
        recipe: include_str!("library/htscodecs.sh"),
        provides: "htscodecs/* -lhtscodecs",
    },
    Library {
        name: "htslib",
        version: "1.21",
        sources: [
            Source {
                url: "apt-source:trixie/htslib",
                sha256: "679c92270d1538e4a53d31e962017431f5076569729b49a3d0835a6b2228ebd4",
            },
            Source {
                url: "https://github.com/samtools/htslib/releases/download/1.21/\
                      htslib-1.21.tar.bz2",
                sha256: "84b510e735f4963641f26fd88c8abdee81ff4cb62168310ae716636aac0f1823",
            },
        ],
        recipe: include_str!("library/htslib.sh"),
        provides: "htslib/* -lhts",
    },
];

impl Library {
    /// The libraries that must be installed before this one, directly or not, in order.
    #[doc(hidden)]
    pub fn dependencies(&self) -> impl Iterator<Item = &'static Self> {
        let names: &[&str] = match self.name {
            "mpfr" => &["gmp"],
            "lapack" => &["openblas"],
            "boost" => &["zlib", "bzip2"],
            "hdf5" => &["zlib"],
            "netcdf" => &["zlib", "hdf5"],
            "netcdf-fortran" => &["zlib", "hdf5", "netcdf"],
            "htscodecs" => &["bzip2"],
            "htslib" => &["zlib", "bzip2", "xz", "htscodecs"],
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

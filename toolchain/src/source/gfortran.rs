//! Makes flang accept gfortran's command line and source code.
//!
//! Flang compiles each source to LLVM IR. After the passes on that IR, the C compiler takes
//! that IR as its input, with the remaining arguments.

pub mod corrections;
pub mod dependencies;
pub(crate) mod edits;
pub mod includes;
mod intrinsics;
pub mod lines;
pub(crate) mod modules;
mod options;
pub mod statements;

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use manyhands_passes::fortran::Options;

use self::lines::Layout;
use crate::options::dialect::Unsupported;
use crate::options::gcc_options::{joined, matches_any};
use crate::options::invocation::WITH_VALUE;
use crate::setup::tools::{SearchPaths, Tools};

/// The sysroot has the runtime of this version, and no other can use it.
pub const FLANG_VERSION: u32 = 22;

/// The version of the sysroot's libgfortran, which builds see as the compiler's.
const GNU_VERSION: &str = "14.2.0";

/// Flang's front end optimises array expressions, and then emits portable IR. As with gfortran,
/// automatic arrays are on the heap, and `ALLOCATE` reports errors.
const FRONT_END: &str = "\
    -fc1 -triple x86_64-unknown-linux-gnu -O2 -debug-info-kind=line-tables-only \
    -mmlir -disable-target-rewrite -mmlir -fdynamic-heap-array -mmlir -use-alloc-runtime \
    -mllvm -opt-bisect-limit=0 -mllvm -opt-bisect-verbose=false -fxor-operator \
    -falternative-parameter-statement -nocpp";

/// The mode and the macros of gfortran's preprocessor.
const PREPROCESSOR: &str = "\
    -E -traditional-cpp -undef -nostdinc -w -x c -D__GFORTRAN__ -D_LANGUAGE_FORTRAN -D__GNUC__=14 \
    -D__GNUC_MINOR__=2 -D__GNUC_PATCHLEVEL__=0 -D__VERSION__=\"14.2.0\" -D__LP64__ -D_LP64 \
    -D__SIZEOF_POINTER__=8 -D__SIZEOF_SIZE_T__=8 -D__SIZEOF_LONG__=8 -D__SIZEOF_INT__=4 \
    -D__GFC_INT_1__ -D__GFC_INT_2__ -D__GFC_INT_8__ -D__GFC_INT_16__ -D__GFC_REAL_10__ \
    -D__ORDER_LITTLE_ENDIAN__=1234 -D__ORDER_BIG_ENDIAN__=4321 -D__BYTE_ORDER__=1234";

/// The only file that the compiler itself provides for `INCLUDE`.
pub const OPENMP_HEADER: &str = "omp_lib.h";

/// GNU's procedures that flang calls as external ones, and that fill an array.
const WITH_INTEGER_ARRAYS: &str = "fstat gmtime idate itime lstat ltime stat";

const BOUNDS_CHECKS: &str = "all bounds no-all no-bounds";

/// The options that give `manyhands f77` the conventions of f2c and g77.
pub const F77_OPTIONS: [&str; 3] = ["-std=legacy", "-fno-automatic", "-fsecond-underscore"];

/// A Fortran file on the command line.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Source {
    /// The file, or `-`.
    pub path: PathBuf,
    /// Its index in [`Request::rest`].
    pub position: usize,
    form: Form,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Form {
    is_fixed: bool,
    has_macros: bool,
}

/// A parsed command line of gfortran.
#[derive(Debug, Default)]
pub struct Request {
    /// The files for flang.
    pub sources: Vec<Source>,
    /// The arguments for the C compiler.
    pub rest: Vec<OsString>,
    /// The options for our passes.
    pub lowering: Options,
    /// Warnings about options that have less effect than with gfortran.
    pub caveats: Vec<String>,
    /// The value of `-J`.
    pub module_folder: PathBuf,
    /// The values of `-I`.
    folders: Vec<PathBuf>,
    flang: Vec<OsString>,
    /// All options, joined with their values.
    options: Vec<String>,
}

impl Form {
    /// The form that a value of `-x` selects, or else the file's extension.
    fn of(path: &Path, language: Option<&str>) -> Option<Self> {
        let (kind, has_macros) = match language {
            Some(name) => (name.trim_end_matches("-cpp-input").into(), name.ends_with("-input")),
            None => {
                let extension = path.extension()?.to_str()?;
                (extension.to_ascii_lowercase(), extension.starts_with('F') || extension == "fpp")
            }
        };
        let is_fixed = matches_any("f for ftn fpp f77", &kind);
        // `-x f95` leaves the form to the extension.
        let by_extension =
            language.and_then(|_| Self::of(path, None)).is_some_and(|it| it.is_fixed);
        (is_fixed || matches_any("f90 f95 f03 f08 f18", &kind))
            .then_some(Self { is_fixed: is_fixed || by_extension, has_macros })
    }
}

impl Request {
    /// Sorts the arguments.
    ///
    /// # Errors
    /// If an option changes what the program computes, and we cannot honour it.
    pub fn parse(args: &[OsString]) -> Result<Self, Unsupported> {
        let (mut request, mut language) = (Self::default(), None);
        let mut rest = joined(args).into_iter();
        while let Some(mut argument) = rest.next() {
            if matches_any("-D -U -J -x -MF -MT -MQ", &argument.to_string_lossy()) {
                argument.push(rest.next().unwrap_or_default());
            } else if argument == "-fintrinsic-modules-path" {
                argument = ["-I".into(), rest.next().unwrap_or_default()].into_iter().collect();
            }
            let text = argument.to_string_lossy().into_owned();
            if let Some(name) = text.strip_prefix("-x") {
                language = Some(name.to_owned()).filter(|it| it != "none");
                request.rest.push(if name.starts_with('f') { "-xnone".into() } else { argument });
            } else if WITH_VALUE.contains(&text.as_str()) {
                request.rest.extend([argument].into_iter().chain(rest.next()));
            } else if text.starts_with('-') && text != "-" {
                request.add_option(&text, argument)?;
                request.options.push(text);
            } else {
                let (path, position) = (PathBuf::from(&argument), request.rest.len());
                let form = Form::of(&path, language.as_deref());
                request.sources.extend(form.map(|form| Source { path, position, form }));
                request.rest.push(argument);
            }
        }
        request.add_combined_options();
        Ok(request)
    }

    /// The last option that matches one of the space-separated `patterns`.
    fn last(&self, patterns: &str) -> Option<&str> {
        self.options.iter().map(String::as_str).rfind(|it| matches_any(patterns, it))
    }

    /// Whether an option matches one of the space-separated `patterns`.
    #[must_use]
    pub fn has(&self, patterns: &str) -> bool {
        self.last(patterns).is_some()
    }

    /// The setting of a pair of opposite options.
    fn switch(&self, on: &str, off: &str) -> Option<bool> {
        self.last(&format!("{on} {off}")).map(|it| matches_any(on, it))
    }

    /// Whether the sources are compiled, and not only preprocessed or checked.
    #[must_use]
    pub fn has_code(&self) -> bool {
        !self.has("-E -M -MM -fsyntax-only")
    }

    /// Whether gfortran would know its own intrinsic procedures.
    #[must_use]
    pub fn has_gnu_intrinsics(&self) -> bool {
        self.has("-fall-intrinsics") || self.switch("-std=f*", "-std=*") != Some(true)
    }

    /// Whether the program must check its subscripts.
    #[must_use]
    pub fn checks_bounds(&self) -> bool {
        let lists = self.options.iter().filter_map(|it| it.strip_prefix("-fcheck="));
        let last = lists.flat_map(|it| it.split(',')).rfind(|it| matches_any(BOUNDS_CHECKS, it));
        let by_name = self.switch("-fbounds-check", "-fno-bounds-check");
        last.is_some_and(|it| !it.starts_with("no-")) || by_name == Some(true)
    }

    /// A warning if the code in `ir` expects wider integers than GNU's procedures give here.
    #[must_use]
    pub fn integer_caveat(&self, ir: &str) -> Option<String> {
        let mut names = WITH_INTEGER_ARRAYS.split(' ').filter(|_| self.has("-fdefault-integer-8"));
        let name = names.find(|it| ir.contains(&format!(" @{it}_(")))?;
        Some(format!("GNU's `{name}` needs INTEGER(4) arguments, even with -fdefault-integer-8"))
    }

    /// Appends to the search path for included files and modules.
    pub fn search(&mut self, folders: impl IntoIterator<Item = PathBuf>) {
        self.folders.extend(folders);
    }

    /// The search path for `source`.
    fn folders(&self, source: &Source) -> impl Iterator<Item = PathBuf> {
        [source.path.with_file_name("."), ".".into()].into_iter().chain(self.folders.clone())
    }

    /// Finds a file or a module that `source` refers to.
    fn find(&self, source: &Source, name: &str) -> Option<PathBuf> {
        self.folders(source).map(|it| it.join(name)).find(|it| it.is_file())
    }

    /// The arguments of the C preprocessor, if `source` needs it.
    #[must_use]
    pub fn preprocessor_options(&self, source: &Source) -> Option<Vec<OsString>> {
        let has_macros = self.switch("-cpp", "-nocpp").unwrap_or(source.form.has_macros);
        let given = self.options.iter().filter(|it| matches_any("-D* -U* -P -dM", it));
        let openmp = self.has_openmp().then_some("-D_OPENMP=201511");
        let words = PREPROCESSOR.split_whitespace().chain(openmp).chain(given.map(String::as_str));
        let folders = self.folders.iter().flat_map(|it| ["-I".into(), it.into()]);
        let options = words.map(OsString::from).chain(folders).chain([source.path.clone().into()]);
        (has_macros && !self.has("-fpreprocessed")).then(|| options.collect())
    }

    fn has_openmp(&self) -> bool {
        self.switch("-fopenmp", "-fno-openmp") == Some(true)
    }

    /// The form of `source`.
    #[must_use]
    pub fn layout(&self, source: &Source) -> Layout {
        if !self.switch("-ffixed-form", "-ffree-form").unwrap_or(source.form.is_fixed) {
            return Layout::Free;
        }
        let length = self.last("-ffixed-line-length*").and_then(|it| it.rsplit(['-', '=']).next());
        Layout::Fixed(length.unwrap_or("72").parse().ok().filter(|it| *it > 0))
    }

    /// Flang's options for `source`, without an action and a file.
    #[must_use]
    pub fn flang_options(&self, source: &Source) -> Vec<OsString> {
        let form = match self.layout(source) {
            Layout::Free => "-ffree-form".to_owned(),
            Layout::Fixed(length) => {
                format!("-ffixed-form -ffixed-line-length={}", length.unwrap_or(0))
            }
        };
        let words = [FRONT_END, &form].into_iter().flat_map(str::split_whitespace);
        let folders = self.folders(source).flat_map(|it| ["-I".into(), it.into()]);
        words.map(OsString::from).chain(self.flang.clone()).chain(folders).collect()
    }

    /// The answer to a question about the compiler's version. Builds choose their options by it.
    #[must_use]
    pub fn version(&self) -> Option<String> {
        if self.has("-dumpversion -dumpfullversion") {
            return Some(GNU_VERSION.to_owned());
        }
        self.has("--version").then(|| {
            format!(
                "GNU Fortran (emulated by manyhands fc) {GNU_VERSION}\n\
                 This is LLVM's front end with the Free Software Foundation's I/O library."
            )
        })
    }
}

/// Whether gcc would compile Fortran for these arguments.
#[must_use]
pub fn has_sources(args: &[OsString]) -> bool {
    let mut args = args.to_vec();
    // A refused switch must not hide the sources.
    args.retain(|it| !it.as_encoded_bytes().starts_with(b"-f"));
    Request::parse(&args).is_ok_and(|it| !it.sources.is_empty())
}

/// Finds the flang that matches our runtime.
#[must_use]
pub fn find_flang(paths: &SearchPaths, tools: &Tools) -> Option<PathBuf> {
    let name = format!("flang-{FLANG_VERSION}");
    let bundled = Some(tools.prefix.join("bin").join(&name)).filter(|it| it.is_file());
    bundled.or_else(|| paths.program(name))?.canonicalize().ok()
}

/// Finds GNU's C preprocessor, which gfortran uses. Clang's does not expand macros within strings.
#[must_use]
pub fn find_preprocessor(paths: &SearchPaths, tools: &Tools) -> PathBuf {
    paths
        .program("cpp")
        .filter(|_| cfg!(target_os = "linux"))
        .unwrap_or_else(|| tools.clang.clone())
}

/// The file that gfortran writes for submodules, given one of flang's module files. Builds expect
/// it, though flang does not read it.
#[must_use]
pub fn submodule_file(name: &str, text: &str) -> Option<String> {
    let stem = name.strip_suffix(".mod")?;
    // A byte order mark and comments precede the MODULE statement.
    let mut declarations = text.lines().skip_while(|it| !it.starts_with("module ")).skip(1);
    let has_separate_procedures = declarations.any(|line| line.split(' ').any(|it| it == "module"));
    (has_separate_procedures || stem.contains('-')).then(|| stem.replace('-', "@") + ".smod")
}

#[cfg(test)]
mod tests;

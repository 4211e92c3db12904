//! Scans clang's diagnostics for bugs that are harmless on x86-64 but harmful here, and for
//! failures with a known remedy.

mod assembly;
mod brackets;
mod fix;
#[doc(hidden)]
pub mod linker;
mod literal_suffix;

use std::collections::BTreeSet;

pub use self::fix::Fix;
use self::fix::{FOLD_DEFINITION, position};
use crate::legacy::ilp32::{self, is_format_mismatch};
use crate::options::abi::Abi;
use crate::setup::library::Library;

/// Start of a line that `-fdiagnostics-parseable-fixits` prints.
pub const FIX_IT: &str = "fix-it:\"";

/// The allocation functions, which the C library defines in a single object file.
const ALLOCATOR: [&str; 4] = ["malloc", "calloc", "realloc", "free"];

const ASSEMBLY: &str = "\
    x86 assembly cannot be compiled. Choose the build's portable code: for `configure`, add \
    `--host=wasm32-unknown-linux-gnu` or an option such as `--disable-asm`";

const VA_LIST: &str = "\
    the address of a `va_list` parameter is not a `va_list *`, because that type is an array as on \
    x86-64. Use `va_copy`, or add `-D__x86_64__ -D__amd64__` if the source has code for that case";

/// The findings from one run of clang.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Findings {
    /// Corrections that clang suggests and that give the native behaviour.
    pub fixes: BTreeSet<Fix>,
    /// Declarations that the source needs and lacks.
    pub prototypes: BTreeSet<&'static str>,
    /// C++ headers that the source lacks and that libstdc++ includes transitively.
    pub headers: BTreeSet<&'static str>,
    /// Bugs that would corrupt the program's data. The compilation must fail.
    pub errors: BTreeSet<String>,
    /// Bugs that may change the program's output or crash it.
    pub warnings: BTreeSet<String>,
    /// What to do if the compilation failed.
    pub remedies: BTreeSet<String>,
    /// Whether `main` takes a third parameter.
    pub has_main_with_environment: bool,
    /// Options with which clang accepts the source as GCC does.
    #[doc(hidden)]
    pub options: BTreeSet<&'static str>,
    /// The source files that need a correction throughout.
    #[doc(hidden)]
    pub rewrites: BTreeSet<(String, Rewrite)>,
    /// A source file, and a header that it includes and that does not exist.
    #[doc(hidden)]
    pub missing_header: Option<(String, String)>,
    /// The latest diagnostic, if the places in its notes matter too.
    topic: Option<Topic>,
    /// Whether to collect the fix-its of the latest diagnostic.
    wants_fix: bool,
    /// The latest line, as `file:line`, with a format conversion that clang does not recognise.
    /// Clang matches the later conversions on that line with the wrong arguments.
    unknown_conversion: Option<String>,
    abi: Abi,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Topic {
    Rewrite(Rewrite),
    VaListAddress,
    EnumCast,
}

/// A correction of all such places in a file.
#[doc(hidden)]
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Rewrite {
    /// Predefined macros directly after a string.
    LiteralSuffixes,
    /// Inline assembly that has an equivalent in C.
    InlineAssembly,
}

impl Rewrite {
    fn for_error(message: &str) -> Option<Self> {
        if message.ends_with(" in asm") {
            return Some(Self::InlineAssembly);
        }
        literal_suffix::is_error(message).then_some(Self::LiteralSuffixes)
    }

    /// Returns the corrected source.
    #[must_use]
    pub fn apply(self, source: &[u8]) -> Vec<u8> {
        match self {
            Self::LiteralSuffixes => literal_suffix::separate_macros(source),
            Self::InlineAssembly => assembly::translate(source),
        }
    }
}

impl Findings {
    /// No findings yet, for code of this ABI. Most of them concern only 32-bit code.
    #[doc(hidden)]
    #[must_use]
    pub fn new(abi: Abi) -> Self {
        Self { abi, ..Self::default() }
    }

    /// Processes the next line of clang's standard error.
    pub fn read(&mut self, line: &str) {
        let line = without_colour(line.trim_end());
        if let Some(fix) = line.strip_prefix(FIX_IT) {
            self.fixes.extend(Fix::parse(fix).filter(|_| self.wants_fix));
        } else if let Some((origin, message)) = line.split_once(": warning: ") {
            let source_line = origin.rsplit_once(':').map(|(it, _)| it.to_owned());
            if message.starts_with("invalid conversion specifier") {
                self.unknown_conversion.clone_from(&source_line);
            }
            let is_paired = source_line.is_none() || source_line != self.unknown_conversion;
            self.wants_fix = self.abi == Abi::Ilp32 && is_format_mismatch(message) && is_paired
                || message.contains("-Wmain-return-type");
            self.topic = is_va_list_address(message).then_some(Topic::VaListAddress);
            self.read_warning(origin, message);
        } else if let Some((origin, message)) = line.split_once("error: ") {
            self.read_error(origin, message);
        } else if let Some(message) = line.strip_prefix("LLVM ERROR: ") {
            self.remedies.extend(remedy(message));
        }
        if let Some((origin, rest)) = line.split_once(": ") {
            self.read_place(origin, rest);
        }
    }

    /// Processes the place that a diagnostic or one of its notes names.
    fn read_place(&mut self, origin: &str, message: &str) {
        if message.contains("is outside the valid range of values") {
            self.topic = Some(Topic::EnumCast);
            self.options.insert(FOLD_DEFINITION);
        } else if !message.starts_with("note: expanded from macro") {
            self.topic.take_if(|it| *it == Topic::EnumCast);
        }
        match self.topic {
            Some(Topic::Rewrite(rewrite)) => {
                self.rewrites.extend(position(origin).map(|it| (it.0.to_owned(), rewrite)));
            }
            Some(Topic::VaListAddress) => self.fixes.extend(Fix::cast_va_list(origin)),
            Some(Topic::EnumCast) => self.fixes.extend(Fix::fold_cast(origin)),
            None => {}
        }
    }

    fn read_error(&mut self, origin: &str, message: &str) {
        self.wants_fix = false;
        self.fixes.extend(Fix::qualify_member(origin, message));
        let undefined = "undefined template 'std::basic_string<";
        self.headers.extend(message.contains(undefined).then_some("string"));
        if is_about_assembly(origin, message) {
            self.remedies.insert(ASSEMBLY.to_owned());
        }
        self.remedies.extend(remedy(message));
        self.options.extend(is_in_template(message).then_some("-fdelayed-template-parsing"));
        let rewrite = Rewrite::for_error(message);
        self.headers.extend((rewrite == Some(Rewrite::InlineAssembly)).then_some(assembly::HEADER));
        self.topic = rewrite.map(Topic::Rewrite);
        let place = origin.strip_suffix(": fatal ").and_then(position);
        if let Some(((file, ..), header)) = place.zip(missing_header(message)) {
            self.missing_header = Some((file.to_owned(), header.to_owned()));
        }
    }

    fn read_warning(&mut self, origin: &str, message: &str) {
        if self.abi == Abi::Ilp32 {
            let located = |text| format!("{origin}: {text}");
            self.warnings.extend(ilp32::warning(message).map(located));
            self.errors.extend(ilp32::error(message).map(located));
            self.prototypes.extend(ilp32::prototype(message));
        }
        if message.starts_with("unknown attribute 'scalar_storage_order'") {
            self.errors.insert(format!(
                "{origin}: clang ignores `scalar_storage_order`, so the fields would have the \
                 wrong byte order; swap their bytes in the program"
            ));
        } else if is_va_list_address(message) {
            self.errors.insert(format!("{origin}: {VA_LIST}"));
        } else if let Some(name) = message.strip_prefix("function signature mismatch: ") {
            self.has_main_with_environment |= name == "main";
            self.warnings.insert(mismatch_warning(name));
        } else {
            self.remedies.extend(remedy(message));
        }
    }
}

/// The warning that calls of the function `name` trap.
#[doc(hidden)]
#[must_use]
pub fn mismatch_warning(name: &str) -> String {
    format!(
        "`{name}` is declared differently from its definition, so calling it crashes the program; \
         include its header. If your own function has the same name as a C library function, \
         rename it or make it `static`"
    )
}

/// Whether an error may be in a template that is never instantiated, where GCC does not see it.
fn is_in_template(message: &str) -> bool {
    message.starts_with("no member named") && message.contains('<')
        || message.starts_with("cannot assign to non-static data member")
}

fn is_va_list_address(message: &str) -> bool {
    message.starts_with("incompatible pointer types")
        && message.contains("'__builtin_va_list (**)[3]'")
}

fn is_about_assembly(origin: &str, message: &str) -> bool {
    let is_in_assembly = [".s:", ".S:", "<inline asm>"].iter().any(|it| origin.contains(it));
    is_in_assembly || message.ends_with(" in asm")
}

/// Whether `symbol` is a Fortran name that f2c and gfortran spell differently.
fn may_be_f2c_name(symbol: &str) -> bool {
    symbol.ends_with('_') && !symbol.starts_with('_') && symbol.trim_end_matches('_').contains('_')
}

fn missing_header(message: &str) -> Option<&str> {
    message.strip_suffix("' file not found")?.strip_prefix('\'')
}

/// The library whose header or archive an error `message` says is missing.
#[doc(hidden)]
#[must_use]
pub fn missing_library(message: &str) -> Option<&'static Library> {
    let archive = message.strip_prefix("unable to find library ");
    Library::providing(missing_header(message).or(archive)?)
}

fn remedy(message: &str) -> Option<String> {
    if let Some(Library { name, .. }) = missing_library(message) {
        return Some(format!("this build needs {name}: run `manyhands cc --install {name}`"));
    }
    let text = if message.contains("unknown file type") || message.contains("neither Wasm object") {
        "some object files are not WebAssembly. If they are from an earlier build, run \
         `make clean` or build in a fresh copy of the source"
    } else if message.contains("wasm32 object file") || message.contains("wasm64 object file") {
        "32-bit and 64-bit object files cannot be linked together. Programs are 64-bit unless they \
         are built with -m32, as all were in earlier releases. Rebuild the objects and libraries \
         (`make clean`), or use -m32 for all of them and for the link"
    } else if message.strip_prefix("duplicate symbol: ").is_some_and(|it| ALLOCATOR.contains(&it)) {
        "a program with its own allocator must define all of `malloc`, `calloc`, `realloc` and \
         `free`, and each other allocation function that it uses"
    } else if missing_header(message) == Some("curl/curl.h") {
        "the sandbox has no network, and so no libcurl. Look for the program's option that leaves \
         it out, such as `--disable-libcurl` or `-DNOCURL`"
    } else if message.starts_with("duplicate symbol") {
        "if old C code defines a global variable in several files, compile each file in a \
         separate command, with `-fcommon`. Shared libraries are linked statically, so if two of \
         them define the name, rename it in one with `-DNAME=OTHER`"
    } else if ["undeclared identifier '__m128", "unknown type name '__m128"]
        .iter()
        .any(|it| message.contains(it))
    {
        "`__x86_64__` is not defined here, so the source may have skipped its SSE headers. Choose \
         the build's portable target, or add `-D__x86_64__` to the compiler's options"
    } else if ["MFILE", "MIOFILE", "APP_INIT_DATA"]
        .iter()
        .any(|it| message.ends_with(&format!("undefined symbol: {it}::{it}()")))
    {
        "a file was compiled with BOINC's own headers, which do not match our library. Remove \
         their copies from the application's folder"
    } else if message.split_once("undefined symbol: ").is_some_and(|it| may_be_f2c_name(it.1)) {
        "if C code ends Fortran names in two underscores, as f2c and g77 do, compile the Fortran \
         with `-fsecond-underscore`, or with `f77`"
    } else if message.contains("setjmp within a catch clause") {
        "`setjmp` cannot be compiled inside of a `catch` block: move it into a function of its own"
    } else if message.contains("archive has no index") {
        "this linker needs the index that `llvm-ar` writes: install the llvm package that matches \
         your clang version"
    } else {
        return None;
    };
    Some(text.to_owned())
}

/// Removes a terminal's colour codes.
#[doc(hidden)]
#[must_use]
pub fn without_colour(line: &str) -> String {
    let mut parts = line.split("\x1b[");
    let first = parts.next().unwrap_or_default();
    let rest = parts.map(|part| part.split_once('m').map_or(part, |(_, text)| text));
    [first].into_iter().chain(rest).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn findings(text: &str) -> Findings {
        let mut findings = Findings::default();
        text.lines().for_each(|line| findings.read(line));
        findings
    }

    fn format_warning(expected: &str, actual: &str) -> String {
        format!(
            "\x1b[1ma.c:2:9: \x1b[0;1;35mwarning: \x1b[0mformat specifies type {expected} but the \
             argument has type {actual} [-Wformat]\nfix-it:\"a.c\":{{2:3-2:7}}:\"%5llu\""
        )
    }

    #[test]
    fn format_fix_changes_the_width_and_keeps_the_conversion() {
        let report = findings(&format_warning("'long'", "'uint64_t' (aka 'unsigned long long')"));
        let mut source = b"\n(\"%5ld\")".to_vec();
        report.fixes.first().unwrap().apply(&mut source).unwrap();
        assert_eq!(source, b"\n(\"%5lld\")");
        assert_eq!(report.fixes.first().unwrap().apply(&mut b"\nother text".to_vec()), None);
    }

    #[test]
    fn formats_that_behave_as_on_x86_are_left_alone() {
        for (expected, actual) in
            [("'int'", "'long'"), ("'long'", "'double'"), ("'int *'", "'long long *'")]
        {
            assert_eq!(findings(&format_warning(expected, actual)), Findings::default());
        }
    }

    #[test]
    fn only_pointers_whose_widths_differ_from_native_are_errors() {
        let errors = |from: &str| {
            let to = "'time_t *' (aka 'long long *')";
            let message = format!("incompatible pointer types passing {from} to parameter {to}");
            findings(&format!("a.c:1:1: warning: {message}")).errors.len()
        };
        assert_eq!(["'long *'", "'char *'", "'unsigned long long *'"].map(errors), [1, 0, 0]);
    }

    #[test]
    fn format_with_an_unknown_conversion_is_not_corrected() {
        let unknown = "a.c:2:5: warning: invalid conversion specifier 'Z'";
        let report = findings(&format!("{unknown}\n{}", format_warning("'long'", "'long long'")));
        assert_eq!((report.fixes.len(), report.warnings.len()), (0, 1));
    }

    #[test]
    fn assembly_errors_name_the_portable_build() {
        for line in [
            "mul.s:49:7: error: Unexpected token in operand: %",
            "a.c:3:9: error: invalid output constraint '=a' in asm",
        ] {
            assert_eq!(findings(line).remedies, [ASSEMBLY.to_owned()].into());
        }
    }

    #[test]
    fn duplicate_allocator_gets_its_own_hint() {
        for (name, advice) in [("malloc", "own allocator"), ("free_list", "-fcommon")] {
            let report = findings(&format!("wasm-ld: error: duplicate symbol: {name}"));
            assert!(report.remedies.first().unwrap().contains(advice), "{report:?}");
        }
    }

    #[test]
    fn missing_library_names_its_install_command() {
        for (line, name) in [
            ("a.c:1:10: fatal error: 'gsl/gsl_rng.h' file not found", "gsl"),
            ("wasm-ld: error: unable to find library -lz", "zlib"),
        ] {
            assert!(findings(line).remedies.first().unwrap().contains(&format!("install {name}")));
        }
        assert!(findings("wasm-ld: error: unable to find library -lzstd").remedies.is_empty());
    }
}

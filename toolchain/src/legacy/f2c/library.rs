//! Builds f2c's runtime library (I/O and intrinsics), which no distribution ships for WebAssembly.

use std::fs;
use std::path::{Path, PathBuf};

use super::FortranError;
use crate::legacy::sysroot32::{Sources, archive, write};
use crate::options::abi::Abi;
use crate::options::arguments::{Language, Target};
use crate::setup::cache::once;
use crate::setup::tools::Tools;

/// The library's file name. Its headers are in the same folder.
pub(super) const ARCHIVE: &str = "libf2c.a";

/// Excluded sources: a build tool, a duplicate of `ftell_.c`, and FPU setup for other processors.
const EXCLUDED: [&str; 3] = ["arithchk.c", "ftell64_.c", "uninit.c"];

/// Enables `INTEGER*8`, and restricts file I/O to standard C.
const OPTIONS: [&str; 5] =
    ["-std=gnu89", "-DSkip_f2c_Undefs", "-DAllow_TYQUAD", "-DNON_UNIX_STDIO", "-DNO_TRUNCATE"];

/// The header that `arithchk.c` would generate.
const ARITHMETIC: &str = "#define IEEE_8087\n#define Arith_Kind_ASL 1\n#define Double_Align\n";

/// Void functions that generated code declares as returning `int`, with their parameters: `p`
/// for a pointer, and `l` for a length. WebAssembly traps on that mismatch, so each is renamed and
/// gets a wrapper that returns 0.
const VOID_FUNCTIONS: [(&str, &str); 5] = [
    ("s_copy", "ppll"),
    ("s_cat", "ppppl"),
    ("getarg_", "ppl"),
    ("getenv_", "ppll"),
    ("exit_", "p"),
];

/// Returns the library's folder, and builds it from `source` on first use.
pub(super) fn ensure(
    tools: &Tools,
    target: Target<'_>,
    source: Option<&Path>,
) -> Result<PathBuf, FortranError> {
    once(target.sysroot, concat!("f2c-", env!("CARGO_PKG_VERSION")), |folder| {
        let source = source.filter(|it| it.join("f2c.h0").is_file());
        let source = source.ok_or(FortranError::NoLibrary)?;
        let mut files = copy(source, folder, Abi::of(target.triple))?;
        write(&folder.join("arith.h"), ARITHMETIC)?;
        for (name, kinds) in VOID_FUNCTIONS {
            let file = format!("with_result_{name}.c");
            write(&folder.join(&file), wrapper_source(name, kinds))?;
            files.push(file);
        }
        let renamed = VOID_FUNCTIONS.map(|(name, _)| format!("-D{name}=f2c_{name}"));
        let options: Vec<&str> = renamed.iter().map(String::as_str).chain(OPTIONS).collect();
        let files: Vec<&str> = files.iter().map(String::as_str).collect();
        let sources = Sources { language: Language::C, options: &options, folder, files: &files };
        Ok(archive(tools, target, sources, &folder.join(ARCHIVE))?)
    })
}

/// Copies the sources and headers, renaming `.h0` to `.h`. Returns the names of the sources.
fn copy(from: &Path, to: &Path, abi: Abi) -> Result<Vec<String>, FortranError> {
    let io_error = |source| FortranError::File { path: from.to_owned(), source };
    let mut sources = Vec::new();
    for entry in fs::read_dir(from).map_err(io_error)? {
        let name = entry.map_err(io_error)?.file_name().to_string_lossy().into_owned();
        let read = || fs::read(from.join(&name)).map_err(io_error);
        match name.rsplit_once('.') {
            Some(("f2c", "h0")) => {
                let mut header = String::from_utf8_lossy(&read()?).into_owned();
                if abi == Abi::Lp64 {
                    // A default `INTEGER` has 32 bits.
                    header = header.replace(" long int ", " int ");
                }
                write(&to.join("f2c.h"), format!("#define INTEGER_STAR_8\n{header}"))?;
            }
            Some((stem, "h" | "h0")) if stem != "f2c" => {
                write(&to.join(format!("{stem}.h")), read()?)?
            }
            Some((_, "c")) if !EXCLUDED.contains(&name.as_str()) => {
                write(&to.join(&name), read()?)?;
                sources.push(name);
            }
            _ => {}
        }
    }
    sources.sort_unstable();
    Ok(sources)
}

/// Generates the wrapper of a void function.
fn wrapper_source(name: &str, kinds: &str) -> String {
    let list = |pointer: &str, length: &str| {
        let ty = |kind| if kind == 'p' { pointer } else { length };
        let items = kinds.chars().zip(0..).map(|(kind, index)| format!("{}a{index}", ty(kind)));
        items.collect::<Vec<_>>().join(", ")
    };
    let (parameters, arguments) = (list("void *", "int "), list("", ""));
    format!(
        "#undef {name}\nvoid f2c_{name}({parameters});\n\
         int {name}({parameters}) {{ f2c_{name}({arguments}); return 0; }}\n"
    )
}

//! f2c's library, for input, output and intrinsic functions. No distribution has it for WebAssembly: it is compiled from its source, once.

use std::fs;
use std::path::{Path, PathBuf};

use super::FortranError;
use crate::cc::arguments::{Language, Target};
use crate::cc::sysroot::{archive, once, write};
use crate::cc::tools::Tools;

/// The library, beside its headers.
pub(super) const ARCHIVE: &str = "libf2c.a";

/// Sources that are no part of it: a tool of its own build, a twin of `ftell_.c`, and what sets up the floats of other processors.
const LEFT_OUT: [&str; 3] = ["arithchk.c", "ftell64_.c", "uninit.c"];

/// With `INTEGER*8`, and with files by standard C alone.
const OPTIONS: [&str; 5] =
    ["-std=gnu89", "-DSkip_f2c_Undefs", "-DAllow_TYQUAD", "-DNON_UNIX_STDIO", "-DNO_TRUNCATE"];

/// What `arithchk.c` finds out.
const ARITHMETIC: &str = "#define IEEE_8087\n#define Arith_Kind_ASL 1\n#define Double_Align\n";

/// Functions without a result that translated programs call as if they had one, and how many arguments they take. WebAssembly does
/// not allow that, so each gets another name, and one with a result stands in front of it.
const WITHOUT_RESULT: [(&str, usize); 5] =
    [("s_copy", 4), ("s_cat", 5), ("getarg_", 3), ("getenv_", 4), ("exit_", 1)];

/// The folder with the library, made from `source` if it is not there yet.
pub(super) fn made(
    tools: &Tools,
    target: Target<'_>,
    source: Option<&Path>,
) -> Result<PathBuf, FortranError> {
    once(target.sysroot, concat!("f2c-", env!("CARGO_PKG_VERSION")), |folder| {
        let source = source.filter(|it| it.join("f2c.h0").is_file());
        let mut files = copy(source.ok_or(FortranError::NoLibrary)?, folder)?;
        write(&folder.join("arith.h"), ARITHMETIC)?;
        for (name, count) in WITHOUT_RESULT {
            let file = format!("with_result_{name}.c");
            write(&folder.join(&file), with_result(name, count))?;
            files.push(file);
        }
        let renamed = WITHOUT_RESULT.map(|(name, _)| format!("-D{name}=f2c_{name}"));
        let options: Vec<&str> = renamed.iter().map(String::as_str).chain(OPTIONS).collect();
        let files: Vec<&str> = files.iter().map(String::as_str).collect();
        Ok(archive(
            (tools, target),
            (Language::C, &options),
            (folder, &files),
            &folder.join(ARCHIVE),
        )?)
    })
}

/// Copies sources and headers, these under the names that they are included by; gives the names of the sources.
fn copy(from: &Path, to: &Path) -> Result<Vec<String>, FortranError> {
    let failed = |source| FortranError::File { path: from.to_owned(), source };
    let mut sources = Vec::new();
    for entry in fs::read_dir(from).map_err(failed)? {
        let name = entry.map_err(failed)?.file_name().to_string_lossy().into_owned();
        let read = || fs::read(from.join(&name)).map_err(failed);
        match name.rsplit_once('.') {
            Some(("f2c", "h0")) => {
                write(&to.join("f2c.h"), [b"#define INTEGER_STAR_8\n".to_vec(), read()?].concat())?;
            }
            Some((stem, "h" | "h0")) if stem != "f2c" => {
                write(&to.join(format!("{stem}.h")), read()?)?
            }
            Some((_, "c")) if !LEFT_OUT.contains(&name.as_str()) => {
                write(&to.join(&name), read()?)?;
                sources.push(name);
            }
            _ => {}
        }
    }
    sources.sort_unstable();
    Ok(sources)
}

/// Pointers and lengths are all as wide as an `int`.
fn with_result(name: &str, count: usize) -> String {
    let list = |kind| (0..count).map(|at| format!("{kind}a{at}")).collect::<Vec<_>>().join(", ");
    let (parameters, arguments) = (list("int "), list(""));
    format!(
        "#undef {name}\nvoid f2c_{name}({parameters});\n\
         int {name}({parameters}) {{ f2c_{name}({arguments}); return 0; }}\n"
    )
}

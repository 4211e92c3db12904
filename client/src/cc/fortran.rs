//! Fortran 77: `f2c` turns each source into C, and the rest is as for any program in C.
//!
//! Flang has no target for WebAssembly. `library` compiles what such programs call; `blocks` does for `COMMON` what the linker cannot.

pub mod blocks;
mod error;
mod library;

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::{fs, io};

pub use self::error::FortranError;
use super::arguments::Target;
use super::invocation::{Invocation, Product};
use super::tools::{Surroundings, Tools};

/// Options of gfortran by their beginnings, and what `f2c` is told for them. The first that fits counts.
const OPTIONS: [(&str, Option<&str>); 13] = [
    ("-ffixed-line-length-72", None),
    ("-ffixed-line-length-", Some("-f")),
    ("-fdefault-real-8", Some("-r8")),
    ("-fimplicit-none", Some("-u")),
    ("-fbounds-check", Some("-C")),
    ("-fcheck=", Some("-C")),
    ("-frecursive", Some("-a")),
    ("-fallow-", None),
    ("-fbacktrace", None),
    ("-fdefault-double-8", None),
    ("-ffixed-form", None),
    ("-fno-automatic", None),
    ("-std=", None),
];

/// Single precision stays single and a backslash is a letter, as with gfortran; `blocks` needs `-E`. Tables for large programs.
const TRANSLATING: [&str; 8] = ["-R", "-!bs", "-E", "-w", "-Nn8000", "-Nx2000", "-Nc200", "-NC999"];

/// The C is nobody's to mend, and Fortran may look at the same memory as several types.
const COMPILING: [&str; 5] = [
    "-w",
    "-std=gnu11",
    "-fno-strict-aliasing",
    "-Wno-error=incompatible-pointer-types",
    "-Wno-error=incompatible-function-pointer-types",
];

/// The arguments of a build in C that does what `given` asks of a compiler for Fortran. Its sources are written to `scratch`.
///
/// # Errors
/// [`FortranError`].
pub fn in_c(
    given: &[OsString],
    surroundings: &Surroundings,
    (tools, target): (&Tools, Target<'_>),
    scratch: &Path,
) -> Result<Vec<OsString>, FortranError> {
    let f2c = surroundings.program("f2c").ok_or(FortranError::NoTranslator)?;
    let library = library::made(tools, target, surroundings.libf2c.as_deref())?;
    let texts: Vec<&str> = given.iter().map(|it| it.to_str().unwrap_or("file")).collect();
    let translator = Translator { f2c, clang: &tools.clang, options: &texts };
    let mut made = Vec::new();
    for (number, (argument, text)) in given.iter().zip(&texts).enumerate() {
        let path = Path::new(argument);
        let ending = path.extension().and_then(|it| it.to_str()).filter(|_| !text.starts_with('-'));
        match ending.map(str::to_ascii_lowercase).as_deref() {
            Some("f" | "for" | "ftn" | "f77") => {
                made.push(translator.translate(path, &scratch.join(number.to_string()))?.into());
            }
            Some("f90" | "f95" | "f03" | "f08") => return Err(FortranError::Modern(path.into())),
            _ if option(text).is_some() => {}
            _ => made.push(argument.clone()),
        }
    }
    made.extend(COMPILING.map(OsString::from));
    made.extend(["-I".into(), library.clone().into()]);
    if Invocation::of(&texts).product == Product::Program {
        made.push(library.join(library::ARCHIVE).into());
    }
    Ok(made)
}

/// The row of [`OPTIONS`], if this is one of them.
fn option(text: &str) -> Option<&'static (&'static str, Option<&'static str>)> {
    OPTIONS.iter().find(|(begin, _)| text.starts_with(begin))
}

struct Translator<'a> {
    f2c: PathBuf,
    clang: &'a Path,
    /// Those of the build.
    options: &'a [&'a str],
}

impl Translator<'_> {
    /// Writes a file of C into `folder`. It has the name of the source, so that its object has it, too.
    fn translate(&self, path: &Path, folder: &Path) -> Result<PathBuf, FortranError> {
        let failed = |source| FortranError::File { path: path.to_owned(), source };
        let output = |command: &mut Command| match command.output().map_err(failed)? {
            ran if ran.status.success() => Ok(ran.stdout),
            ran => {
                io::Write::write_all(&mut io::stderr(), &ran.stderr).map_err(failed)?;
                Err(FortranError::Invalid(path.to_owned()))
            }
        };
        let mut text = fs::read(path).map_err(failed)?;
        // An ending in capitals asks for the preprocessor of C.
        if path.extension().is_some_and(|ending| ending != ending.to_ascii_lowercase()) {
            let mut clang = Command::new(self.clang);
            clang.args(["-E", "-P", "-traditional-cpp", "-undef", "-w", "-x", "c"]).arg(path);
            text = output(clang.args(self.with_values(&["-I", "-D", "-U"])))?;
        }
        let plain = folder.join(path.file_name().unwrap_or_default()).with_extension("f");
        let text = text.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&text);
        fs::create_dir(folder).and_then(|()| fs::write(&plain, text)).map_err(failed)?;

        let mut f2c = Command::new(&self.f2c);
        f2c.args(TRANSLATING).args(self.options.iter().filter_map(|it| option(it)?.1));
        let mut beside = OsString::from("-I");
        beside.push(Path::new(".").join(path).with_file_name("."));
        f2c.arg(beside).args(self.with_values(&["-I"]));
        let c = output(f2c.stdin(Stdio::from(fs::File::open(&plain).map_err(failed)?)))?;
        let made = plain.with_extension("c");
        fs::write(&made, blocks::measured(&c)).map_err(failed)?;
        Ok(made)
    }

    /// The options of these names, each in one word with its value.
    fn with_values(&self, names: &[&str]) -> Vec<String> {
        let next = self.options.iter().skip(1).chain([&""]);
        let whole = self.options.iter().zip(next).map(|(it, next)| {
            if names.contains(it) { format!("{it}{next}") } else { (*it).to_owned() }
        });
        whole.filter(|it| names.iter().any(|name| it.starts_with(name))).collect()
    }
}

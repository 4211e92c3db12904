//! Compiles Fortran 77 by translating each source to C with `f2c`.
//!
//! This is for `-m32`, and for machines without flang. `library` builds f2c's runtime library, and
//! `blocks` resolves the sizes of `COMMON` blocks.

pub mod blocks;
mod error;
mod library;

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::{fs, io};

pub use self::error::FortranError;
use crate::options::arguments::Target;
use crate::options::invocation::{Invocation, Product};
use crate::setup::tools::{SearchPaths, Tools};

/// Prefixes of gfortran options, with their `f2c` equivalents. The first match wins.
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

/// As in gfortran, single precision is not widened and a backslash is not an escape character.
/// `blocks` needs `-E`. The `-N` options enlarge f2c's tables for large programs.
const F2C_OPTIONS: [&str; 8] = ["-R", "-!bs", "-E", "-w", "-Nn8000", "-Nx2000", "-Nc200", "-NC999"];

/// Warnings about generated C are useless, and Fortran may alias memory with different types.
const CLANG_OPTIONS: [&str; 5] = [
    "-w",
    "-std=gnu11",
    "-fno-strict-aliasing",
    "-Wno-error=incompatible-pointer-types",
    "-Wno-error=incompatible-function-pointer-types",
];

/// Translates the Fortran sources among `args` into `scratch`, and returns C compiler arguments.
///
/// # Errors
/// [`FortranError`].
pub fn in_c(
    args: &[OsString],
    paths: &SearchPaths,
    toolchain: (&Tools, Target<'_>),
    scratch: &Path,
) -> Result<Vec<OsString>, FortranError> {
    let (tools, target) = toolchain;
    let f2c = paths.program("f2c").ok_or(FortranError::NoTranslator)?;
    let library = library::ensure(tools, target, paths.libf2c.as_deref())?;
    let texts: Vec<&str> = args.iter().map(|it| it.to_str().unwrap_or("file")).collect();
    let translator = Translator { f2c, clang: &tools.clang, options: &texts };
    let mut clang_args = Vec::new();
    for (number, (argument, text)) in args.iter().zip(&texts).enumerate() {
        let path = Path::new(argument);
        let extension =
            path.extension().and_then(|it| it.to_str()).filter(|_| !text.starts_with('-'));
        match extension.map(str::to_ascii_lowercase).as_deref() {
            Some("f" | "for" | "ftn" | "f77") => {
                clang_args
                    .push(translator.translate(path, &scratch.join(number.to_string()))?.into());
            }
            Some("f90" | "f95" | "f03" | "f08") => return Err(FortranError::Modern(path.into())),
            _ if option(text).is_some() => {}
            _ => clang_args.push(argument.clone()),
        }
    }
    clang_args.extend(CLANG_OPTIONS.map(OsString::from));
    clang_args.extend(["-I".into(), library.clone().into()]);
    if Invocation::parse(&texts).product == Product::Program {
        clang_args.push(library.join(library::ARCHIVE).into());
    }
    Ok(clang_args)
}

/// The entry of [`OPTIONS`] that matches `text`.
fn option(text: &str) -> Option<&'static (&'static str, Option<&'static str>)> {
    OPTIONS.iter().find(|(prefix, _)| text.starts_with(prefix))
}

struct Translator<'a> {
    f2c: PathBuf,
    clang: &'a Path,
    /// The build's arguments.
    options: &'a [&'a str],
}

impl Translator<'_> {
    /// Writes a C file to `folder`. It keeps the source's stem, which determines the object's name.
    fn translate(&self, path: &Path, folder: &Path) -> Result<PathBuf, FortranError> {
        let io_error = |source| FortranError::File { path: path.to_owned(), source };
        let output = |command: &mut Command| match command.output().map_err(io_error)? {
            result if result.status.success() => Ok(result.stdout),
            result => {
                io::Write::write_all(&mut io::stderr(), &result.stderr).map_err(io_error)?;
                Err(FortranError::Invalid(path.to_owned()))
            }
        };
        let mut text = fs::read(path).map_err(io_error)?;
        // An upper-case extension requests the C preprocessor.
        if path.extension().is_some_and(|extension| extension != extension.to_ascii_lowercase()) {
            let mut clang = Command::new(self.clang);
            clang.args(["-E", "-P", "-traditional-cpp", "-undef", "-w", "-x", "c"]).arg(path);
            text = output(clang.args(self.with_values(&["-I", "-D", "-U"])))?;
        }
        let copy = folder.join(path.file_name().unwrap_or_default()).with_extension("f");
        let text = text.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&text);
        fs::create_dir(folder).and_then(|()| fs::write(&copy, text)).map_err(io_error)?;

        let mut f2c = Command::new(&self.f2c);
        f2c.args(F2C_OPTIONS).args(self.options.iter().filter_map(|it| option(it)?.1));
        let mut source_dir = OsString::from("-I");
        source_dir.push(Path::new(".").join(path).with_file_name("."));
        f2c.arg(source_dir).args(self.with_values(&["-I"]));
        let c = output(f2c.stdin(Stdio::from(fs::File::open(&copy).map_err(io_error)?)))?;
        let c_path = copy.with_extension("c");
        fs::write(&c_path, blocks::annotate(&c)).map_err(io_error)?;
        Ok(c_path)
    }

    /// The options with these names, each joined with its value.
    fn with_values(&self, names: &[&str]) -> Vec<String> {
        let next = self.options.iter().skip(1).chain([&""]);
        let joined = self.options.iter().zip(next).map(|(it, next)| {
            if names.contains(it) { format!("{it}{next}") } else { (*it).to_owned() }
        });
        joined.filter(|it| names.iter().any(|name| it.starts_with(name))).collect()
    }
}

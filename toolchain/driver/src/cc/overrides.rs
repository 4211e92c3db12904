//! Lets a program override the C library's functions that we intercept with `--wrap`.
//!
//! The linker would also redirect calls of the program's own `strftime` to our wrapper. We
//! therefore trace which files define these symbols, and relink without wrapping those that the
//! program defines.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::Path;
use std::{fs, io};

use manyhands_toolchain::arguments::WRAPPERS;

const WRAP: &str = "-Wl,--wrap=";

/// Name prefixes of the archives that make up our C library.
const ARCHIVES: [&str; 4] = ["libc.a(", "libc-printscan", "libmanyhands-", "libwasi-emulated-"];

/// The linker's messages for a traced symbol.
const EVENTS: [&str; 3] = [DEFINITION, ": lazy definition of ", ": reference to "];
const DEFINITION: &str = ": definition of ";

/// The functions that a link intercepts.
pub(crate) struct Intercepted {
    /// The argument that names the response file with the `--wrap` options.
    argument: OsString,
    names: Vec<String>,
}

/// What the linker printed on standard output.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Trace {
    /// The traced symbols that the program's own files define.
    pub(crate) defined: BTreeSet<String>,
    /// All lines that are not part of the trace.
    pub(crate) rest: Vec<u8>,
}

impl Intercepted {
    /// `None` unless `arguments` link a program with the libraries of `sysroot`.
    pub(crate) fn parse(arguments: &[OsString], sysroot: &Path) -> io::Result<Option<Self>> {
        let path = sysroot.join(WRAPPERS);
        let mut argument = OsString::from("@");
        argument.push(&path);
        if !arguments.contains(&argument) {
            return Ok(None);
        }
        let options = fs::read_to_string(path)?;
        let names = options.lines().filter_map(|it| it.strip_prefix(WRAP)).map(str::to_owned);
        Ok(Some(Self { argument, names: names.collect() }))
    }

    /// The wrapped symbols and their wrappers, except for reserved names.
    fn symbols(&self) -> impl Iterator<Item = String> {
        let public = self.names.iter().filter(|it| !it.starts_with('_'));
        public.flat_map(|it| [it.clone(), format!("__wrap_{it}")])
    }

    pub(crate) fn trace_options(&self) -> impl Iterator<Item = String> {
        self.symbols().map(|it| format!("-Wl,--trace-symbol={it}"))
    }

    pub(crate) fn read(&self, output: &[u8]) -> Trace {
        let (symbols, mut trace) = (self.symbols().collect::<BTreeSet<_>>(), Trace::default());
        for line in output.split_inclusive(|it| *it == b'\n') {
            let text = String::from_utf8_lossy(line);
            let event = EVENTS.iter().find_map(|it| Some((*it, text.trim_end().rsplit_once(it)?)));
            match event.filter(|(_, (_, symbol))| symbols.contains(*symbol)) {
                Some((DEFINITION, (file, symbol))) if !is_c_library(file) => {
                    trace.defined.insert(symbol.to_owned());
                }
                Some(_) => {}
                None => trace.rest.extend(line),
            }
        }
        trace
    }

    /// Removes the `--wrap` options of the `defined` symbols. Returns `None` if none is wrapped.
    pub(crate) fn without(
        &self,
        defined: &BTreeSet<String>,
        arguments: &[OsString],
    ) -> Option<Vec<OsString>> {
        let (overridden, wrapped): (Vec<_>, Vec<_>) =
            self.names.iter().partition(|it| defined.contains(*it));
        let others = arguments.iter().filter(|it| **it != self.argument).cloned();
        let options = wrapped.into_iter().map(|it| format!("{WRAP}{it}").into());
        (!overridden.is_empty()).then(|| others.chain(options).collect())
    }
}

/// Warnings for the program's own wrappers, which replace those of our C library.
pub(crate) fn warnings(defined: &BTreeSet<String>) -> impl Iterator<Item = String> {
    defined.iter().filter_map(|it| it.strip_prefix("__wrap_")).map(|name| {
        format!(
            "with `--wrap={name}`, `__real_{name}` is wasi-libc's implementation, which may \
             behave differently from glibc's"
        )
    })
}

fn is_c_library(file: &str) -> bool {
    let name = file.rsplit(['/', '\\']).next().unwrap_or(file);
    ARCHIVES.iter().any(|it| name.starts_with(it))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn intercepted() -> Intercepted {
        let names = ["__main_void", "malloc", "strerror", "strftime"].map(str::to_owned).into();
        Intercepted { argument: "@/s/wrappers.rsp".into(), names }
    }

    #[test]
    fn only_loaded_definitions_of_the_program_count() {
        let output = "a.o: reference to malloc\n\
            /s/libc.a(dlmalloc.o): definition of malloc\n\
            libown.a(unused.o): lazy definition of strerror\n\
            libown.a(time.o): definition of strftime\n\
            a.o: definition of main\n";
        let Trace { defined, rest } = intercepted().read(output.as_bytes());
        assert_eq!(defined, ["strftime".to_owned()].into());
        assert_eq!(rest, b"a.o: definition of main\n");
    }

    #[test]
    fn defined_function_is_not_wrapped() {
        let arguments = ["a.o", "@/s/wrappers.rsp"].map(OsString::from);
        let without = |name: &str| intercepted().without(&[name.to_owned()].into(), &arguments);
        let wrapped = ["a.o", "-Wl,--wrap=__main_void", "-Wl,--wrap=malloc", "-Wl,--wrap=strerror"];
        assert_eq!(without("strftime").unwrap(), wrapped);
        assert_eq!(without("__wrap_malloc"), None);
    }
}

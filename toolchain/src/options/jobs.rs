//! The commands that clang's driver would run, as `clang -###` prints them.

use std::ffi::OsString;
use std::path::Path;

/// The options of `clang -cc1` that generate code.
const ACTIONS: [&str; 4] = ["-emit-obj", "-emit-llvm-bc", "-emit-llvm", "-S"];

/// Without the second option, a constant that does not fit an integer type would become poison.
const FRONT_OPTIONS: [&str; 2] = ["-disable-llvm-passes", "-fno-strict-float-cast-overflow"];

/// The parsed output of `clang -###`.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Listing {
    /// The commands, in order.
    pub jobs: Vec<Job>,
    /// The driver's warnings.
    pub warnings: Vec<u8>,
}

/// A program, followed by its arguments.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Job(pub Vec<OsString>);

impl Listing {
    /// Parses clang's standard error. Returns `None` if it is malformed.
    #[must_use]
    pub fn parse(mut text: &[u8]) -> Option<Self> {
        let mut listing = Self::default();
        while !text.is_empty() {
            let mut words = Vec::new();
            while let Some(rest) = text.strip_prefix(b" \"") {
                let (word, rest) = unquote(rest)?;
                words.push(os_string(word)?);
                text = rest;
            }
            let end = memchr::memchr(b'\n', text).map_or(text.len(), |at| at + 1);
            let (line, rest) = text.split_at(end);
            if !words.is_empty() {
                listing.jobs.push(Job(words));
            } else if memchr::memmem::find(line, b"warning: ").is_some() {
                listing.warnings.extend(line);
            }
            text = rest;
        }
        Some(listing)
    }
}

/// Reads up to the closing quote, and returns the word and the text after it.
fn unquote(text: &[u8]) -> Option<(Vec<u8>, &[u8])> {
    let (mut word, mut bytes) = (Vec::new(), text.iter());
    loop {
        match *bytes.next()? {
            b'"' => return Some((word, bytes.as_slice())),
            b'\\' => word.push(*bytes.next()?),
            byte => word.push(byte),
        }
    }
}

#[cfg(unix)]
#[expect(clippy::unnecessary_wraps, reason = "it can fail on other systems")]
fn os_string(bytes: Vec<u8>) -> Option<OsString> {
    Some(std::os::unix::ffi::OsStringExt::from_vec(bytes))
}

#[cfg(not(unix))]
fn os_string(bytes: Vec<u8>) -> Option<OsString> {
    String::from_utf8(bytes).ok().map(OsString::from)
}

impl Job {
    /// Splits a job that generates code from C or C++ into two: the first prints unoptimised LLVM
    /// IR, and the second compiles the file `ir`. Returns `None` for any other job.
    #[must_use]
    pub fn split(&self, ir: &Path) -> Option<[Self; 2]> {
        let [command @ .., option, language, input] = self.0.as_slice() else { return None };
        if command.get(1)? != "-cc1" || option != "-x" || language == "ir" {
            return None;
        }
        // The last action takes effect.
        let action = command.iter().rposition(|it| ACTIONS.iter().any(|action| it == action))?;
        let output = command.iter().rposition(|it| it == "-o")?;
        if command[action..].iter().any(|it| it == "-fsyntax-only") {
            return None;
        }
        let mut front = command.to_vec();
        front[action] = "-emit-llvm".into();
        *front.get_mut(output + 1)? = "-".into();
        // Our passes recognise values by their names.
        front.retain(|it| it != "-discard-value-names");
        front.extend(FRONT_OPTIONS.map(OsString::from));
        front.extend(["-x".into(), language.clone(), input.clone()]);
        let back = [command, &["-x".into(), "ir".into(), ir.into()]].concat();
        Some([Self(front), Self(back)])
    }

    /// The job that writes an object file instead of bitcode for link-time optimisation.
    #[must_use]
    pub fn without_lto(mut self) -> Self {
        let count = self.0.len();
        self.0.retain(|it| !it.as_encoded_bytes().starts_with(b"-flto"));
        let had_lto = self.0.len() < count;
        for action in self.0.iter_mut().filter(|it| had_lto && *it == "-emit-llvm-bc") {
            *action = "-emit-obj".into();
        }
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn job(line: &str) -> Job {
        Job(line.split(' ').map(OsString::from).collect())
    }

    #[test]
    fn listing_has_the_jobs_and_the_warnings() {
        let text = b"clang version 22\nclang: warning: unused\n (in-process)\n \
            \"clang\" \"-D\" \"A=\\\"\\$\\\\\n\\\"\"\n \"wasm-ld\" \"a.o\"\n";
        let jobs = vec![job("clang -D A=\"$\\\n\""), job("wasm-ld a.o")];
        let warnings = b"clang: warning: unused\n".to_vec();
        assert_eq!(Listing::parse(text), Some(Listing { jobs, warnings }));
        assert_eq!(Listing::parse(b" \"clang\" \"a"), None);
    }

    #[test]
    fn only_jobs_that_generate_code_from_source_are_split() {
        let split = |line| job(line).split(Path::new("a.ll"));
        assert_eq!(
            split("clang -cc1 -emit-obj -discard-value-names -o a.o -x c a.c"),
            Some([
                job("clang -cc1 -emit-llvm -o - -disable-llvm-passes \
                     -fno-strict-float-cast-overflow -x c a.c"),
                job("clang -cc1 -emit-obj -discard-value-names -o a.o -x ir a.ll"),
            ])
        );
        for line in [
            "clang -cc1 -E -o - -x c a.c",
            "clang -cc1 -emit-pch -o a.pch -x c-header a.h",
            "clang -cc1 -emit-obj -o a.o -x ir a.bc",
            "wasm-ld -S -o a -x c a.o",
        ] {
            assert_eq!(split(line), None, "{line}");
        }
    }
}

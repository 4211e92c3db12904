//! What the analysis knows about library functions, and how it shows a symbol.

use std::fmt;

use cpp_demangle::{DemangleNodeType, DemangleOptions, DemangleWrite};

use super::facts::{Object, Symbol};

/// The object that a function of the C library changes: hidden state, or an argument.
pub(super) fn written_by_libc(function: &Symbol) -> Option<Object> {
    let hidden = |name: &str| Some(Object::Global(name.into()));
    match function.0.as_str() {
        "rand" | "random" => hidden("rand"),
        "drand48" | "lrand48" | "mrand48" => hidden("drand48"),
        "getchar" | "getchar_unlocked" | "scanf" => hidden("stdin"),
        "printf" | "puts" | "putchar" => hidden("stdout"),
        "strtok" => hidden("strtok"),
        "rand_r" | "erand48" | "nrand48" | "jrand48" | "random_r" | "strsep" | "getc" | "fgetc"
        | "getc_unlocked" | "fscanf" | "strcpy" | "strcat" | "sprintf" | "snprintf" => {
            Some(Object::Parameter(0))
        }
        "fgets" | "getline" | "strtok_r" => Some(Object::Parameter(2)),
        "fread" => Some(Object::Parameter(3)),
        _ => None,
    }
}

/// Whether a function is one of FFTW's own, which seem to change their arguments but copy them.
pub(super) fn is_harmless(function: &Symbol) -> bool {
    ["fftw_", "fftwf_"].iter().any(|prefix| function.0.starts_with(prefix))
}

/// Whether a symbol belongs to the C++ library or Boost, whose own writes are rarely observable.
pub(super) fn is_standard_library(symbol: &str) -> bool {
    let name = symbol.strip_prefix("@_Z").map(|it| it.trim_start_matches(['N', 'K', 'Z']));
    name.is_some_and(|it| ["S", "9__gnu_cxx", "5boost"].iter().any(|prefix| it.starts_with(prefix)))
}

/// Whether a function of those libraries draws a random number, or binds a generator to do so.
pub(super) fn draws_number(symbol: &str) -> bool {
    let is_random = ["_distribution", "_engine"].iter().any(|it| symbol.contains(it));
    is_random && symbol.contains("cl") || symbol.contains("17variate_generator")
}

/// Whether C++17 defines the order of the operands: for `<<`, `>>`, `[]` and `=`.
pub(super) fn is_sequenced(symbol: &str) -> bool {
    let Some(name) = symbol.strip_prefix("@_Z") else { return false };
    ["ls", "rs", "ix", "aS"].iter().any(|code| {
        let is_free = name.trim_start_matches("St").starts_with(code);
        is_free || ["E", "I"].iter().any(|next| name.contains(&format!("{code}{next}")))
    })
}

/// A symbol without the file of a static function, and without C++'s types.
pub(super) fn display_name(Symbol(symbol): &Symbol) -> String {
    let name = symbol.rsplit(':').next().unwrap_or(symbol);
    let demangle = || {
        // The library would also read a C name such as `f` as a type.
        let parsed = name.starts_with("_Z").then(|| cpp_demangle::Symbol::new(name).ok())??;
        let mut output = WithoutTemplateArguments::default();
        let options = DemangleOptions::new().no_params().no_return_type();
        parsed.structured_demangle(&mut output, &options).ok()?;
        Some(output.text.trim_end_matches(" const").replace("<>", ""))
    };
    demangle().unwrap_or_else(|| name.to_owned())
}

/// Those of a random number generator would fill several lines.
#[derive(Default)]
struct WithoutTemplateArguments {
    text: String,
    /// The open nodes, from the outermost list of template arguments on.
    hidden_depth: usize,
}

impl DemangleWrite for WithoutTemplateArguments {
    fn push_demangle_node(&mut self, node: DemangleNodeType) {
        if self.hidden_depth > 0 || node == DemangleNodeType::TemplateArgs {
            self.hidden_depth += 1;
        }
    }

    fn write_string(&mut self, text: &str) -> fmt::Result {
        if self.hidden_depth == 0 {
            self.text.push_str(text);
        }
        Ok(())
    }

    fn pop_demangle_node(&mut self) {
        self.hidden_depth = self.hidden_depth.saturating_sub(1);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_shown_without_types() {
        for (symbol, expected) in [
            ("f", "f"),
            ("a.c:next", "next"),
            ("_Z9random_flddR3rng", "random_fl"),
            ("_ZNK3vec4normEv", "vec::norm"),
            ("_ZN3vecC2Edd", "vec::vec"),
            ("_ZNSt6vectorIiSaIiEE9push_backERKi", "std::vector::push_back"),
            ("_Z4drawIdET_v", "draw"),
            ("_Z99x", "_Z99x"),
        ] {
            assert_eq!(display_name(&symbol.into()), expected);
        }
    }
}

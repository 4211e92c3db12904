//! Finds calls whose result may depend on the order in which their arguments are evaluated.
//!
//! Clang evaluates them from left to right, and GCC for x86-64 from right to left, so
//! `f(rand(), rand())` differs. The compiler [`annotate`]s each file with facts about its
//! functions. After linking, [`resolve`] replaces the facts of all files with the findings.
//!
//! The analysis is approximate. It treats everything that a pointer leads to as one object.

mod facts;
mod ir;

use std::collections::{BTreeMap, BTreeSet};

use manyhands_wasm::refusal::Refusal;
use manyhands_wasm::splice::splice;
use wasm_encoder::{CustomSection, Section as _};
use wasmparser::{Parser, Payload};

pub use self::facts::annotate;
use self::facts::{Effect, FACTS_SECTION, Fact};

/// The custom section with one line for each finding.
const FINDINGS_SECTION: &str = "manyhands.argument-order";

const FINDINGS_MAX: usize = 100;

/// Deeper calls are assumed to have no effect.
const DEPTH_MAX: usize = 100;

/// Functions of the C library, and the object that they change: an argument, or hidden state.
const LIBRARY: [(&str, &str); 9] = [
    ("rand random", "@rand"),
    ("drand48 lrand48 mrand48", "@drand48"),
    ("getchar getchar_unlocked scanf", "@stdin"),
    ("printf puts putchar", "@stdout"),
    ("strtok", "@strtok"),
    ("rand_r erand48 nrand48 jrand48 random_r strsep getc fgetc getc_unlocked fscanf", "0"),
    ("strcpy strcat sprintf snprintf", "0"),
    ("fgets getline strtok_r", "2"),
    ("fread", "3"),
];

/// Returns `wasm` with findings in place of the facts, or `None` if it has no facts.
///
/// # Errors
/// A [`Refusal`] if `wasm` is malformed.
pub fn resolve(wasm: &[u8]) -> Result<Option<Vec<u8>>, Refusal> {
    let Some(text) = section(wasm, FACTS_SECTION) else { return Ok(None) };
    let is_facts =
        |it: &Payload<'_>| matches!(it, Payload::CustomSection(s) if s.name() == FACTS_SECTION);
    let mut module = splice(wasm, &[], is_facts)?;
    let lines: Vec<String> = find(text).into_iter().take(FINDINGS_MAX).collect();
    if !lines.is_empty() {
        let data = lines.join("\n").into_bytes().into();
        CustomSection { name: FINDINGS_SECTION.into(), data }.append_to(&mut module);
    }
    Ok(Some(module))
}

/// The findings that [`resolve`] stored in `wasm`, such as "`f` in `main` (a.c), by `rand`".
#[must_use]
pub fn findings(wasm: &[u8]) -> Vec<String> {
    let lines = section(wasm, FINDINGS_SECTION).unwrap_or_default().lines();
    lines.take(FINDINGS_MAX).map(str::to_owned).collect()
}

fn section<'a>(wasm: &'a [u8], name: &str) -> Option<&'a str> {
    Parser::new(0).parse_all(wasm).find_map(|payload| match payload {
        Ok(Payload::CustomSection(it)) if it.name() == name => str::from_utf8(it.data()).ok(),
        _ => None,
    })
}

fn find(facts: &str) -> BTreeSet<String> {
    let (mut program, mut sites) = (Program::default(), Vec::new());
    for fact in facts.lines().filter_map(Fact::parse) {
        match fact {
            Fact::Function { name, effects } => drop(program.effects.insert(name, effects)),
            Fact::Site { file, caller, callee, arguments } => {
                sites.push((file, caller, callee, arguments));
            }
        }
    }
    let finding = |(file, caller, callee, arguments): (&str, &str, &str, Vec<_>)| {
        let cause = program.conflict(&arguments)?;
        let [caller, callee, cause] = [caller, callee, cause].map(display_name);
        Some(format!("`{callee}` in `{caller}` ({file}), by `{cause}`"))
    };
    sites.into_iter().filter_map(finding).collect()
}

#[derive(Default)]
struct Program<'a> {
    effects: BTreeMap<&'a str, Vec<Effect<'a>>>,
    /// The global variables and the parameters through which each function writes.
    writes: BTreeMap<&'a str, BTreeSet<&'a str>>,
}

impl<'a> Program<'a> {
    /// A function that one argument calls, and that changes something which another one uses.
    fn conflict(&mut self, arguments: &[Vec<Effect<'a>>]) -> Option<&'a str> {
        let mut uses = Vec::new();
        for (position, effects) in arguments.iter().enumerate() {
            for effect in effects {
                let writer =
                    if let Effect::Call(callee, _) = effect { Some(*callee) } else { None };
                uses.extend(self.objects(effect, 0).into_iter().map(|it| (it, position, writer)));
            }
        }
        uses.sort_unstable();
        uses.chunk_by(|one, other| one.0 == other.0).find_map(|uses| {
            let is_shared = uses.iter().any(|it| it.1 != uses[0].1);
            uses.iter().find_map(|it| it.2).filter(|_| is_shared)
        })
    }

    fn objects(&mut self, effect: &Effect<'a>, depth: usize) -> Vec<&'a str> {
        match effect {
            Effect::Access(object) => vec![object],
            Effect::Call(callee, arguments) => {
                let in_caller = |object: &&'a str| match object.parse::<usize>() {
                    Ok(parameter) => arguments.get(parameter).copied().flatten(),
                    Err(_global) => Some(*object),
                };
                self.writes(callee, depth).iter().filter_map(in_caller).collect()
            }
        }
    }

    fn writes(&mut self, function: &'a str, depth: usize) -> &BTreeSet<&'a str> {
        if !self.writes.contains_key(function) {
            // The empty entry ends a recursion.
            self.writes.insert(function, BTreeSet::new());
            let effects = self.effects.get(function).filter(|_| depth < DEPTH_MAX).cloned();
            let is_listed = |(names, _): &&(&str, &str)| names.split(' ').any(|it| it == function);
            let mut objects: BTreeSet<_> =
                LIBRARY.iter().filter(is_listed).map(|it| it.1).collect();
            for effect in effects.unwrap_or_default() {
                objects.extend(self.objects(&effect, depth + 1));
            }
            self.writes.insert(function, objects);
        }
        &self.writes[function]
    }
}

/// A symbol without the file of a static function, and without C++'s types.
fn display_name(symbol: &str) -> String {
    let symbol = symbol.rsplit(':').next().unwrap_or(symbol);
    let Some(rest) = symbol.strip_prefix("_Z") else { return symbol.to_owned() };
    let mut rest = rest.trim_start_matches(['N', 'K', 'L']);
    let mut parts = Vec::from_iter(rest.starts_with("St").then_some("std"));
    rest = rest.trim_start_matches("St");
    loop {
        let text = rest.trim_start_matches(|it: char| it.is_ascii_digit());
        let length = rest[..rest.len() - text.len()].parse().ok();
        let Some((name, tail)) = length.and_then(|it| text.split_at_checked(it)) else { break };
        parts.push(name);
        rest = if symbol.starts_with("_ZN") { tail } else { "" };
    }
    if parts.is_empty() { symbol.to_owned() } else { parts.join("::") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn effects_are_followed_through_parameters_and_recursion() {
        let functions = "f step 0\nf next next(0) step(0)\nf pure pure()\n";
        let found = |arguments: &str| find(&format!("{functions}s a.c main f {arguments}")).len();
        assert_eq!(
            ["next(%a) | next(%a)", "rand() | random()", "%a | step(%a)"].map(found),
            [1; 3]
        );
        let independent = ["next(%a) | next(%b)", "rand() rand() | pure()", "%a | %a", "x() | x()"];
        assert_eq!(independent.map(found), [0; 4]);
    }

    #[test]
    fn names_are_shown_without_types() {
        let symbols = ["main", "a.c:next", "_Z9random_flddR3rng", "_ZNK3vec4normEv", "_Z99x"];
        assert_eq!(symbols.map(display_name), ["main", "next", "random_fl", "vec::norm", "_Z99x"]);
    }

    #[test]
    fn linked_module_keeps_only_the_findings() {
        let text =
            format!(r#"(module (@custom "{FACTS_SECTION}" "s a.c main f rand() | rand()"))"#);
        let module = resolve(&wat::parse_str(text).unwrap()).unwrap().unwrap();
        assert_eq!(findings(&module), ["`f` in `main` (a.c), by `rand`"]);
        assert_eq!(resolve(&module), Ok(None));
    }
}

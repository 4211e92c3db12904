//! Finds calls whose result may depend on the order in which their arguments are evaluated.
//!
//! Clang evaluates them from left to right, and GCC for x86-64 from right to left, so
//! `f(rand(), rand())` differs. The compiler [`annotate`]s each file with facts about its
//! functions. After linking, [`resolve`] replaces the facts of all files with the findings.
//!
//! The analysis is approximate. It treats everything that a pointer leads to as one object.

mod extraction;
mod facts;
mod ir;
mod symbols;

use std::collections::{BTreeMap, BTreeSet};

use manyhands_wasm::refusal::Refusal;
use manyhands_wasm::splice::splice;
use wasm_encoder::{CustomSection, Section as _};
use wasmparser::{Parser, Payload};

pub use self::extraction::annotate;
use self::facts::{Effect, Effects, FACTS_SECTION, Fact, Object, Site, Symbol};
use self::symbols::{display_name, is_harmless, written_by_libc};

/// The custom section with one line for each finding.
const FINDINGS_SECTION: &str = "manyhands.argument-order";

const FINDINGS_MAX: usize = 100;

/// Deeper calls are assumed to have no effect.
const DEPTH_MAX: usize = 100;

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
    let (mut functions, mut sites) = (BTreeMap::new(), Vec::new());
    for fact in facts.lines().filter_map(Fact::parse) {
        match fact {
            Fact::Function { name, effects } => drop(functions.insert(name, effects)),
            Fact::Site(site) => sites.push(site),
        }
    }
    let mut program = Program { functions: &functions, writes: BTreeMap::new() };
    let finding = |Site { file, caller, callee, arguments }: &Site| {
        let cause = program.conflict(arguments).filter(|it| !is_harmless(it))?;
        let [caller, callee, cause] = [caller, callee, &cause].map(display_name);
        Some(format!("`{callee}` in `{caller}` ({file}), by `{cause}`"))
    };
    sites.iter().filter_map(finding).collect()
}

struct Program<'a> {
    functions: &'a BTreeMap<Symbol, Effects>,
    /// The global variables and the parameters through which each function writes.
    writes: BTreeMap<Symbol, BTreeSet<Object>>,
}

/// How the arguments of one call use an object.
#[derive(Default)]
struct Uses<'a> {
    /// The positions of the arguments that read or write it.
    arguments: BTreeSet<usize>,
    /// The first function that writes it.
    writer: Option<&'a Symbol>,
}

impl Program<'_> {
    /// A function that one argument calls, and that changes something which another one uses.
    fn conflict(&mut self, arguments: &[Effects]) -> Option<Symbol> {
        let mut objects = BTreeMap::<Object, Uses<'_>>::new();
        let positions = arguments.iter().enumerate();
        for (position, effect) in positions.flat_map(|(at, it)| it.iter().map(move |it| (at, it))) {
            for object in self.objects(effect, 0) {
                let uses = objects.entry(object).or_default();
                uses.arguments.insert(position);
                if let Effect::Call { callee, .. } = effect {
                    uses.writer.get_or_insert(callee);
                }
            }
        }
        objects.into_values().filter(|it| it.arguments.len() > 1).find_map(|it| it.writer).cloned()
    }

    /// The objects that an effect concerns, as its own function knows them.
    fn objects(&mut self, effect: &Effect, depth: usize) -> Vec<Object> {
        match effect {
            Effect::Access(object) => vec![object.clone()],
            Effect::Call { callee, arguments } => {
                let in_caller = |object: &Object| match object {
                    Object::Parameter(position) => arguments.get(*position)?.clone(),
                    Object::Global(_) | Object::Local(_) => Some(object.clone()),
                };
                self.writes(callee, depth).iter().filter_map(in_caller).collect()
            }
        }
    }

    fn writes(&mut self, function: &Symbol, depth: usize) -> &BTreeSet<Object> {
        if !self.writes.contains_key(function) {
            // The empty entry ends a recursion.
            self.writes.insert(function.clone(), BTreeSet::new());
            let mut objects = BTreeSet::from_iter(written_by_libc(function));
            let effects = self.functions.get(function).filter(|_| depth < DEPTH_MAX);
            for effect in effects.into_iter().flatten() {
                objects.extend(self.objects(effect, depth + 1));
            }
            self.writes.insert(function.clone(), objects);
        }
        &self.writes[function]
    }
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
        assert_eq!(find("f fftw_tensor_copy 0\ns a.c f g %a | fftw_tensor_copy(%a)").len(), 0);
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

//! Ends the loops of `ANY` and `ALL` at the element that decides the result, as gfortran does.
//! Flang reads all elements.

use std::collections::{BTreeMap, HashMap};

use super::module::{Function, Module, definition, label};
use crate::llvm::values;

const RANK_MAX: usize = 15;

/// Such a loop cannot be vectorised. Unrolling it saves most of the sandbox's checks.
const LOOP_HINT: [&str; 2] = [
    "!1000000002 = distinct !{!1000000002, !1000000003}",
    "!1000000003 = !{!\"llvm.loop.unroll.count\", i32 4}",
];

pub(super) fn exit_early(module: &mut Module) {
    if module.functions.iter_mut().map(edit_loops).sum::<usize>() > 0 {
        module.globals.extend(LOOP_HINT.map(str::to_owned));
    }
}

/// Returns the number of loops.
fn edit_loops(function: &mut Function) -> usize {
    let operations = function.body.iter().map(|it| definition(it)).collect();
    let (mut edits, mut innermost) = (BTreeMap::new(), Vec::new());
    for (at, header) in function.body.array_windows().enumerate() {
        let Some(search) = Search::parse(header, &operations) else { continue };
        edits.insert(at + header.len() - 1, search.branch());
        innermost.extend(search.is_innermost.then(|| (at, format!("%{}", search.name))));
    }
    for (start, name) in &innermost {
        let mut lines = function.body.iter().enumerate().skip(*start);
        let back_edge = lines.find(|(_, it)| it.starts_with("br label ") && values(it).eq([name]));
        edits.extend(back_edge.map(|(at, it)| (at, vec![format!("{it}, !llvm.loop !1000000002")])));
    }
    function.replace(|at, _| edits.remove(&at));
    innermost.len()
}

/// The header of a loop that computes only one logical value.
struct Search<'a> {
    name: &'a str,
    result: &'a str,
    /// Whether elements are left, and the blocks to which that leads.
    test: &'a str,
    targets: &'a str,
    is_all: bool,
    is_innermost: bool,
}

impl<'a> Search<'a> {
    /// `operations` has the one that defines each value.
    fn parse(header: &'a [String; 6], operations: &HashMap<&str, &str>) -> Option<Self> {
        let [name, counter, result, left, test, branch] = header;
        let name = label(name)?;
        if ![counter, left].iter().all(|it| definition(it).1.starts_with("phi i64 ")) {
            return None;
        }
        let (result, test) = (definition(result).0, definition(test).0);
        let targets = branch.strip_prefix(&format!("br i1 {test},"))?;
        // The next value of an outer loop's result is that of the loop within it.
        let mut inner = result;
        for _ in 0..RANK_MAX {
            let next = values(operations.get(inner)?.strip_prefix("phi i1 ")?).next()?;
            let (opcode, operands) = operations.get(next)?.split_once(" i1 ")?;
            if matches!(opcode, "and" | "or") && values(operands).any(|it| it == inner) {
                let (is_all, is_innermost) = (opcode == "and", inner == result);
                return Some(Self { name, result, test, targets, is_all, is_innermost });
            }
            inner = next;
        }
        None
    }

    /// What replaces the header's branch.
    fn branch(&self) -> Vec<String> {
        let Self { result, test, targets, is_all, .. } = self;
        vec![
            format!("{test}.is_undecided = icmp eq i1 {result}, {is_all}"),
            format!("{test}.continues = and i1 {test}, {test}.is_undecided"),
            format!("br i1 {test}.continues,{targets}"),
        ]
    }
}

//! Leaves the product of two large matrices to our runtime, which multiplies them in blocks.
//!
//! Flang generates three plain loops for `MATMUL`. They stay, for small matrices. The runtime adds
//! the products in the same order, so the result has the same bits either way.

use std::collections::{BTreeMap, HashMap};

use super::module::{Function, Module, definition, label};
use crate::llvm::{list, rename, type_of, values};

/// The three extents, whether the product is added to the result, and three addresses for each
/// matrix: those of its first element, of its second row and of its second column.
const PARAMETERS: &str = "i64 %rows, i64 %columns, i64 %depth, i1 %is_added, \
    ptr %c, ptr %c_row, ptr %c_column, ptr %a, ptr %a_row, ptr %a_column, \
    ptr %b, ptr %b_row, ptr %b_column";

/// Blocks are faster if no extent is below this.
const EXTENT_MIN: u32 = 8;

/// The operations that multiply two elements and add the result to a third.
const REAL: &str = "fmul fadd";
const COMPLEX: &str = "extractvalue extractvalue extractvalue extractvalue \
    fmul fmul fmul fadd fmul fsub insertvalue insertvalue \
    extractvalue extractvalue extractvalue extractvalue fadd fadd insertvalue insertvalue";

/// In a mask of what a value depends on, the bit for array elements. The lower ones are for loops.
const ELEMENTS: u8 = 8;

/// The IR's name for each type, the runtime's, and the type's operations.
const TYPES: [(&str, &str, &str); 4] = [
    ("float", "real_4", REAL),
    ("double", "real_8", REAL),
    ("{ float, float }", "complex_4", COMPLEX),
    ("{ double, double }", "complex_8", COMPLEX),
];

pub(super) fn use_runtime(module: &mut Module) {
    let mut types: Vec<&str> = module.functions.iter_mut().flat_map(add_calls).collect();
    types.sort_unstable();
    types.dedup();
    for name in types {
        let helper = Module::parse(&helper(name));
        module.globals.extend(helper.globals);
        module.functions.extend(helper.functions);
    }
}

/// A function that multiplies large matrices, and returns whether that is left to its caller.
fn helper(name: &str) -> String {
    format!(
        "declare void @manyhands_matmul_{name}({PARAMETERS})
define internal i1 @_matmul.{name}({PARAMETERS}) alwaysinline {{
entry:
  %side = call i64 @llvm.smin.i64(i64 %rows, i64 %columns)
  %least = call i64 @llvm.smin.i64(i64 %side, i64 %depth)
  %is_small = icmp slt i64 %least, {EXTENT_MIN}
  br i1 %is_small, label %done, label %large
large:
  call void @manyhands_matmul_{name}({PARAMETERS})
  br label %done
done:
  ret i1 %is_small
}}"
    )
}

/// Returns the runtime's name for the type of each product.
fn add_calls(function: &mut Function) -> Vec<&'static str> {
    let (mut edits, mut types) = (BTreeMap::new(), Vec::new());
    for at in (0..function.body.len()).filter(|at| label(&function.body[*at]).is_some()) {
        if let Some(product) = Product::find(&function.body[at..]) {
            let branch = at + product.loops[0].lines - 1;
            edits.insert(branch, product.before(&function.body[branch]));
            types.push(product.type_name);
        }
    }
    function.replace(|at, _| edits.remove(&at));
    types
}

/// The header of a loop that counts from 1.
struct Loop<'a> {
    name: &'a str,
    counter: &'a str,
    /// The number of iterations, and the value that counts those that are left.
    count: &'a str,
    left: &'a str,
    /// A value that starts as zero.
    sum: Option<&'a str>,
    lines: usize,
}

impl<'a> Loop<'a> {
    /// Parses a header that is followed by its body.
    fn parse(lines: &'a [String]) -> Option<Self> {
        let phis: Vec<_> = lines.iter().skip(1).map_while(|it| phi(it)).collect();
        let (counter, sum, (left, count)) = match phis[..] {
            [(counter, "1"), left] => (counter, None, left),
            [(counter, "1"), (sum, "0.000000e+00" | "zeroinitializer"), left] => {
                (counter, Some(sum), left)
            }
            _ => return None,
        };
        let [test, branch, next] = lines[1 + phis.len()..].first_chunk()?;
        let is_counted = definition(test).1.starts_with(&format!("icmp sgt i64 {left}, 0"))
            && branch.starts_with(&format!(
                "br i1 {}, label %{},",
                definition(test).0,
                label(next)?
            ));
        let name = label(&lines[0])?;
        is_counted.then_some(Self { name, counter, count, left, sum, lines: phis.len() + 3 })
    }
}

/// The value that a `phi` defines, and its second input, which flang uses for the initial one.
fn phi(line: &str) -> Option<(&str, &str)> {
    let (result, operation) = definition(line);
    let initial = list(operation.strip_prefix("phi ")?).0.get(1)?.strip_prefix("[ ")?;
    Some((result, initial.split(',').next()?))
}

/// An array element in a nest of loops.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Element<'a> {
    ty: &'a str,
    address: &'a str,
    /// A bit for each loop whose counter the address depends on.
    loops: u8,
}

/// The instructions in a nest of loops.
#[derive(Default)]
struct Body<'a> {
    /// Those that compute addresses, which are linear in the counters.
    addressing: Vec<&'a str>,
    loads: Vec<Element<'a>>,
    stores: Vec<(&'a str, Element<'a>)>,
    /// The opcodes of those that compute with elements.
    operations: Vec<&'a str>,
}

impl<'a> Body<'a> {
    /// Reads the blocks after the headers. Fails at any other kind of instruction.
    fn parse(loops: &[Loop<'a>; 3], lines: &'a [String]) -> Option<Self> {
        let mut masks: HashMap<&str, u8> =
            loops.iter().map(|it| it.counter).zip([1, 2, 4]).collect();
        masks.extend(loops[2].sum.map(|sum| (sum, ELEMENTS)));
        let (mut body, mut open_loops) = (Self::default(), loops.iter().rev().peekable());
        for line in lines.iter().filter(|it| label(it).is_none()) {
            let (result, operation) = definition(line);
            let (opcode, rest) = operation.split_once(' ')?;
            let varying: Vec<u8> = values(rest).filter_map(|it| masks.get(it).copied()).collect();
            let mask = varying.iter().fold(0, |all, it| all | it);
            let element = || {
                let [value, address, ..] = list(rest).0[..] else { return None };
                let address = values(address).next()?;
                Some(Element { ty: type_of(value), address, loops: *masks.get(address)? })
            };
            match (opcode, varying.len()) {
                _ if values(rest).any(|value| loops.iter().any(|it| it.left == value)) => {}
                ("br", _) => {
                    open_loops.next_if(|it| values(rest).eq([format!("%{}", it.name)]))?;
                    if open_loops.peek().is_none() {
                        return Some(body);
                    }
                }
                ("store", _) => body.stores.push((values(rest).next()?, element()?)),
                _ if mask & ELEMENTS != 0 => {
                    body.operations.push(opcode);
                    masks.insert(result, ELEMENTS);
                }
                ("load", 1) => {
                    body.loads.push(element()?);
                    masks.insert(result, ELEMENTS);
                }
                ("add" | "getelementptr" | "sub", _)
                | ("mul", 0 | 1)
                | ("extractvalue" | "icmp" | "load" | "select" | "sext", 0) => {
                    masks.extend((mask != 0).then_some((result, mask)));
                    body.addressing.push(line);
                }
                _ => return None,
            }
        }
        None
    }
}

/// The loops of `C = MATMUL(A, B)`.
struct Product<'a> {
    loops: [Loop<'a>; 3],
    /// The positions in `loops` of those over the rows, the columns and the depth.
    roles: [usize; 3],
    addressing: Vec<&'a str>,
    /// The addresses of the elements of C, A and B.
    addresses: [&'a str; 3],
    type_name: &'static str,
}

impl<'a> Product<'a> {
    /// The outermost loop adds to C. If A is transposed, the innermost one computes a sum instead.
    fn find(mut lines: &'a [String]) -> Option<Self> {
        let mut next = || Loop::parse(lines).inspect(|it| lines = &lines[it.lines..]);
        let loops = [next()?, next()?, next()?];
        let Body { addressing, loads, stores, operations } = Body::parse(&loops, lines)?;
        let [(stored, c)] = stores[..] else { return None };
        let (roles @ [row, column, depth], a, b) =
            match (loops.each_ref().map(|it| it.sum), &loads[..]) {
                ([None, None, None], &[old, a, b]) if old == c => ([2, 1, 0], a, b),
                ([None, None, Some(sum)], &[a, b]) if sum == stored => ([1, 0, 2], a, b),
                _ => return None,
            };
        let &(_, type_name, expected) = TYPES.iter().find(|it| it.0 == c.ty)?;
        let matrices = [(c, row, column), (a, row, depth), (b, depth, column)];
        let is_product = operations.join(" ") == expected
            && matrices.iter().all(|(it, i, j)| it.ty == c.ty && it.loops == 1 << i | 1 << j);
        let addresses = [c.address, a.address, b.address];
        is_product.then_some(Self { loops, roles, addressing, addresses, type_name })
    }

    /// What replaces the `branch` into the outermost loop. It computes the addresses four times:
    /// for the first iteration, and for the second one of each loop.
    fn before(&self, branch: &str) -> Vec<String> {
        const FIRST: usize = 3;
        let counters = self.loops.iter().map(|it| it.counter);
        let copied: Vec<&str> =
            counters.clone().chain(self.addressing.iter().map(|it| definition(it).0)).collect();
        let copy = |text: &str, point: usize| {
            let is_copied = |name: &str| copied.iter().any(|it| it.get(1..) == Some(name));
            rename(text, '%', |name| is_copied(name).then(|| format!("{name}.at{point}")))
        };
        let mut lines = Vec::new();
        for point in 0..=FIRST {
            let start = |(at, counter)| format!("{counter} = add i64 1, {}", u8::from(at == point));
            let all = counters.clone().enumerate().map(start);
            let all = all.chain(self.addressing.iter().map(|it| without_flags(it)));
            lines.extend(all.map(|line| copy(&line, point)));
        }
        let [row, column, depth] = self.roles;
        let mut arguments = self.roles.map(|at| format!("i64 {}", self.loops[at].count)).to_vec();
        arguments.push(format!("i1 {}", self.loops[2].sum.is_none()));
        let points = [[FIRST, row, column], [FIRST, row, depth], [FIRST, depth, column]];
        for (address, points) in self.addresses.into_iter().zip(points) {
            arguments.extend(points.map(|point| format!("ptr {}", copy(address, point))));
        }
        let (test, name) = (values(branch).next().unwrap_or_default(), self.type_name);
        lines.extend([
            format!("{test}.is_small = call i1 @_matmul.{name}({})", arguments.join(", ")),
            format!("{test}.is_left = and i1 {test}, {test}.is_small"),
            branch.replacen(test, &format!("{test}.is_left"), 1),
        ]);
        lines
    }
}

/// A second row or column may be out of bounds.
fn without_flags(line: &str) -> String {
    let words = line.split(' ').filter(|it| !matches!(*it, "inbounds" | "nsw" | "nusw" | "nuw"));
    words.collect::<Vec<_>>().join(" ")
}

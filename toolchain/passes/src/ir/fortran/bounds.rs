//! Checks array subscripts, for `-fcheck=bounds`. Flang has no such option.
//!
//! LLVM IR no longer has the bounds, so this pass edits HLFIR, which flang can write and read.

use std::collections::HashMap;
use std::fmt::Write as _;

use crate::llvm::list;

/// Makes flang print HLFIR with a location on each line.
pub const EMIT_HLFIR: [&str; 5] =
    ["-emit-hlfir", "-mmlir", "-mlir-print-debuginfo", "-mmlir", "-mlir-print-local-scope"];

/// It takes a triplet, a lower bound, an extent and a description.
const CHECK: &str = "@manyhands_check_bounds";
const CHECK_TYPE: &str = "(i64, i64, i64, i64, i64, i64) -> ()";

/// The operation that defines each value, without its location.
#[derive(Default)]
struct Values<'a>(HashMap<&'a str, &'a str>);

/// An array element or section.
struct Designator<'a> {
    name: &'a str,
    subscripts: Vec<&'a str>,
    /// The operation that gives the lower bounds, the extents, or both. May be empty.
    shape: &'a str,
    /// The value and the type of the array's descriptor.
    descriptor: Option<(&'a str, &'a str)>,
    /// Whether the descriptor has the lower bounds.
    is_allocated: bool,
}

/// Returns `hlfir` with a check before each subscript. Returns `None` if it may have constants of
/// `REAL(10)`, which flang would round to 8 bytes when it reads them.
#[must_use]
pub fn check(hlfir: &str) -> Option<String> {
    if has_extended_reals(hlfir) {
        return None;
    }
    let (mut output, mut texts, mut values) = (String::new(), String::new(), Values::default());
    for (number, line) in hlfir.lines().enumerate() {
        if line.starts_with('}') {
            _ = writeln!(output, "{texts}func.func private {CHECK}{CHECK_TYPE}");
        }
        let (code, place) = line.rsplit_once(" loc(").unwrap_or((line, ""));
        let (value, operation) = code.trim_start().split_once(" = ").unwrap_or_default();
        if let Some(array) = values.designator(operation) {
            for dimension in 0..array.subscripts.len() {
                let id = format!("bounds{number}_{dimension}");
                let Some(text) = description(array.name, dimension, place) else { continue };
                let ty = format!("!fir.char<1,{}>", text.len());
                let Some(lines) = values.check(&array, dimension, &id, &ty) else { continue };
                lines.iter().for_each(|it| _ = writeln!(output, "{it} loc({place}"));
                _ = write!(
                    texts,
                    "fir.global internal @{id} constant : {ty} {{ %0 = fir.string_lit \""
                );
                text.bytes().for_each(|byte| _ = write!(texts, "\\{byte:02X}"));
                _ = writeln!(texts, "\"({}) : {ty}\nfir.has_value %0 : {ty} }}", text.len());
            }
        }
        values.0.insert(value.split(':').next().unwrap_or(value), operation);
        _ = writeln!(output, "{line}");
    }
    Some(output)
}

pub(super) fn has_extended_reals(hlfir: &str) -> bool {
    // The first line describes the target.
    hlfir.lines().skip(1).any(|it| it.contains(" f80") || it.contains("f80>"))
}

/// Two C strings, for the message of gfortran.
fn description(array: &str, dimension: usize, place: &str) -> Option<String> {
    let (path, position) = place.split_once("\":")?;
    let (file, line) = (path.rsplit(['/', '"']).next()?, position.split(':').next()?);
    Some(format!("At line {line} of file {file}\0dimension {} of array '{array}'\0", dimension + 1))
}

/// The text between `open` and `close`, if `text` starts with `open`.
fn enclosed<'a>(text: &'a str, open: &str, close: &str) -> Option<(&'a str, &'a str)> {
    text.strip_prefix(open)?.split_once(close)
}

impl<'a> Values<'a> {
    fn operation(&self, value: &str) -> &'a str {
        value.split('#').next().and_then(|it| self.0.get(it)).copied().unwrap_or_default()
    }

    /// The name of the variable or the component that `operation` declares, selects or loads.
    fn name(&self, operation: &'a str) -> Option<&'a str> {
        let loaded = enclosed(operation, "fir.load ", " ").map(|it| self.operation(it.0));
        let mangled = loaded.unwrap_or(operation).split('"').nth(1)?;
        mangled.rsplit(|it: char| it.is_ascii_uppercase()).next()
    }

    fn designator(&self, operation: &'a str) -> Option<Designator<'a>> {
        let (operands, types) = enclosed(operation, "hlfir.designate ", " : (")?;
        let (base, rest) = operands.split_once(' ')?;
        let (component_shape, rest) = enclosed(rest, "<", "> ").unwrap_or(("", rest));
        let subscripts = list(rest.strip_prefix('(')?).0;
        let (origin, is_component) = (self.operation(base), base.contains('{'));
        let declared = enclosed(origin, "hlfir.declare ", " ").filter(|_| !is_component);
        let declared_shape = declared.and_then(|it| it.0.strip_suffix(')')?.split_once('('));
        // The other operands' types have no spaces.
        let mut ty = types.rsplit_once(") -> ")?.0;
        while let Some((head, _)) = ty.rsplit_once(", ").filter(|it| !it.1.ends_with(">>")) {
            ty = head;
        }
        let has_descriptor = ty.starts_with("!fir.box<") || ty.starts_with("!fir.class<");
        let is_allocated = !is_component && origin.starts_with("fir.load ");
        (is_component || declared.is_some() || is_allocated).then_some(Designator {
            name: self.name(if is_component { operation } else { origin })?,
            subscripts,
            shape: self.operation(declared_shape.map_or(component_shape, |it| it.1)),
            descriptor: (has_descriptor && !is_component).then_some((base, ty)),
            is_allocated,
        })
    }

    /// The operations that check one subscript. `None` for the index of a compiler's own loop.
    fn check(
        &self,
        array: &Designator<'_>,
        at: usize,
        id: &str,
        text: &str,
    ) -> Option<Vec<String>> {
        let mut lines = vec![
            format!("%{id}_one = arith.constant 1 : index"),
            format!("%{id}_at = arith.constant {at} : index"),
            format!("%{id}_text = fir.address_of(@{id}) : !fir.ref<{text}>"),
        ];
        lines.extend(array.descriptor.map(|(value, ty)| {
            format!(
                "%{id}:3 = fir.box_dims {value}, %{id}_at : ({ty}, index) -> (index, index, index)"
            )
        }));
        let typed = |value: &str| {
            let ty = self.operation(value).trim_end_matches(')').rsplit(' ').next()?;
            matches!(ty, "index" | "i64" | "i32").then(|| format!("{value} : ({ty})"))
        };
        let own = |suffix: &str| Some(format!("%{id}{suffix} : (index)"));
        let words: Vec<&str> = array.shape.split([' ', ',']).filter(|it| !it.is_empty()).collect();
        let operand = |index: usize| typed(words.get(index + 1)?);
        let extent = array.descriptor.and_then(|_| own("#1"));
        let bounds = match words.first().copied() {
            Some("fir.shape") => [own("_one"), operand(at)],
            Some("fir.shape_shift") => [operand(2 * at), operand(2 * at + 1)],
            Some("fir.shift") => [operand(at), extent],
            Some(_) => return None,
            None => [own(if array.is_allocated { "#0" } else { "_one" }), extent],
        };
        let triplet = match array.subscripts[at].split(':').collect::<Vec<_>>()[..] {
            [first, last, step] => [first, last, step].map(typed),
            [index, ..] => [typed(index), typed(index), own("_one")],
            [] => return None,
        };
        let description = Some(format!("%{id}_text : (!fir.ref<{text}>)"));
        let mut arguments = Vec::new();
        for (index, value) in triplet.into_iter().chain(bounds).chain([description]).enumerate() {
            lines.push(format!("%{id}_{index} = fir.convert {} -> i64", value?));
            arguments.push(format!("%{id}_{index}"));
        }
        lines.push(format!("fir.call {CHECK}({}) : {CHECK_TYPE}", arguments.join(", ")));
        Some(lines)
    }
}

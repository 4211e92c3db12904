//! The sizes of LLVM types on wasm64.

use std::cell::RefCell;
use std::collections::HashMap;

use super::list;

/// The named types of a module.
pub(crate) struct Types<'a> {
    named: HashMap<&'a str, &'a str>,
    layouts: RefCell<HashMap<String, Layout>>,
}

#[derive(Clone, Copy)]
pub(crate) struct Layout {
    pub(crate) bytes: u64,
    pub(crate) align: u64,
}

/// A structure, or an array with its one element type.
struct Aggregate<'a> {
    fields: Vec<&'a str>,
    count: u64,
    is_packed: bool,
}

impl<'a> Types<'a> {
    pub(crate) fn read(ir: &'a str) -> Self {
        let lines = ir.lines().filter(|it| it.starts_with('%'));
        let named = lines.filter_map(|it| it.split_once(" = type ")).collect();
        Self { named, layouts: RefCell::default() }
    }

    fn aggregate(&self, ty: &'a str) -> Option<Aggregate<'a>> {
        let ty = self.named.get(ty).unwrap_or(&ty);
        let inside = |start, end| ty.strip_prefix(start)?.strip_suffix(end);
        if let Some(fields) = inside("{", "}").or_else(|| inside("<{", "}>")) {
            let is_packed = ty.starts_with('<');
            return Some(Aggregate { fields: list(fields).0, count: 1, is_packed });
        }
        let (count, element) = inside("[", "]").or_else(|| inside("<", ">"))?.split_once(" x ")?;
        Some(Aggregate { fields: vec![element], count: count.parse().ok()?, is_packed: false })
    }

    pub(crate) fn layout(&self, ty: &'a str) -> Layout {
        if let Some(known) = self.layouts.borrow().get(ty) {
            return *known;
        }
        // This ends the recursion for an invalid type that contains itself.
        self.layouts.borrow_mut().insert(ty.to_owned(), Layout { bytes: 0, align: 1 });
        let layout = self.compute_layout(ty);
        self.layouts.borrow_mut().insert(ty.to_owned(), layout);
        layout
    }

    fn compute_layout(&self, ty: &'a str) -> Layout {
        let Some(Aggregate { fields, count, is_packed }) = self.aggregate(ty) else {
            let bits = ty.trim_start_matches(['i', 'f', 'p']).parse::<u64>();
            let bytes = bits.map_or(if ty == "float" { 4 } else { 8 }, |it| it.div_ceil(8));
            return Layout { bytes: bytes.next_power_of_two(), align: bytes.next_power_of_two() };
        };
        let aligned = |at: u64, align| at.checked_next_multiple_of(align).unwrap_or(u64::MAX);
        let (mut bytes, mut align) = (0, 1);
        for field in fields.into_iter().map(|it| self.layout(it)) {
            let field_align = if is_packed { 1 } else { field.align };
            bytes = aligned(bytes, field_align).saturating_add(field.bytes);
            align = field_align.max(align);
        }
        Layout { bytes: aligned(bytes, align).saturating_mul(count), align }
    }

    /// The scalar that `ty` is, or that is all that it contains.
    pub(crate) fn single_scalar(&self, ty: &'a str) -> Option<&'a str> {
        let Some(Aggregate { fields, count, .. }) = self.aggregate(ty) else { return Some(ty) };
        match (fields.as_slice(), count) {
            ([field], 1) if self.layout(ty).bytes > 0 => self.single_scalar(field),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fields_are_aligned_unless_they_are_packed() {
        let types = Types::read("%pair = type { i8, double }\n");
        let cases = ["[3 x %pair]", "<{ i8, ptr }>", "{ fp128, i1 }", "[2 x [5 x float]]", "{}"];
        assert_eq!(cases.map(|ty| types.layout(ty).bytes), [48, 9, 32, 40, 0]);
    }
}

//! The types of a function's locals.

use wasmparser::{FunctionBody, Result, ValType};

/// Each run of locals of one type, with the index after its last local. Parameters come first.
#[derive(Debug)]
pub(crate) struct LocalTypes(Vec<(u32, ValType)>);

impl LocalTypes {
    pub(crate) fn read(params: &[ValType], body: &FunctionBody<'_>) -> Result<Self> {
        let mut types = Self(Vec::new());
        for group in params.iter().map(|ty| Ok((1, *ty))).chain(body.get_locals_reader()?) {
            let (count, ty) = group?;
            types.0.push((types.count().saturating_add(count), ty));
        }
        Ok(types)
    }

    pub(crate) fn count(&self) -> u32 {
        self.0.last().map_or(0, |(end, _)| *end)
    }

    pub(crate) fn get(&self, local: u32) -> Option<ValType> {
        self.0.get(self.0.partition_point(|(end, _)| *end <= local)).map(|(_, ty)| *ty)
    }
}

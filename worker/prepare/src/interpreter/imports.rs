//! Replaces the imports that the sandbox lacks with stubs that return -1.
//!
//! The stubs become the module's first own functions, so all other own functions keep their index.

use wasm_encoder::Function;
use wasmparser::{TypeRef, ValType};

use crate::abi;
use crate::shape::{Import, Shape};

/// The new indices of the imported functions, and the stubs.
pub(super) struct Imports {
    indices: Vec<u32>,
    stub_types: Vec<u32>,
}

impl Imports {
    /// `None` if an import that needs a stub does not return an `i32`.
    pub(super) fn of(shape: &Shape<'_>) -> Option<Self> {
        let functions: Vec<(bool, u32)> = shape.imports.iter().filter_map(function).collect();
        let known = functions.iter().filter(|(is_known, _)| *is_known).count();
        let (mut next_known, mut next_stub) = (0.., (0..).skip(known));
        let indices = functions.iter().filter_map(|(is_known, _)| match is_known {
            true => next_known.next(),
            false => next_stub.next(),
        });
        let indices = indices.collect();
        let stub_types: Vec<u32> =
            functions.iter().filter(|(is_known, _)| !is_known).map(|(_, ty)| *ty).collect();
        let has_status = |ty: &u32| {
            shape.types.get(*ty as usize).is_some_and(|ty| ty.results() == [ValType::I32])
        };
        stub_types.iter().all(has_status).then_some(Self { indices, stub_types })
    }

    /// The new index of a function.
    pub(super) fn index(&self, function: u32) -> u32 {
        self.indices.get(function as usize).copied().unwrap_or(function)
    }

    /// Type and body of each stub.
    pub(super) fn stubs(&self) -> Vec<(u32, Function)> {
        let mut body = Function::new([]);
        body.instructions().i32_const(-1).end();
        self.stub_types.iter().map(|ty| (*ty, body.clone())).collect()
    }
}

/// Whether the sandbox has an import, and its type, if it is a function.
fn function(import: &Import<'_>) -> Option<(bool, u32)> {
    let (TypeRef::Func(ty) | TypeRef::FuncExact(ty)) = import.ty else { return None };
    Some((abi::find(import.module, import.name).is_some(), ty))
}

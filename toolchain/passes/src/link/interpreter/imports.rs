//! Replaces the imports that the sandbox lacks with stubs that return -1.
//!
//! The stubs become the first defined functions, so the other defined functions keep their indices.

use manyhands_wasm::abi;
use manyhands_wasm::info::{Import, ModuleInfo};
use wasm_encoder::Function;
use wasmparser::{TypeRef, ValType};

/// The new indices of the imported functions, and the stubs.
pub(super) struct Imports {
    indices: Vec<u32>,
    stub_types: Vec<u32>,
}

impl Imports {
    /// `None` if an import that needs a stub does not return an `i32`.
    pub(super) fn new(info: &ModuleInfo<'_>) -> Option<Self> {
        let functions: Vec<(bool, u32)> = info.imports.iter().filter_map(classify).collect();
        let known_count = functions.iter().filter(|(is_known, _)| *is_known).count();
        let (mut next_known, mut next_stub) = (0.., (0..).skip(known_count));
        let indices = functions.iter().filter_map(|(is_known, _)| match is_known {
            true => next_known.next(),
            false => next_stub.next(),
        });
        let indices = indices.collect();
        let stub_types: Vec<u32> =
            functions.iter().filter(|(is_known, _)| !is_known).map(|(_, ty)| *ty).collect();
        let returns_i32 = |ty: &u32| {
            info.types.get(*ty as usize).is_some_and(|ty| ty.results() == [ValType::I32])
        };
        stub_types.iter().all(returns_i32).then_some(Self { indices, stub_types })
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

/// For a function import, returns whether the sandbox provides it, and its type index.
fn classify(import: &Import<'_>) -> Option<(bool, u32)> {
    let (TypeRef::Func(ty) | TypeRef::FuncExact(ty)) = import.ty else { return None };
    Some((abi::find(import.module, import.name).is_some(), ty))
}

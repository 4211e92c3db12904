//! Helpers for single instructions that do not depend on their module.

use wasm_encoder::{InstructionSink, ValType};
use wasmparser::{BlockType, MemArg, ModuleArity, Operator, SubType};

/// How many values `operator` pops and pushes. `None` for calls and control instructions.
#[must_use]
pub fn fixed_arity(operator: &Operator<'_>) -> Option<(usize, usize)> {
    use Operator::{Block, If, Loop, Rethrow, ThrowRef, Try, TryTable, Unreachable};
    match operator {
        Block { .. } | Loop { .. } | If { .. } | Try { .. } | TryTable { .. } => None,
        Unreachable | ThrowRef | Rethrow { .. } => None,
        _ => operator.operator_arity(&NoModule).map(|it| (it.0 as usize, it.1 as usize)),
    }
}

/// Writes the instruction that pushes the default value of a type.
pub fn push_zero(code: &mut InstructionSink<'_>, ty: ValType) {
    match ty {
        ValType::I32 => code.i32_const(0),
        ValType::I64 => code.i64_const(0),
        ValType::F32 => code.f32_const(0.0.into()),
        ValType::F64 => code.f64_const(0.0.into()),
        ValType::V128 => code.v128_const(0),
        ValType::Ref(ty) => code.ref_null(ty.heap_type),
    };
}

/// The immediate of a load or store. Such an instruction's first operand is its address.
pub fn memarg<'a>(operator: &'a mut Operator<'_>) -> Option<&'a mut MemArg> {
    macro_rules! return_memarg {
        ($op:ident memarg $($others:ident)*) => {
            if let Operator::$op { memarg, .. } = operator {
                return Some(memarg);
            }
        };
        ($($others:ident)*) => {};
    }
    macro_rules! visit {
        ($(@$set:ident $op:ident $({ $($field:ident: $ty:ty),* })? => $name:ident $arity:tt)*) => {
            $(return_memarg!($op $($($field)*)?);)*
        };
    }
    wasmparser::for_each_operator!(visit);
    None
}

/// Whether `operator` is a load or a store.
#[must_use]
pub fn accesses_memory(operator: &Operator<'_>) -> bool {
    memarg(&mut operator.clone()).is_some()
}

/// An empty module context, sufficient for instructions whose arity is the same in every module.
#[derive(Debug)]
pub struct NoModule;

impl ModuleArity for NoModule {
    fn sub_type_at(&self, _: u32) -> Option<&SubType> {
        None
    }

    fn tag_type_arity(&self, _: u32) -> Option<(u32, u32)> {
        None
    }

    fn type_index_of_function(&self, _: u32) -> Option<u32> {
        None
    }

    fn func_type_of_cont_type(&self, _: &wasmparser::ContType) -> Option<&wasmparser::FuncType> {
        None
    }

    fn sub_type_of_ref_type(&self, _: &wasmparser::RefType) -> Option<&SubType> {
        None
    }

    fn control_stack_height(&self) -> u32 {
        0
    }

    fn label_block(&self, _: u32) -> Option<(BlockType, wasmparser::FrameKind)> {
        None
    }
}

//! Lowers one function body.
//!
//! The types of an instruction's operands come from the validator, so every instruction with a
//! memory immediate is handled alike.

use manyhands_wasm::info::{ModuleInfo, to_u32};
use manyhands_wasm::operator::memarg;
use wasm_encoder::reencode::{Error, Reencode as _, RoundtripReencoder};
use wasm_encoder::{BlockType, Encode as _, Function, InstructionSink, ValType};
use wasmparser::{
    FuncToValidate, FuncValidator, FuncValidatorAllocations, FunctionBody, Operator,
    ValidatorResources,
};

use crate::wasm::reencode::unaligned;

/// What the lowering of code needs to know of the module.
pub(super) struct Context<'a> {
    pub(super) info: &'a ModuleInfo<'a>,
    /// The `i64` globals that become `i32`.
    pub(super) address_globals: Vec<u32>,
    /// The function to call instead of wrapping an address.
    pub(super) bad_address: Option<u32>,
    /// The address of [`super::CALLED_POINTER`].
    pub(super) called_pointer: Option<u64>,
}

/// How an `i64` operand becomes an `i32`.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Narrowing {
    /// It is a value, and keeps its type.
    Keep,
    /// It is stored in a global, and loses its upper half.
    Wrap,
    /// It loses its upper half, unless the module asks for a check.
    Address,
    /// Too large a value becomes `u32::MAX`, so that the instruction still fails.
    Saturate,
    /// Like an address, but the module may ask for a copy of all its bits.
    Callee,
}

use Narrowing::{Address, Callee, Keep, Saturate, Wrap};

/// The narrowing of the operands of an instruction without a memory immediate, deepest first.
fn operands(operator: &Operator<'_>, context: &Context<'_>) -> &'static [Narrowing] {
    match operator {
        Operator::GlobalSet { global_index } if context.address_globals.contains(global_index) => {
            &[Wrap]
        }
        Operator::CallIndirect { .. } | Operator::ReturnCallIndirect { .. } => &[Callee],
        Operator::MemoryGrow { .. } | Operator::TableGet { .. } | Operator::TableGrow { .. } => {
            &[Saturate]
        }
        Operator::MemoryFill { .. } | Operator::MemoryInit { .. } => &[Address, Keep, Saturate],
        Operator::MemoryCopy { .. } => &[Address, Address, Saturate],
        Operator::TableSet { .. } => &[Saturate, Keep],
        Operator::TableFill { .. } | Operator::TableInit { .. } => &[Saturate, Keep, Saturate],
        Operator::TableCopy { .. } => &[Saturate; 3],
        _ => &[],
    }
}

/// Extends the result of an instruction that had an `i64` one.
fn widen_result(operator: &Operator<'_>, context: &Context<'_>, code: &mut InstructionSink<'_>) {
    let is_memory64 = |index: u32| context.info.memories[index as usize].memory64;
    let is_table64 = |index: u32| context.info.tables[index as usize].0.table64;
    match *operator {
        Operator::GlobalGet { global_index } if context.address_globals.contains(&global_index) => {
            code.i64_extend_i32_u()
        }
        // A failure to grow gives -1, and sizes are far below 2^31.
        Operator::MemorySize { mem } | Operator::MemoryGrow { mem } if is_memory64(mem) => {
            code.i64_extend_i32_s()
        }
        Operator::TableSize { table } | Operator::TableGrow { table } if is_table64(table) => {
            code.i64_extend_i32_s()
        }
        _ => code,
    };
}

pub(super) fn lower(
    context: &Context<'_>,
    validator: FuncToValidate<ValidatorResources>,
    body: &FunctionBody<'_>,
) -> Result<Function, Error> {
    let mut validator = validator.into_validator(FuncValidatorAllocations::default());
    validator.read_locals(&mut body.get_binary_reader())?;
    let mut output = Output {
        bad_address: context.bad_address,
        called_pointer: context.called_pointer,
        first_scratch: validator.len_locals(),
        scratch: Vec::new(),
        code: Vec::new(),
    };
    for operator in body.get_operators_reader()?.into_iter_with_offsets() {
        let (mut operator, offset) = operator?;
        let mut narrowings = operands(&operator, context).to_vec();
        let mut is_out_of_bounds = false;
        if let Some(memarg) = memarg(&mut operator) {
            // No 32-bit memory reaches a larger offset.
            is_out_of_bounds = memarg.offset > u32::MAX.into();
            memarg.offset = memarg.offset.min(u32::MAX.into());
            let (count, _) = operator.operator_arity(&validator.visitor(offset)).unwrap_or((1, 0));
            narrowings = vec![Keep; count as usize];
            narrowings[0] = Address;
        }
        if is_out_of_bounds {
            output.sink().i32_const(-1).i32_load(unaligned(u32::MAX.into()));
        }
        match operand_types(&validator, narrowings.len()).filter(|_| !is_out_of_bounds) {
            Some(types) => output.narrow(&narrowings, &types),
            // This makes any instruction valid, whatever is on the stack.
            None => _ = output.sink().unreachable(),
        }
        // The linker leaves `__tls_base` immutable, and `serial` corrects that later.
        let sets_address = narrowings == [Wrap];
        validator.op(offset, if sets_address { &Operator::Drop } else { &operator })?;
        RoundtripReencoder.instruction(operator.clone())?.encode(&mut output.code);
        widen_result(&operator, context, &mut output.sink());
    }
    let mut locals = Vec::new();
    for group in body.get_locals_reader()? {
        let (count, ty) = group?;
        locals.push((count, ty.try_into()?));
    }
    locals.extend(output.scratch.iter().map(|(_, ty)| (1, *ty)));
    let mut function = Function::new(locals);
    function.raw(output.code);
    Ok(function)
}

/// The types of the top `count` operands, deepest first. `None` in unreachable code.
fn operand_types(
    validator: &FuncValidator<ValidatorResources>,
    count: usize,
) -> Option<Vec<ValType>> {
    if count > 0 && validator.get_control_frame(0)?.unreachable {
        return None;
    }
    // Only the reference to a specific function has a type that cannot be converted.
    let convert = |ty: wasmparser::ValType| ty.try_into().unwrap_or(ValType::FUNCREF);
    (0..count).rev().map(|depth| validator.get_operand_type(depth)?.map(convert)).collect()
}

struct Output {
    bad_address: Option<u32>,
    called_pointer: Option<u64>,
    first_scratch: u32,
    /// The added locals, each with the position of the operand that it holds.
    scratch: Vec<(usize, ValType)>,
    code: Vec<u8>,
}

impl Output {
    fn sink(&mut self) -> InstructionSink<'_> {
        InstructionSink::new(&mut self.code)
    }

    fn local(&mut self, position: usize, ty: ValType) -> u32 {
        let known = self.scratch.iter().position(|local| *local == (position, ty));
        let index = known.unwrap_or_else(|| {
            self.scratch.push((position, ty));
            self.scratch.len() - 1
        });
        self.first_scratch.saturating_add(to_u32(index))
    }

    /// Narrows the operands on the stack. Those above the deepest one wait in locals.
    fn narrow(&mut self, narrowings: &[Narrowing], types: &[ValType]) {
        for (position, ty) in types.iter().enumerate().skip(1).rev() {
            let local = self.local(position, *ty);
            self.sink().local_set(local);
        }
        for (position, (narrowing, ty)) in narrowings.iter().zip(types).enumerate() {
            if position > 0 {
                let local = self.local(position, *ty);
                self.sink().local_get(local);
            }
            if *ty == ValType::I64 {
                self.narrow_top(*narrowing);
            }
        }
    }

    fn narrow_top(&mut self, narrowing: Narrowing) {
        let largest = u32::MAX.into();
        match (narrowing, self.bad_address) {
            (Keep, _) => return,
            (Wrap, _) | (Address, None) => {}
            (Callee, _) => {
                let Some(copy) = self.called_pointer else { return self.narrow_top(Address) };
                let pointer = self.local(0, ValType::I64);
                let mut code = self.sink();
                code.local_tee(pointer).i32_const(0).local_get(pointer).i64_store(unaligned(copy));
            }
            (Address, Some(handler)) => {
                let address = self.local(0, ValType::I64);
                let mut code = self.sink();
                code.local_tee(address).i64_const(largest).i64_gt_u().if_(BlockType::Empty);
                code.local_get(address).call(handler).unreachable().end().local_get(address);
            }
            (Saturate, _) => {
                let value = self.local(0, ValType::I64);
                let mut code = self.sink();
                code.local_tee(value).i64_const(largest);
                code.local_get(value).i64_const(largest).i64_lt_u().select();
            }
        }
        self.sink().i32_wrap_i64();
    }
}

//! Translates the body of one function. Locals and the operands of branches become stack slots.

mod calls;
mod control;
mod exceptions;
mod memory;
mod mnemonic;
mod numeric;
mod scalar;
mod signature;
mod translator;
mod vector;

use std::collections::BTreeSet;
use std::mem::offset_of;

use manyhands_wasm::wide;
use wasmparser::{FunctionBody, Operator};

pub(crate) use self::exceptions::is_exception_pending;
use self::mnemonic::Mnemonic;
pub(crate) use self::signature::{Signature, symbol};
pub(crate) use self::translator::Table;
use self::translator::Translator;
use crate::context::Context;
use crate::error::{INSTRUCTION, Result, Unsupported};
use crate::ir::{Builder, Likelihood, Type, Value, Variable};
use crate::module::{Exit, Global, Module};

/// Returns the function's definition, and all that it calls.
pub(crate) fn translate(
    module: &Module<'_>,
    table: Table,
    index: u32,
) -> Result<(String, BTreeSet<Exit>)> {
    let body = module.body(index).ok_or(Unsupported::Feature("imported functions"))?;
    let signature = Signature::of(&module.exit_type(Exit::Call(index))?)?;
    let mut code = Builder::default();
    let mut translator = Translator {
        module,
        table,
        memory: code.get_field(Type::Pointer, offset_of!(Context, memory)),
        locals: declare_locals(&mut code, &signature, body)?,
        stack: Vec::new(),
        frames: Vec::new(),
        unreachable_depth: 0,
        unwind: code.label(),
        rarely_true: None,
        exits: BTreeSet::new(),
        code,
    };
    translator.open(0, &signature.results);
    let operators = body.get_operators_reader()?.into_iter();
    let operators = operators.filter(|operator| !matches!(operator, Ok(Operator::Nop)));
    translator.body(&operators.collect::<wasmparser::Result<Vec<_>>>()?)?;

    let Translator { mut code, stack, unwind, exits, .. } = translator;
    signature.write_return(&mut code, &stack);
    code.start(unwind);
    let ignored: Vec<Value> = signature.results.iter().map(|ty| ty.zero()).collect();
    signature.write_return(&mut code, &ignored);
    Ok((code.finish(format_args!("{}", signature.head(Exit::Call(index)))), exits))
}

fn declare_locals(
    code: &mut Builder,
    signature: &Signature,
    body: &FunctionBody<'_>,
) -> Result<Vec<Variable>> {
    let mut initial: Vec<Value> = signature.arguments().collect();
    for group in body.get_locals_reader()? {
        let (count, ty) = group?;
        initial.extend(std::iter::repeat_n(Type::of(ty)?.zero(), count as usize));
    }
    let declare = |value: &Value| {
        let local = code.variable(value.ty);
        code.set(local, value);
        local
    };
    Ok(initial.iter().map(declare).collect())
}

impl Translator<'_> {
    fn body(&mut self, operators: &[Operator<'_>]) -> Result<()> {
        let mut index = 0;
        while let (before, rest @ [operator, ..]) = operators.split_at(index) {
            if self.skips(operator) {
                index += 1;
            } else if let Some(length) = self.wide_arithmetic(rest) {
                index += length;
            } else {
                self.operator(operator, before)?;
                index += 1;
            }
        }
        Ok(())
    }

    /// `before` are the preceding instructions, which only give hints.
    fn operator(&mut self, operator: &Operator<'_>, before: &[Operator<'_>]) -> Result<()> {
        use Operator as O;
        match *operator {
            O::Drop => drop(self.pop()),
            O::Select | O::TypedSelect { .. } => {
                let (condition, _) = self.pop_condition();
                let [a, b] = self.pop_array();
                let likelihood =
                    if is_nan_test(before) { Likelihood::Likely } else { Likelihood::Unknown };
                let selected = self.code.select(&condition, [&a, &b], likelihood);
                self.push(selected);
            }
            O::LocalGet { local_index } => {
                let value = self.code.get(self.locals[local_index as usize]);
                self.push(value);
            }
            O::LocalSet { local_index } | O::LocalTee { local_index } => {
                let value = self.pop();
                self.code.set(self.locals[local_index as usize], &value);
                self.stack.extend(matches!(operator, O::LocalTee { .. }).then_some(value));
            }
            O::GlobalGet { global_index } | O::GlobalSet { global_index } => {
                self.global(&self.module.globals[global_index as usize], operator)?;
            }
            O::Call { function_index } => self.call(Exit::Call(function_index))?,
            O::CallIndirect { type_index, table_index } => {
                let type_index = self.module.type_id(type_index);
                self.call(Exit::CallIndirect { type_index, table_index })?;
            }
            O::MemoryGrow { .. } => self.call(Exit::MemoryGrow)?,
            O::MemorySize { .. } => self.memory_size(),
            O::MemoryCopy { .. } => self.memory_copy(),
            O::MemoryFill { .. } => self.memory_fill(),
            O::Throw { tag_index } => self.throw(tag_index),
            O::ThrowRef => self.throw_ref(),
            O::RefIsNull => self.is_null(),
            _ if let Some(constant) = constant(operator) => self.push(constant),
            _ if let Some(mnemonic) = Mnemonic::of(operator) => {
                self.compute(&mnemonic)?;
                if is_fuel_test(operator, before) {
                    self.rarely_true = self.stack.last().cloned();
                }
            }
            _ => self.control(operator)?,
        }
        Ok(())
    }

    fn global(&mut self, global: &Global<'_>, operator: &Operator<'_>) -> Result<()> {
        match (global, operator) {
            (Global::Constant(initial), _) => self.push(constant(initial).ok_or(INSTRUCTION)?),
            (&Global::Mutable(position, _), Operator::GlobalSet { .. }) => {
                let value = self.pop();
                self.code.set_shared(position, &value);
            }
            (&Global::Mutable(position, ty), _) => {
                let value = self.code.get_shared(Type::of(ty)?, position);
                // Compiled programs branch on a global only to suspend or to resume.
                self.rarely_true = Some(value.clone());
                self.push(value);
            }
        }
        Ok(())
    }

    /// Translates an expansion of 128-bit arithmetic at the start of `code`, and returns its
    /// length.
    fn wide_arithmetic(&mut self, code: &[Operator<'_>]) -> Option<usize> {
        const WIDE: Type = Type::int(128);
        let expansions = [(&wide::MULTIPLY, "mul"), (&wide::ADD, "add"), (&wide::SUBTRACT, "sub")];
        let (operation, (length, locals)) =
            expansions.iter().find_map(|(it, operation)| Some((operation, it.recognise(code)?)))?;
        let half_bits = WIDE.constant(64);
        let mut operands = Vec::new();
        // Each operand is one local, or a low and a high half.
        for halves in locals.chunks(locals.len() / 2) {
            let mut operand = WIDE.zero();
            for local in halves.iter().rev() {
                let half = self.code.get(self.locals[*local as usize]);
                let half = self.code.resize(&half, WIDE);
                let shifted = self.code.binary("shl", &operand, &half_bits);
                operand = self.code.binary("or", &shifted, &half);
            }
            operands.push(operand);
        }
        let low = self.code.binary(operation, &operands[0], &operands[1]);
        let high = self.code.binary("lshr", &low, &half_bits);
        let halves = [low, high].map(|half| self.code.resize(&half, Type::I64));
        self.stack.extend(halves);
        Some(length)
    }
}

/// The value that `operator` pushes, if it is a constant.
fn constant(operator: &Operator<'_>) -> Option<Value> {
    Some(match operator {
        Operator::I32Const { value } => Type::I32.constant(value),
        Operator::I64Const { value } => Type::I64.constant(value),
        Operator::F32Const { value } => Type::F32.with_bits(value.bits().into()),
        Operator::F64Const { value } => Type::F64.with_bits(value.bits()),
        Operator::V128Const { value } => {
            let bits = value.i128().cast_unsigned();
            Type::V128.named(format!("<i64 {}, i64 {}>", bits % (1 << 64), bits >> 64))
        }
        Operator::RefNull { hty } if *hty == wasmparser::RefType::EXNREF.heap_type() => {
            Type::Exception.zero()
        }
        _ => return None,
    })
}

/// Whether `code` ends by testing that a local is not a NaN, as canonicalisation does.
fn is_nan_test(code: &[Operator<'_>]) -> bool {
    use Operator::{F32Ge, F64Ge, LocalGet};
    matches!(code, [.., a @ LocalGet { .. }, b, F32Ge | F64Ge] if a == b)
}

/// Whether `operator` tests that the fuel of a resumable program has run out.
fn is_fuel_test(operator: &Operator<'_>, before: &[Operator<'_>]) -> bool {
    use Operator::{GlobalGet, GlobalSet, I64Const, I64LeS, I64LtS, LocalGet};
    matches!(
        (before, operator),
        ([.., GlobalGet { .. }, I64Const { value: 0 }], I64LtS)
            | ([.., GlobalSet { .. }, LocalGet { .. }, I64Const { value: -1 }], I64LeS)
    )
}

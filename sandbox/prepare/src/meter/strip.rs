//! Removes the metering from a function.
//!
//! This exactly undoes [`emit`](super::emit). For any other use of the counters, the output is
//! arbitrary or `None`; the caller detects that by metering the output again and comparing.

use wasm_encoder::{Encode, InstructionSink};
use wasmparser::{BinaryReaderError, FuncType, FunctionBody, Operator, OperatorsReader};

use crate::meter::counters::{ADDED_LOCALS, Counters};

/// Returns the unmetered body without its size prefix, or `None` if the metering is malformed.
pub(super) fn strip(
    wasm: &[u8],
    body: &FunctionBody<'_>,
    ty: &FuncType,
    global: u32,
) -> Result<Option<Vec<u8>>, BinaryReaderError> {
    let operators = body.get_operators_reader()?;
    let has_counter_local = has_counter_local(operators.clone(), global)?;
    let mut locals = body.get_locals_reader()?;
    let (start, groups) = (locals.original_position(), locals.get_count());
    let added = if has_counter_local { ADDED_LOCALS } else { 0 };
    let Some(original_groups) = groups.checked_sub(added) else { return Ok(None) };
    let (mut count, mut end) = (ty.params().len() as u64, start);
    for _ in 0..original_groups {
        count += u64::from(locals.read()?.0);
        end = locals.original_position();
    }
    let mut out = Vec::with_capacity(body.range().len());
    original_groups.encode(&mut out);
    out.extend_from_slice(&wasm[start..end]);
    let local = u32::try_from(count).ok().filter(|_| has_counter_local).unwrap_or(u32::MAX);
    let counters = Counters { global, local };
    let mut stripper = Stripper { wasm, operators, counters, depth: 0, out };
    let is_metered = stripper.body(has_counter_local)?;
    Ok(is_metered.then_some(stripper.out))
}

/// Whether the function ever adds a local, rather than a constant, to the counter global.
fn has_counter_local(
    mut operators: OperatorsReader<'_>,
    global: u32,
) -> Result<bool, BinaryReaderError> {
    while !operators.eof() {
        if operators.read()? == (Operator::GlobalGet { global_index: global })
            && !operators.eof()
            && matches!(operators.read()?, Operator::LocalGet { .. })
        {
            return Ok(true);
        }
    }
    Ok(false)
}

struct Stripper<'a> {
    wasm: &'a [u8],
    operators: OperatorsReader<'a>,
    counters: Counters,
    /// The number of open blocks, excluding the wrapper block around the entire body.
    depth: u32,
    out: Vec<u8>,
}

impl Stripper<'_> {
    /// Copies the unmetered instructions. Returns `false` if the metering is malformed.
    fn body(&mut self, is_wrapped: bool) -> Result<bool, BinaryReaderError> {
        let is_block = |operator: &Operator<'_>| matches!(operator, Operator::Block { .. });
        if is_wrapped && !self.next_matches(is_block)? {
            return Ok(false);
        }
        while !self.operators.eof() {
            let start = self.operators.original_position();
            let operator = self.operators.read()?;
            if self.starts_sequence(&operator) {
                self.skip_sequence(&operator)?;
                continue;
            }
            match operator {
                Operator::If { .. } if self.is_loop_exit()? => {
                    if !self.restore_br_if()? {
                        return Ok(false);
                    }
                    continue;
                }
                Operator::Block { .. }
                | Operator::Loop { .. }
                | Operator::If { .. }
                | Operator::TryTable { .. } => self.depth += 1,
                Operator::End if self.depth > 0 => self.depth -= 1,
                // The end of the wrapper block. A flush and the function's `end` follow.
                Operator::End if is_wrapped && !self.operators.eof() => continue,
                _ => {}
            }
            self.out.extend_from_slice(&self.wasm[start..self.operators.original_position()]);
        }
        Ok(true)
    }

    /// Consumes the next instruction, and returns whether it satisfies `expected`.
    fn next_matches(
        &mut self,
        expected: impl Fn(&Operator<'_>) -> bool,
    ) -> Result<bool, BinaryReaderError> {
        Ok(!self.operators.eof() && expected(&self.operators.read()?))
    }

    fn starts_sequence(&self, operator: &Operator<'_>) -> bool {
        match operator {
            Operator::GlobalGet { global_index } => *global_index == self.counters.global,
            Operator::LocalGet { local_index } => *local_index >= self.counters.local,
            _ => false,
        }
    }

    fn skip_sequence(&mut self, first: &Operator<'_>) -> Result<(), BinaryReaderError> {
        let ends_with_global = matches!(first, Operator::GlobalGet { .. });
        while !self.operators.eof() {
            let is_last = match self.operators.read()? {
                Operator::GlobalSet { global_index } => {
                    ends_with_global && global_index == self.counters.global
                }
                Operator::LocalSet { local_index } => {
                    !ends_with_global && local_index == self.counters.local
                }
                _ => false,
            };
            if is_last {
                break;
            }
        }
        Ok(())
    }

    /// Whether the `if` just read is an added loop exit. Such an `if` starts by reading the loop's
    /// entry value, which only [`Counters::settle`] does.
    fn is_loop_exit(&self) -> Result<bool, BinaryReaderError> {
        let mut ahead = self.operators.clone();
        let reads_entry = |operator| match operator {
            Operator::LocalGet { local_index } => local_index > self.counters.local,
            _ => false,
        };
        Ok(!ahead.eof() && reads_entry(ahead.read()?))
    }

    /// Turns an added loop exit back into the original `br_if`.
    fn restore_br_if(&mut self) -> Result<bool, BinaryReaderError> {
        let first = self.operators.read()?;
        self.skip_sequence(&first)?;
        if self.operators.eof() {
            return Ok(false);
        }
        let Operator::Br { relative_depth } = self.operators.read()? else { return Ok(false) };
        let Some(depth) = relative_depth.checked_sub(1) else { return Ok(false) };
        InstructionSink::new(&mut self.out).br_if(depth);
        Ok(!self.operators.eof() && matches!(self.operators.read()?, Operator::End))
    }
}

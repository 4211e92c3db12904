//! Writes a function with its exceptions in the newer encoding.

use wasm_encoder::{BlockType, Catch, Encode, InstructionSink, ValType};
use wasmparser::{BlockType as Given, FunctionBody, Operator};

use super::plan::{Number, Plan, Try};
use super::types::Types;
use crate::refusal::{Location, Refusal};
use crate::shape::{Shape, malformed};

/// Where the block begins whose exceptions go to the caller: it is around everything.
const CALLER: u32 = 1;

/// Returns the body of `function` without its length.
pub(super) fn write(
    wasm: &[u8],
    shape: &Shape<'_>,
    (function, body): (u32, &FunctionBody<'_>),
    plan: &Plan,
    types: &mut Types<'_>,
) -> Result<Vec<u8>, Refusal> {
    let mut locals = body.get_locals_reader().map_err(|e| malformed(&e))?;
    let (begin, groups) = (locals.original_position(), locals.get_count());
    let params = shape.function_type(function).map_or(0, |ty| ty.params().len());
    let mut count = u32::try_from(params).unwrap_or(u32::MAX);
    for _ in 0..groups {
        count = count.saturating_add(locals.read().map_err(|e| malformed(&e))?.0);
    }
    let mut operators = body.get_operators_reader().map_err(|e| malformed(&e))?;
    let end = operators.original_position();
    let mut writer = Writer::new(plan, types, count, body.range().len());
    while !operators.eof() {
        let (operator, at) = operators.read_with_offset().map_err(|e| malformed(&e))?;
        let raw = &wasm[at..operators.original_position()];
        writer.write(&operator, raw, &Location::inside(function, at))?;
    }
    let mut out = Vec::with_capacity(end - begin + writer.code.len() + 8);
    (groups + u32::from(writer.kept_max > 0)).encode(&mut out);
    out.extend_from_slice(&wasm[begin..end]);
    if writer.kept_max > 0 {
        writer.kept_max.encode(&mut out);
        ValType::EXNREF.encode(&mut out);
    }
    out.extend_from_slice(&writer.code);
    Ok(out)
}

/// A label of the given function.
#[derive(Debug, Clone, Copy)]
struct Frame {
    /// The written label that a branch to it names, counted from the outermost one.
    label: u32,
    part: Part,
}

#[derive(Debug, Clone, Copy)]
enum Part {
    Block,
    /// Of a `try` with clauses.
    Body(Number),
    Clause {
        number: Number,
        index: usize,
        /// The local that keeps the exception.
        kept: Option<u32>,
    },
}

struct Writer<'a, 'b> {
    plan: &'a Plan,
    types: &'a mut Types<'b>,
    code: Vec<u8>,
    frames: Vec<Frame>,
    /// Labels around the next instruction as written, the function's own counted.
    height: u32,
    /// The `try`s that were begun.
    tries: Number,
    /// For each of them, the label behind which exceptions are thrown that a `delegate` hands to its body.
    landings: Vec<u32>,
    /// The first local that keeps an exception; how many do now, and at the most.
    first: u32,
    kept: u32,
    kept_max: u32,
}

impl<'a, 'b> Writer<'a, 'b> {
    fn new(plan: &'a Plan, types: &'a mut Types<'b>, first: u32, bytes: usize) -> Self {
        let mut writer = Self {
            plan,
            types,
            code: Vec::with_capacity(bytes * 2),
            frames: vec![Frame { label: 0, part: Part::Block }],
            height: 1,
            tries: 0,
            landings: vec![0; plan.tries.len()],
            first,
            kept: 0,
            kept_max: 0,
        };
        if plan.has_caller_target {
            writer.block(BlockType::Result(ValType::EXNREF));
        }
        writer
    }

    fn write(
        &mut self,
        operator: &Operator<'_>,
        raw: &[u8],
        place: &Location,
    ) -> Result<(), Refusal> {
        match operator {
            Operator::Try { blockty } => return self.enter(*blockty, place),
            Operator::Catch { .. } | Operator::CatchAll => self.clause(),
            Operator::Rethrow { relative_depth } => {
                if let Some(Part::Clause { kept: Some(local), .. }) = self.part(*relative_depth) {
                    self.sink().local_get(local).throw_ref();
                }
            }
            Operator::End | Operator::Delegate { .. } => self.end(),
            Operator::Br { relative_depth } => {
                let depth = self.branch(*relative_depth);
                self.sink().br(depth);
            }
            Operator::BrIf { relative_depth } => {
                let depth = self.branch(*relative_depth);
                self.sink().br_if(depth);
            }
            Operator::BrTable { targets } => {
                let depths = targets.targets().collect::<Result<Vec<_>, _>>();
                let depths = depths.map_err(|e| malformed(&e))?;
                let depths: Vec<u32> = depths.into_iter().map(|it| self.branch(it)).collect();
                let default = self.branch(targets.default());
                self.sink().br_table(depths, default);
            }
            Operator::TryTable { try_table } => {
                let catches: Vec<Catch> =
                    try_table.catches.iter().map(|it| self.catch(*it)).collect();
                self.sink().try_table(encoded(try_table.ty), catches);
                self.open();
            }
            Operator::Block { .. } | Operator::Loop { .. } | Operator::If { .. } => {
                self.code.extend_from_slice(raw);
                self.open();
            }
            _ => self.code.extend_from_slice(raw),
        }
        Ok(())
    }

    fn sink(&mut self) -> InstructionSink<'_> {
        InstructionSink::new(&mut self.code)
    }

    /// Takes note of a block that was written for one of the function.
    fn open(&mut self) {
        self.frames.push(Frame { label: self.height, part: Part::Block });
        self.height += 1;
    }

    /// Writes a block that the function does not know of.
    fn block(&mut self, ty: BlockType) {
        self.sink().block(ty);
        self.height += 1;
    }

    fn close(&mut self) {
        self.sink().end();
        self.height -= 1;
    }

    /// How deep a written label is.
    fn depth(&self, label: u32) -> u32 {
        self.height - 1 - label
    }

    fn branch(&self, depth: u32) -> u32 {
        self.frames.iter().rev().nth(depth as usize).map_or(0, |frame| self.depth(frame.label))
    }

    fn part(&self, depth: u32) -> Option<Part> {
        self.frames.iter().rev().nth(depth as usize).map(|frame| frame.part)
    }

    fn catch(&self, catch: wasmparser::Catch) -> Catch {
        use wasmparser::Catch as Given;
        match catch {
            Given::One { tag, label } => Catch::One { tag, label: self.branch(label) },
            Given::OneRef { tag, label } => Catch::OneRef { tag, label: self.branch(label) },
            Given::All { label } => Catch::All { label: self.branch(label) },
            Given::AllRef { label } => Catch::AllRef { label: self.branch(label) },
        }
    }

    fn enter(&mut self, ty: Given, place: &Location) -> Result<(), Refusal> {
        let (plan, number) = (self.plan, self.tries);
        self.tries += 1;
        let Try { clauses, delegates, is_target, handler } = &plan.tries[number];
        if *delegates {
            let landing = handler.map_or(CALLER, |handler| self.landings[handler]);
            let catch = Catch::AllRef { label: self.depth(landing) };
            self.sink().try_table(encoded(ty), [catch]);
            self.open();
            return Ok(());
        }
        self.sink().block(encoded(ty));
        self.open();
        if clauses.is_empty() {
            return Ok(());
        }
        for clause in clauses.iter().rev() {
            let block = self.types.block(ty, clause.tag, clause.is_rethrown, place)?;
            self.block(block);
        }
        let catches =
            (0..).zip(clauses).map(|(label, clause)| match (clause.tag, clause.is_rethrown) {
                (Some(tag), false) => Catch::One { tag, label },
                (Some(tag), true) => Catch::OneRef { tag, label },
                (None, false) => Catch::All { label },
                (None, true) => Catch::AllRef { label },
            });
        self.sink().try_table(encoded(ty), catches.collect::<Vec<_>>());
        self.height += 1;
        if *is_target {
            self.landings[number] = self.height;
            let block = self.types.block(ty, None, true, place)?;
            self.block(block);
        }
        if let Some(frame) = self.frames.last_mut() {
            frame.part = Part::Body(number);
        }
        Ok(())
    }

    /// Ends the body or clause before, and begins the next clause.
    fn clause(&mut self) {
        let Some(Frame { label, part }) = self.frames.pop() else { return };
        let (number, index) = match part {
            Part::Body(number) => {
                if self.plan.tries[number].is_target {
                    let depth = self.depth(label);
                    self.sink().br(depth);
                    self.close();
                    self.sink().throw_ref();
                }
                self.close();
                (number, 0)
            }
            Part::Clause { number, index, kept } => {
                self.kept -= u32::from(kept.is_some());
                (number, index + 1)
            }
            Part::Block => return,
        };
        let depth = self.depth(label);
        self.sink().br(depth);
        self.close();
        let is_rethrown = self.plan.tries[number].clauses[index].is_rethrown;
        let kept = is_rethrown.then_some(self.first + self.kept);
        if let Some(local) = kept {
            self.sink().local_set(local);
            self.kept += 1;
            self.kept_max = self.kept_max.max(self.kept);
        }
        self.frames.push(Frame { label, part: Part::Clause { number, index, kept } });
    }

    fn end(&mut self) {
        if let Some(Frame { part: Part::Clause { kept: Some(_), .. }, .. }) = self.frames.pop() {
            self.kept -= 1;
        }
        if self.frames.is_empty() && self.plan.has_caller_target {
            self.sink().return_();
            self.close();
            self.sink().throw_ref();
        }
        self.close();
    }
}

/// The type as it is written; the module is valid, so it is of no other proposal.
fn encoded(ty: Given) -> BlockType {
    match ty {
        Given::Empty => BlockType::Empty,
        Given::Type(ty) => ValType::try_from(ty).map_or(BlockType::Empty, BlockType::Result),
        Given::FuncType(index) => BlockType::FunctionType(index),
    }
}

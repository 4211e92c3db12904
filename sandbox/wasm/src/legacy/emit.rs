//! Emits a function with its legacy exception instructions converted to `try_table`.

use wasm_encoder::{BlockType, Catch, InstructionSink, ValType};
use wasmparser::{BlockType as ParsedBlockType, FunctionBody, Operator};

use super::plan::{Plan, Try, TryIndex};
use super::types::Types;
use crate::info::LocalDecls;
use crate::refusal::{Location, Refusal};

/// The label of the added outermost block, which rethrows exceptions to the caller.
const CALLER_LABEL: u32 = 1;

/// Returns the converted body of function `index`, without its size prefix.
pub(super) fn function(
    wasm: &[u8],
    index: u32,
    body: &FunctionBody<'_>,
    plan: &Plan,
    types: &mut Types<'_>,
) -> Result<Vec<u8>, Refusal> {
    let params = types.info.function_type(index).map_or(0, |ty| ty.params().len());
    let locals = LocalDecls::read(body, params)?;
    let mut operators = body.get_operators_reader()?;
    let mut emitter = Emitter::new(plan, types, locals.count, body.range().len());
    while !operators.eof() {
        let (operator, offset) = operators.read_with_offset()?;
        let raw = &wasm[offset..operators.original_position()];
        emitter.write(&operator, raw, &Location::inside(index, offset))?;
    }
    let added = (emitter.exn_locals_max > 0).then_some((emitter.exn_locals_max, ValType::EXNREF));
    let mut out = Vec::new();
    locals.write(added.as_slice(), &mut out);
    out.extend_from_slice(&emitter.code);
    Ok(out)
}

/// An entry of the input function's control stack.
#[derive(Debug, Clone, Copy)]
struct Frame {
    /// The output label that branches to this frame must target, counted from the outermost label.
    label: u32,
    part: Part,
}

#[derive(Debug, Clone, Copy)]
enum Part {
    Block,
    /// The body of a `try` that has clauses.
    Body(TryIndex),
    Clause {
        try_index: TryIndex,
        index: usize,
        /// The local that stores the exception for `rethrow`.
        exn_local: Option<u32>,
    },
}

struct Emitter<'a, 'b> {
    plan: &'a Plan,
    types: &'a mut Types<'b>,
    code: Vec<u8>,
    frames: Vec<Frame>,
    /// The number of open labels in the output, including the function's label.
    height: u32,
    /// The number of `try` blocks entered so far.
    try_count: TryIndex,
    /// For each `try`, the label of the block that rethrows the exceptions delegated to it.
    landing_labels: Vec<u32>,
    /// Exceptions are saved in consecutive added locals: the first index, the number in use, and
    /// the peak number in use.
    first_exn_local: u32,
    exn_locals: u32,
    exn_locals_max: u32,
}

impl<'a, 'b> Emitter<'a, 'b> {
    fn new(plan: &'a Plan, types: &'a mut Types<'b>, first_exn_local: u32, bytes: usize) -> Self {
        let mut emitter = Self {
            plan,
            types,
            code: Vec::with_capacity(bytes * 2),
            frames: vec![Frame { label: 0, part: Part::Block }],
            height: 1,
            try_count: 0,
            landing_labels: vec![0; plan.tries.len()],
            first_exn_local,
            exn_locals: 0,
            exn_locals_max: 0,
        };
        if plan.has_caller_target {
            emitter.block(BlockType::Result(ValType::EXNREF));
        }
        emitter
    }

    fn write(
        &mut self,
        operator: &Operator<'_>,
        raw: &[u8],
        location: &Location,
    ) -> Result<(), Refusal> {
        match operator {
            Operator::Try { blockty } => return self.begin_try(*blockty, location),
            Operator::Catch { .. } | Operator::CatchAll => self.next_clause(),
            Operator::Rethrow { relative_depth } => {
                if let Some(Part::Clause { exn_local: Some(local), .. }) =
                    self.part(*relative_depth)
                {
                    self.sink().local_get(local).throw_ref();
                }
            }
            Operator::End | Operator::Delegate { .. } => self.end(),
            Operator::Br { relative_depth } => {
                let depth = self.new_depth(*relative_depth);
                self.sink().br(depth);
            }
            Operator::BrIf { relative_depth } => {
                let depth = self.new_depth(*relative_depth);
                self.sink().br_if(depth);
            }
            Operator::BrTable { targets } => {
                let depths = targets.targets().collect::<Result<Vec<_>, _>>()?;
                let depths: Vec<u32> = depths.into_iter().map(|d| self.new_depth(d)).collect();
                let default = self.new_depth(targets.default());
                self.sink().br_table(depths, default);
            }
            Operator::TryTable { try_table } => {
                let catches: Vec<Catch> =
                    try_table.catches.iter().map(|catch| self.convert_catch(*catch)).collect();
                self.sink().try_table(convert_block_type(try_table.ty), catches);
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

    /// Records an emitted block that corresponds to a block of the input.
    fn open(&mut self) {
        self.frames.push(Frame { label: self.height, part: Part::Block });
        self.height += 1;
    }

    /// Emits a block that has no counterpart in the input.
    fn block(&mut self, ty: BlockType) {
        self.sink().block(ty);
        self.height += 1;
    }

    fn close(&mut self) {
        self.sink().end();
        self.height -= 1;
    }

    /// The relative depth of an output label.
    fn depth(&self, label: u32) -> u32 {
        self.height - 1 - label
    }

    /// The output depth of the label at `depth` in the input.
    fn new_depth(&self, depth: u32) -> u32 {
        self.frames.iter().rev().nth(depth as usize).map_or(0, |frame| self.depth(frame.label))
    }

    fn part(&self, depth: u32) -> Option<Part> {
        self.frames.iter().rev().nth(depth as usize).map(|frame| frame.part)
    }

    fn convert_catch(&self, catch: wasmparser::Catch) -> Catch {
        use wasmparser::Catch as Parsed;
        match catch {
            Parsed::One { tag, label } => Catch::One { tag, label: self.new_depth(label) },
            Parsed::OneRef { tag, label } => Catch::OneRef { tag, label: self.new_depth(label) },
            Parsed::All { label } => Catch::All { label: self.new_depth(label) },
            Parsed::AllRef { label } => Catch::AllRef { label: self.new_depth(label) },
        }
    }

    fn begin_try(&mut self, ty: ParsedBlockType, location: &Location) -> Result<(), Refusal> {
        let (plan, try_index) = (self.plan, self.try_count);
        self.try_count += 1;
        let Try { clauses, delegates, is_target, handler } = &plan.tries[try_index];
        if *delegates {
            let landing = handler.map_or(CALLER_LABEL, |handler| self.landing_labels[handler]);
            let catch = Catch::AllRef { label: self.depth(landing) };
            self.sink().try_table(convert_block_type(ty), [catch]);
            self.open();
            return Ok(());
        }
        self.sink().block(convert_block_type(ty));
        self.open();
        if clauses.is_empty() {
            return Ok(());
        }
        for clause in clauses.iter().rev() {
            let block = self.types.block(ty, clause.tag, clause.is_rethrown, location)?;
            self.block(block);
        }
        let catches =
            (0..).zip(clauses).map(|(label, clause)| match (clause.tag, clause.is_rethrown) {
                (Some(tag), false) => Catch::One { tag, label },
                (Some(tag), true) => Catch::OneRef { tag, label },
                (None, false) => Catch::All { label },
                (None, true) => Catch::AllRef { label },
            });
        self.sink().try_table(convert_block_type(ty), catches.collect::<Vec<_>>());
        self.height += 1;
        if *is_target {
            self.landing_labels[try_index] = self.height;
            let block = self.types.block(ty, None, true, location)?;
            self.block(block);
        }
        if let Some(frame) = self.frames.last_mut() {
            frame.part = Part::Body(try_index);
        }
        Ok(())
    }

    /// Ends the current body or clause, and starts the next clause.
    fn next_clause(&mut self) {
        let Some(Frame { label, part }) = self.frames.pop() else { return };
        let (try_index, index) = match part {
            Part::Body(try_index) => {
                if self.plan.tries[try_index].is_target {
                    let depth = self.depth(label);
                    self.sink().br(depth);
                    self.close();
                    self.sink().throw_ref();
                }
                self.close();
                (try_index, 0)
            }
            Part::Clause { try_index, index, exn_local } => {
                self.exn_locals -= u32::from(exn_local.is_some());
                (try_index, index + 1)
            }
            Part::Block => return,
        };
        let depth = self.depth(label);
        self.sink().br(depth);
        self.close();
        let is_rethrown = self.plan.tries[try_index].clauses[index].is_rethrown;
        let exn_local = is_rethrown.then_some(self.first_exn_local + self.exn_locals);
        if let Some(local) = exn_local {
            self.sink().local_set(local);
            self.exn_locals += 1;
            self.exn_locals_max = self.exn_locals_max.max(self.exn_locals);
        }
        self.frames.push(Frame { label, part: Part::Clause { try_index, index, exn_local } });
    }

    fn end(&mut self) {
        if let Some(Frame { part: Part::Clause { exn_local: Some(_), .. }, .. }) = self.frames.pop()
        {
            self.exn_locals -= 1;
        }
        if self.frames.is_empty() && self.plan.has_caller_target {
            self.sink().return_();
            self.close();
            self.sink().throw_ref();
        }
        self.close();
    }
}

/// Converts a block type for the encoder. This cannot fail for a valid module.
fn convert_block_type(ty: ParsedBlockType) -> BlockType {
    match ty {
        ParsedBlockType::Empty => BlockType::Empty,
        ParsedBlockType::Type(ty) => {
            ValType::try_from(ty).map_or(BlockType::Empty, BlockType::Result)
        }
        ParsedBlockType::FuncType(index) => BlockType::FunctionType(index),
    }
}

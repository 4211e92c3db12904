//! Translates a function into a [`Body`].
//!
//! A construct that contains a [`Site`] is *split*: blocks and conditionals become hoisted blocks,
//! and loops and `try_table`s become [`Region`]s. Operands below a split construct or a site are
//! spilled to *slots*: added locals, one per stack height and type.

use std::collections::BTreeMap;
use std::ops::Range;

use manyhands_wasm::info::{ModuleInfo, to_u32};
use manyhands_wasm::refusal::Refusal;
use wasm_encoder::reencode::{Error, Reencode as _, RoundtripReencoder};
use wasm_encoder::{BlockType, InstructionSink, ValType};
use wasmparser::{
    FuncToValidate, FuncType, FuncValidator, FuncValidatorAllocations, FunctionBody, Operator,
    ValidatorResources,
};

use super::calls::CallGraph;
use super::ir::{
    Body, Call, Construct, FUNCTION_LABEL, FUNCTION_REGION, Flow, Label, Node, Region, Site,
    handler_label,
};
use super::runtime::Runtime;
use super::scans::Scan;
use super::types::Types;
use super::unpolled::{OpenScan, uninterrupted_call};

/// The inputs that all functions of a module share.
pub(super) struct Context<'a> {
    pub(super) wasm: &'a [u8],
    pub(super) info: &'a ModuleInfo<'a>,
    pub(super) calls: &'a CallGraph,
    pub(super) runtime: &'a dyn Runtime,
}

/// An entry of the input function's control stack.
struct Frame {
    label: Label,
    /// `None` if the construct contains no site, and is copied unchanged.
    split: Option<Split>,
}

struct Split {
    /// The slots of the operands below the construct.
    below: Vec<u32>,
    /// The operand stack height, excluding the construct's parameters.
    height: usize,
    results: Vec<ValType>,
    is_region: bool,
    /// For an `if` before its `else`: the block that ends at the `else`, and the parameter slots.
    else_arm: Option<(Label, Vec<u32>)>,
}

struct Lowering<'a> {
    context: &'a Context<'a>,
    types: &'a mut Types,
    validator: FuncValidator<ValidatorResources>,
    body: Body,
    frames: Vec<Frame>,
    slots: BTreeMap<(usize, ValType), u32>,
    region: usize,
    scan: Option<OpenScan<'a>>,
}

pub(super) fn function(
    context: &Context<'_>,
    function: FuncToValidate<ValidatorResources>,
    body: &FunctionBody<'_>,
    types: &mut Types,
) -> Result<Body, Refusal> {
    let (index, ty) = (function.index, &context.info.types[function.ty as usize]);
    let lowering = Lowering {
        context,
        types,
        validator: function.into_validator(FuncValidatorAllocations::default()),
        body: Body::default(),
        frames: vec![Frame { label: FUNCTION_LABEL, split: None }],
        slots: BTreeMap::new(),
        region: FUNCTION_REGION,
        scan: None,
    };
    Ok(lowering.run(body, ty, index)?)
}

fn convert_types(types: &[wasmparser::ValType]) -> Result<Vec<ValType>, Error> {
    types.iter().map(|ty| RoundtripReencoder.val_type(*ty)).collect()
}

impl<'a> Lowering<'a> {
    fn run(mut self, body: &FunctionBody<'_>, ty: &FuncType, function: u32) -> Result<Body, Error> {
        self.declare(body, ty)?;
        let (calls, scans) = (self.context.calls, self.context.calls.scans(function));
        if calls.function_suspends(function) {
            self.begin_function(calls.polls_at_entry(function));
        }
        let operators = body.get_operators_reader()?.into_iter_with_offsets();
        let operators = operators.collect::<Result<Vec<_>, _>>()?;
        let has_site = self.constructs_with_sites(&operators, scans);
        for (index, (operator, offset)) in operators.iter().enumerate() {
            let end = operators.get(index + 1).map_or_else(|| body.range().end, |next| next.1);
            // The validator's frames include those of dead code, which is dropped.
            let is_current = self.validator.control_stack_height() as usize == self.frames.len();
            let is_live = self.validator.get_control_frame(0).is_some_and(|f| !f.unreachable);
            if is_current && (is_live || matches!(operator, Operator::End | Operator::Else)) {
                match scans.get(&index).zip(self.context.runtime.globals().polls) {
                    Some((scan, polls)) => self.begin_scan(scan, polls.fuel),
                    None => self.operator(operator, *offset..end, has_site[index])?,
                }
            }
            self.validator.op(*offset, operator)?;
        }
        Ok(self.body)
    }

    fn declare(&mut self, body: &FunctionBody<'_>, ty: &FuncType) -> Result<(), Error> {
        self.body.locals = convert_types(ty.params())?;
        self.body.params = ty.params().len();
        self.body.results = convert_types(ty.results())?;
        for group in body.get_locals_reader()? {
            let (count, ty) = group?;
            self.validator.define_locals(body.range().start, count, ty)?;
            self.body.locals.extend(vec![RoundtripReencoder.val_type(ty)?; count as usize]);
        }
        self.body.scratch = to_u32(self.body.locals.len());
        self.body.fuel_local = self.body.scratch + 1;
        self.body.locals.extend([ValType::I32, ValType::I64]);
        self.body.label(Construct::Block, BlockType::Empty);
        Ok(())
    }

    fn has_polls(&self) -> bool {
        self.context.runtime.globals().polls.is_some()
    }

    fn can_suspend(&self) -> bool {
        !self.body.regions.is_empty()
    }

    fn begin_function(&mut self, has_poll: bool) {
        let work = has_poll.then_some(0);
        self.body.regions.push(Region { work, shares_fuel: true, ..Region::default() });
        self.body.nodes.push(Node::Enter(FUNCTION_REGION));
        self.body.regions[FUNCTION_REGION].site = work.map(|_| self.site(None));
    }

    /// For each operator, whether it opens a construct that contains a site.
    fn constructs_with_sites(
        &self,
        operators: &[(Operator<'_>, usize)],
        scans: &BTreeMap<usize, Scan>,
    ) -> Vec<bool> {
        use Operator::{Block, End, If, Loop, TryTable};
        let (mut has_site, mut stack) = (vec![false; operators.len()], Vec::new());
        for (index, (operator, _)) in operators.iter().enumerate() {
            let is_site = match operator {
                Block { .. } | Loop { .. } | If { .. } | TryTable { .. } => {
                    stack.push(index);
                    matches!(operator, Loop { .. })
                        && self.has_polls()
                        && !scans.contains_key(&index)
                }
                End => stack.pop().is_some_and(|start| has_site[start]),
                other => self.context.calls.suspends(other),
            };
            if let Some(innermost) = stack.last().filter(|_| is_site && self.can_suspend()) {
                has_site[*innermost] = true;
            }
        }
        has_site
    }

    fn operator(
        &mut self,
        op: &Operator<'_>,
        range: Range<usize>,
        has_site: bool,
    ) -> Result<(), Error> {
        self.charge(op);
        let node = match op {
            Operator::Block { blockty } => return self.begin(Construct::Block, *blockty, has_site),
            Operator::Loop { blockty } => return self.begin(Construct::Loop, *blockty, has_site),
            Operator::If { blockty } => return self.begin(Construct::If, *blockty, has_site),
            Operator::TryTable { try_table } => {
                let catches = try_table.catches.iter().map(|c| RoundtripReencoder.catch(*c));
                let mut catches = catches.collect::<Result<Vec<_>, _>>()?;
                catches.iter_mut().map(handler_label).for_each(|l| *l = self.target(*l));
                return self.begin(Construct::Try(catches), try_table.ty, has_site);
            }
            Operator::Else => {
                self.begin_else();
                return Ok(());
            }
            Operator::End => {
                self.end();
                return Ok(());
            }
            Operator::Br { relative_depth } => Node::Br(self.target(*relative_depth)),
            Operator::BrIf { relative_depth } => Node::BrIf(self.target(*relative_depth)),
            Operator::BrTable { targets } => {
                let depths = targets.targets().chain([Ok(targets.default())]);
                let labels = depths.map(|depth| depth.map(|d| self.target(d)));
                Node::BrTable(labels.collect::<Result<_, _>>()?)
            }
            Operator::LocalGet { local_index } => Node::Get(*local_index),
            Operator::LocalSet { local_index } => Node::Set(*local_index),
            Operator::LocalTee { local_index } => Node::Tee(*local_index),
            call if self.context.calls.suspends(call) => return self.call(call, range),
            Operator::Return => {
                self.scan.iter().for_each(|scan| scan.charge(&mut self.body));
                self.plain(op, range)
            }
            other => self.plain(other, range),
        };
        self.push(node);
        Ok(())
    }

    /// Adds the work of an instruction to the innermost enclosing poll.
    fn charge(&mut self, operator: &Operator<'_>) {
        let mut index = self.region;
        while let Some(region) = self.body.regions.get_mut(index) {
            match &mut region.work {
                Some(work) => return *work += self.context.calls.work(operator),
                None if index == FUNCTION_REGION => return,
                None => index = region.parent,
            }
        }
    }

    fn plain(&mut self, operator: &Operator<'_>, range: Range<usize>) -> Node {
        use Operator as O;
        let start = self.body.code.len();
        let mut code = InstructionSink::new(&mut self.body.code);
        let is_replaced = self.context.runtime.replace(operator, self.body.scratch, &mut code);
        if !is_replaced {
            self.body.code.extend(&self.context.wasm[range]);
        }
        let flow = match operator {
            O::I32Const { .. } | O::I64Const { .. } | O::F32Const { .. } | O::F64Const { .. } => {
                Flow::Constant
            }
            O::Call { .. } | O::CallIndirect { .. } => Flow::Calls,
            O::Throw { .. } | O::ThrowRef => Flow::Throws,
            O::Return | O::Unreachable => Flow::Stops,
            _ => Flow::Continues,
        };
        if let Some(region) = self.body.regions.get_mut(self.region) {
            region.shares_fuel |= is_replaced || flow == Flow::Calls;
        }
        Node::Code(start..self.body.code.len(), flow)
    }

    fn push(&mut self, node: Node) {
        if let (Node::Set(local) | Node::Tee(local), Some(region)) =
            (&node, self.body.regions.get_mut(self.region))
        {
            region.assigned.insert(*local);
        }
        self.body.nodes.push(node);
    }

    fn target(&self, depth: u32) -> Label {
        let label = self.frames[self.frames.len() - 1 - depth as usize].label;
        self.scan.as_ref().map_or(label, |scan| scan.redirect(label))
    }

    fn end_hoisted(&mut self, label: Label) {
        self.body.regions[self.region].hoisted.push(label);
        self.push(Node::End(label));
    }

    /// Adds a site here. The operand stack must be empty.
    fn site(&mut self, region: Option<usize>) -> usize {
        let (resume, site) =
            (self.body.label(Construct::Block, BlockType::Empty), self.body.sites.len());
        self.end_hoisted(resume);
        self.body.sites.push(Site { resume, region });
        self.body.regions[self.region].sites.push(site);
        site
    }

    /// The types of the innermost construct's operands, and the stack height below them.
    fn operands(&self) -> Result<(usize, Vec<ValType>), Error> {
        let height = self.validator.get_control_frame(0).map_or(0, |frame| frame.height);
        let depths = (0..self.validator.operand_stack_height() as usize - height).rev();
        let types: Vec<_> = depths.filter_map(|d| self.validator.get_operand_type(d)?).collect();
        Ok((height, convert_types(&types)?))
    }

    /// Moves the top operands, which start at `height`, into their slots. Returns the slots.
    fn spill(&mut self, height: usize, types: &[ValType]) -> Vec<u32> {
        let slot = |key: (usize, ValType)| {
            *self.slots.entry(key).or_insert_with(|| {
                self.body.locals.push(key.1);
                to_u32(self.body.locals.len() - 1)
            })
        };
        let slots: Vec<u32> = (height..).zip(types.iter().copied()).map(slot).collect();
        slots.iter().rev().for_each(|slot| self.push(Node::Set(*slot)));
        slots
    }

    fn reload(&mut self, slots: &[u32]) {
        self.body.nodes.extend(slots.iter().copied().map(Node::Get));
    }

    /// Puts the operands in the slots `below` back under the `results`, which begin at `height`.
    fn restore_below(&mut self, below: &[u32], height: usize, results: &[ValType]) {
        if !below.is_empty() {
            let results = self.spill(height, results);
            self.reload(&[below, &results].concat());
        }
    }

    fn begin(
        &mut self,
        construct: Construct,
        ty: wasmparser::BlockType,
        has_site: bool,
    ) -> Result<(), Error> {
        let (params, results) = match ty {
            wasmparser::BlockType::Empty => (Vec::new(), Vec::new()),
            wasmparser::BlockType::Type(result) => (Vec::new(), convert_types(&[result])?),
            wasmparser::BlockType::FuncType(index) => {
                let ty = &self.context.info.types[index as usize];
                (convert_types(ty.params())?, convert_types(ty.results())?)
            }
        };
        let ty = RoundtripReencoder.block_type(ty)?;
        if !has_site {
            let label = self.body.open(construct, ty);
            self.frames.push(Frame { label, split: None });
            return Ok(());
        }
        let (bottom, types) = self.operands()?;
        let mut below = self.spill(bottom, &types);
        let condition = below.pop_if(|_| matches!(construct, Construct::If));
        let slots = below.split_off(below.len() - params.len());
        let height = bottom + below.len();
        let is_region = matches!(construct, Construct::Loop | Construct::Try(_));
        let label = if is_region {
            let label = self.begin_region(construct, ty, &slots);
            self.spill(height, &params);
            self.push(Node::Enter(self.region));
            label
        } else {
            let ty = self.types.block(&results);
            self.body.label(Construct::Block, ty)
        };
        let else_arm = condition.map(|local| (self.branch_unless(local), slots.clone()));
        self.reload(&slots);
        let split = Split { below, height, results, is_region, else_arm };
        self.frames.push(Frame { label, split: Some(split) });
        Ok(())
    }

    fn begin_region(&mut self, construct: Construct, ty: BlockType, slots: &[u32]) -> Label {
        let (parent, index) = (self.region, self.body.regions.len());
        let work = (matches!(construct, Construct::Loop) && self.has_polls()).then_some(0);
        let site = Some(self.site(Some(index)));
        let label = self.body.label(construct, ty);
        self.reload(slots);
        self.body.nodes.extend([Node::BeforeRegion(index), Node::Begin(label)]);
        self.body.regions.push(Region { parent, site, work, ..Region::default() });
        self.region = index;
        label
    }

    fn begin_scan(&mut self, scan: &'a Scan, fuel: u32) {
        let targets = scan.exits.iter().map(|depth| self.target(*depth)).collect();
        let label = self.scan.insert(OpenScan::begin(&mut self.body, scan, targets, fuel)).label;
        self.frames.push(Frame { label, split: None });
        if let Some(region) = self.body.regions.get_mut(self.region) {
            region.shares_fuel = true;
        }
    }

    /// Branches to a new label if the local `condition` is zero.
    fn branch_unless(&mut self, condition: u32) -> Label {
        let label = self.body.label(Construct::Block, BlockType::Empty);
        self.push(Node::Get(condition));
        self.body.insert(|code| _ = code.i32_eqz());
        self.push(Node::BrIf(label));
        label
    }

    /// Starts the `else` arm of the innermost construct, if it is an `if` still in its first arm.
    fn begin_else(&mut self) {
        let Some(Frame { label, split }) = self.frames.last_mut() else { return };
        let label = *label;
        match split.as_mut().map(|split| split.else_arm.take()) {
            None => self.push(Node::Else(label)),
            Some(None) => {}
            Some(Some((else_arm, params))) => {
                self.push(Node::Br(label));
                self.end_hoisted(else_arm);
                self.reload(&params);
            }
        }
    }

    fn end(&mut self) {
        if self.frames.last().is_some_and(|frame| frame.split.is_some()) {
            self.begin_else();
        }
        let Some(Frame { label, split }) = self.frames.pop() else { return };
        if let Some(scan) = self.scan.take_if(|scan| scan.label == label) {
            return scan.end(&mut self.body);
        }
        let Some(Split { below, height, results, is_region, .. }) = split else {
            return self.body.nodes.extend((label != FUNCTION_LABEL).then_some(Node::End(label)));
        };
        if is_region {
            self.push(Node::End(label));
            let Region { parent, assigned, .. } = &self.body.regions[self.region];
            let assigned = assigned.clone();
            self.region = *parent;
            self.body.regions[self.region].assigned.extend(assigned);
        } else {
            self.end_hoisted(label);
        }
        self.restore_below(&below, height, &results);
    }

    fn call(&mut self, operator: &Operator<'_>, range: Range<usize>) -> Result<(), Error> {
        let info = self.context.info;
        let (ty, is_indirect) = match *operator {
            Operator::CallIndirect { type_index, .. } => (type_index, true),
            Operator::Call { function_index } => (info.functions[function_index as usize], false),
            _ => return Ok(()),
        };
        let ty = &info.types[ty as usize];
        let (arity, results) =
            (ty.params().len() + usize::from(is_indirect), convert_types(ty.results())?);
        if !self.can_suspend() {
            let (bottom, types) = self.operands()?;
            let below = types.len() - arity;
            let operands = self.spill(bottom + below, &types[below..]).into_iter().map(Node::Get);
            let call = operands.chain([self.plain(operator, range)]);
            let globals = self.context.runtime.globals();
            uninterrupted_call(&mut self.body, call, self.types.block(&results), globals);
            return Ok(());
        }
        // The last operands need no slots if they are locals or constants.
        let is_movable = |n: &&Node| matches!(n, Node::Get(_) | Node::Code(_, Flow::Constant));
        let movable = self.body.nodes.iter().rev().take(arity).take_while(is_movable).count();
        let moved = self.body.nodes.split_off(self.body.nodes.len() - movable);
        let (bottom, types) = self.operands()?;
        let mut below = self.spill(bottom, &types[..types.len() - movable]);
        let spilled = below.split_off(types.len() - arity).into_iter().map(Node::Get);
        let operands: Vec<Node> = spilled.chain(moved).collect();
        let callee = match operands.last() {
            Some(Node::Get(local)) if is_indirect => Some(*local),
            _ => None,
        };
        let (site, start) = (self.site(None), self.body.code.len());
        self.body.code.extend(&self.context.wasm[range]);
        let (code, block) = (start..self.body.code.len(), self.types.block(&results));
        self.push(Node::Call(Box::new(Call { site, operands, code, callee, results: block })));
        self.restore_below(&below, bottom + below.len(), &results);
        Ok(())
    }
}

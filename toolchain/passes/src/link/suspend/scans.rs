//! Finds *scans*: loops that step through memory with a constant stride.
//!
//! A scan ends before it leaves the memory, so it needs no poll. Its work is charged at its exits.
//! The analysis decides only where a program can suspend, and never affects its results.

mod linear;

use std::collections::{BTreeMap, BTreeSet};

use manyhands_wasm::info::to_u32;
use manyhands_wasm::operator::{accesses_memory, fixed_arity};
use manyhands_wasm::weight::work_of;
use wasmparser::{BlockType, Operator};

use self::linear::Linear;

/// A loop with more work per byte of its stride could run for seconds in a large memory.
const WORK_PER_BYTE_MAX: u64 = 16;

/// A larger stride could wrap around the address space without leaving the memory.
const STRIDE_BYTES_MAX: u32 = 1 << 16;

/// Bounds the time of the analysis. A poll is negligible in a longer loop.
const INSTRUCTIONS_MAX: usize = 600;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Scan {
    /// A local to which each iteration adds `step`, and which no exit overwrites.
    pub(super) variable: u32,
    pub(super) step: i32,
    /// The total work of the loop's instructions.
    pub(super) work: u64,
    /// The targets of the branches that leave the loop, as depths directly before it.
    pub(super) exits: BTreeSet<u32>,
}

/// The scans of a valid function, by the index of their `loop` instruction.
pub(super) fn find(code: &[Operator<'_>]) -> BTreeMap<usize, Scan> {
    // The index of each open construct, and whether it has no parameters or results.
    let (mut scans, mut open) = (BTreeMap::new(), Vec::new());
    for (index, operator) in code.iter().enumerate() {
        match operator {
            Operator::Block { blockty } | Operator::Loop { blockty } | Operator::If { blockty } => {
                open.push((index, *blockty == BlockType::Empty));
            }
            Operator::TryTable { try_table } => {
                open.push((index, try_table.ty == BlockType::Empty))
            }
            Operator::End => {
                let Some((start, true)) = open.pop() else { continue };
                let [Operator::Loop { .. }, body @ ..] = &code[start..index] else { continue };
                let is_empty =
                    |depth: &u32| matches!(open.iter().nth_back(*depth as usize), Some((_, true)));
                let scan = analyse(body).filter(|scan| scan.exits.iter().all(is_empty));
                scans.extend(scan.map(|scan| (start, scan)));
            }
            _ => {}
        }
    }
    scans
}

fn analyse(body: &[Operator<'_>]) -> Option<Scan> {
    if body.iter().filter(|it| !matches!(it, Operator::Nop)).nth(INSTRUCTIONS_MAX).is_some() {
        return None;
    }
    let mut walk = Walk::over(body, true)?;
    if walk.updates_memory_variable {
        walk = Walk::over(body, false)?;
    }
    let at_back_edge = walk.at_label.swap_remove(0)?;
    let step = |local: u32| at_back_edge.change_of(local);
    let work: u64 = body.iter().map(work_of).sum();
    let is_bounding =
        |stride: u32| stride <= STRIDE_BYTES_MAX && work <= u64::from(stride) * WORK_PER_BYTE_MAX;
    let mut addresses = at_back_edge.addresses.iter();
    let address =
        addresses.find(|it| it.stride(step).map(i32::unsigned_abs).is_some_and(is_bounding))?;
    let mut variables = address.locals().filter_map(|local| Some((local, step(local)?)));
    let (variable, step) = variables.find(|&(local, step)| {
        let is_current = |exit: &State| [Some(0), Some(step)].contains(&exit.change_of(local));
        step != 0 && walk.at_exits.iter().all(is_current)
    })?;
    Some(Scan { variable, step, work, exits: walk.exits })
}

/// What holds on all paths from the start of an iteration to some point.
#[derive(Clone)]
struct State {
    /// The value of each local that the loop assigns, if it is known.
    locals: BTreeMap<u32, Option<Linear>>,
    /// The addresses that have been accessed.
    addresses: BTreeSet<Linear>,
}

impl State {
    /// The constant that this iteration has added to `local`.
    fn change_of(&self, local: u32) -> Option<i32> {
        self.locals.get(&local)?.as_ref()?.offset_from(local)
    }
}

/// The state where two paths meet. `None` stands for unreachable code.
fn join(first: Option<State>, second: Option<State>) -> Option<State> {
    first.into_iter().chain(second).reduce(|mut state, other| {
        for (value, other) in state.locals.values_mut().zip(other.locals.into_values()) {
            value.take_if(|value| Some(&*value) != other.as_ref());
        }
        state.addresses.retain(|address| other.addresses.contains(address));
        state
    })
}

/// Evaluates one iteration symbolically.
struct Walk {
    state: Option<State>,
    stack: Vec<Option<Linear>>,
    /// The state after a branch to each open label. The first label is the loop's.
    at_label: Vec<Option<State>>,
    exits: BTreeSet<u32>,
    /// The state wherever control leaves the loop.
    at_exits: Vec<State>,
    /// Whether a load from a fixed address counts as invariant. Without strict aliasing, compilers
    /// reload the base of an array in each iteration.
    assumes_invariant_loads: bool,
    /// Whether the loop stores an integer at a fixed address, which refutes that assumption.
    updates_memory_variable: bool,
}

impl Walk {
    /// Returns `None` if the loop has an instruction that a scan may not have, such as a call.
    fn over(body: &[Operator<'_>], assumes_invariant_loads: bool) -> Option<Self> {
        let assigned = body.iter().filter_map(|operator| match *operator {
            Operator::LocalSet { local_index } | Operator::LocalTee { local_index } => {
                Some((local_index, Some(Linear::local(local_index))))
            }
            _ => None,
        });
        let mut walk = Self {
            state: Some(State { locals: assigned.collect(), addresses: BTreeSet::new() }),
            stack: Vec::new(),
            at_label: vec![None],
            exits: BTreeSet::new(),
            at_exits: Vec::new(),
            assumes_invariant_loads,
            updates_memory_variable: false,
        };
        body.iter().try_for_each(|operator| walk.step(operator))?;
        walk.at_exits.extend(walk.state.take());
        Some(walk)
    }

    fn step(&mut self, operator: &Operator<'_>) -> Option<()> {
        use Operator as O;
        match *operator {
            O::Block { .. } => self.at_label.push(None),
            O::End => self.state = join(self.state.take(), self.at_label.pop()?),
            O::BrIf { relative_depth } => self.branch(relative_depth),
            O::Br { relative_depth } => {
                self.branch(relative_depth);
                self.state = None;
            }
            O::Return => self.at_exits.extend(self.state.take()),
            O::Unreachable => self.state = None,
            O::MemoryCopy { .. } | O::MemoryFill { .. } | O::MemoryGrow { .. } => return None,
            _ => return self.evaluate(operator),
        }
        self.stack.clear();
        Some(())
    }

    fn branch(&mut self, depth: u32) {
        match self.at_label.iter_mut().nth_back(depth as usize) {
            Some(target) => *target = join(target.take(), self.state.clone()),
            None => {
                self.exits.insert(depth - to_u32(self.at_label.len()));
                self.at_exits.extend(self.state.clone());
            }
        }
    }

    fn evaluate(&mut self, operator: &Operator<'_>) -> Option<()> {
        use Operator as O;
        let (pops, pushes) = fixed_arity(operator)?;
        let Some(State { locals, addresses }) = &mut self.state else { return Some(()) };
        let mut operands: Vec<_> = (0..pops).map(|_| self.stack.pop().flatten()).collect();
        operands.reverse();
        let result = match *operator {
            O::LocalGet { local_index } => {
                locals.get(&local_index).cloned().unwrap_or(Some(Linear::INVARIANT))
            }
            O::LocalSet { local_index } | O::LocalTee { local_index } => {
                locals.insert(local_index, operands[0].clone());
                operands.swap_remove(0)
            }
            _ if accesses_memory(operator) => {
                let is_fixed = operands[0].as_ref().is_some_and(Linear::is_invariant);
                addresses.extend(operands.swap_remove(0));
                self.updates_memory_variable |= is_fixed
                    && pushes == 0
                    && !matches!(operator, O::F32Store { .. } | O::F64Store { .. });
                (is_fixed && pops == 1 && self.assumes_invariant_loads).then_some(Linear::INVARIANT)
            }
            _ => Option::<Vec<_>>::from_iter(operands).and_then(|it| Linear::apply(operator, &it)),
        };
        self.stack.extend(vec![result; pushes]);
        Some(())
    }
}

#[cfg(test)]
mod tests;

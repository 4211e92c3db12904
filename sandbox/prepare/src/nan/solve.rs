//! Finds the values that need a NaN *fix-up* (canonicalising code), with two dataflow analyses.
//!
//! The backward analysis computes each value's [`Need`], and the forward analysis its [`Taint`]. A
//! dirty value whose machine-dependent bits are needed is *demanded*: it gets a fix-up, and is
//! clean from then on. Both lattices have a small height, so both analyses are linear in the graph.

use super::graph::{Graph, Need, Node, Source};
use super::taint::{Lane, Taint};
use super::transfer::{self, Transfer};

/// Returns the values that need a fix-up, each with its taint before the fix-up.
pub(super) fn solve(graph: &Graph) -> Vec<(Node, Taint)> {
    let adjacency = Adjacency::new(graph);
    let needs = needs(graph, &adjacency);
    let mut solver = Solver::new(graph, &adjacency, &needs);
    solver.run();
    let nodes = (0u32..).map(Node).zip(solver.taints).zip(solver.is_demanded);
    nodes
        .filter(|((_, taint), is_demanded)| *is_demanded && taint.is_dirty())
        .map(|((node, taint), _)| (node, taint))
        .collect()
}

/// The inputs of each phi, and the users of each value.
struct Adjacency {
    phi_inputs: AdjacencyList,
    users: AdjacencyList,
}

/// Adjacency lists in compressed sparse row form.
struct AdjacencyList {
    starts: Vec<usize>,
    items: Vec<Node>,
}

impl AdjacencyList {
    fn new(count: usize, pairs: impl Iterator<Item = (Node, Node)> + Clone) -> Self {
        let mut starts = vec![0; count + 1];
        for (from, _) in pairs.clone() {
            starts[from.0 as usize + 1] += 1;
        }
        for i in 0..count {
            starts[i + 1] += starts[i];
        }
        let mut next = starts.clone();
        let mut items = vec![Node(0); starts[count]];
        for (from, to) in pairs {
            let position = &mut next[from.0 as usize];
            items[*position] = to;
            *position += 1;
        }
        Self { starts, items }
    }

    fn get(&self, node: Node) -> &[Node] {
        let i = node.0 as usize;
        &self.items[self.starts[i]..self.starts[i + 1]]
    }
}

impl Adjacency {
    fn new(graph: &Graph) -> Self {
        let count = graph.values.len();
        let direct = (0u32..).map(Node).zip(&graph.values).flat_map(|(node, value)| {
            value.source.inputs().into_iter().flatten().map(move |input| (input, node))
        });
        let users = AdjacencyList::new(count, direct.chain(graph.edges.iter().copied()));
        let phi_inputs =
            AdjacencyList::new(count, graph.edges.iter().map(|(from, phi)| (*phi, *from)));
        Self { phi_inputs, users }
    }
}

fn needs(graph: &Graph, adjacency: &Adjacency) -> Vec<Need> {
    let mut needs = vec![Need::Nothing; graph.values.len()];
    let mut changed = Vec::new();
    let raise = |needs: &mut Vec<Need>, changed: &mut Vec<Node>, node: Node, need: Need| {
        let current = &mut needs[node.0 as usize];
        let joined = current.join(need);
        if *current != joined {
            *current = joined;
            changed.push(node);
        }
    };
    for (node, need) in &graph.uses {
        raise(&mut needs, &mut changed, *node, *need);
    }
    while let Some(node) = changed.pop() {
        let source = graph.source(node);
        let input_needs = transfer::needs(&source, needs[node.0 as usize]);
        for (input, need) in source.inputs().into_iter().zip(input_needs) {
            if let Some(input) = input {
                raise(&mut needs, &mut changed, input, need);
            }
        }
        for input in adjacency.phi_inputs.get(node) {
            raise(&mut needs, &mut changed, *input, input_needs[0]);
        }
    }
    needs
}

/// How the non-forwarding uses of a value observe it.
#[derive(Clone, Copy, Default)]
struct Observed {
    as_bits: bool,
    as_f32: bool,
    as_f64: bool,
}

struct Solver<'a> {
    graph: &'a Graph,
    adjacency: &'a Adjacency,
    needs: &'a [Need],
    observed: Vec<Observed>,
    /// The taint of each value before any fix-up.
    taints: Vec<Taint>,
    is_demanded: Vec<bool>,
    /// Worklist of values whose visible taint has risen.
    changed: Vec<Node>,
    /// Worklist of values to mark as demanded.
    demands: Vec<Node>,
}

impl<'a> Solver<'a> {
    fn new(graph: &'a Graph, adjacency: &'a Adjacency, needs: &'a [Need]) -> Self {
        let count = graph.values.len();
        let mut observed = vec![Observed::default(); count];
        for (node, need) in &graph.uses {
            let observed = &mut observed[node.0 as usize];
            match need {
                Need::Nothing | Need::Numbers(Lane::F32 | Lane::F64) => {}
                Need::Bits => observed.as_bits = true,
                Need::Numbers(Lane::F32x4) => observed.as_f32 = true,
                Need::Numbers(Lane::F64x2) => observed.as_f64 = true,
            }
        }
        let (taints, is_demanded) = (vec![Taint::Unknown; count], vec![false; count]);
        let (changed, demands) = (Vec::new(), Vec::new());
        Self { graph, adjacency, needs, observed, taints, is_demanded, changed, demands }
    }

    fn run(&mut self) {
        for node in (0u32..).map(Node).take(self.graph.values.len()) {
            if self.needs[node.0 as usize] != Need::Nothing && !self.is_phi(node) {
                self.update(node);
            }
        }
        loop {
            if let Some(node) = self.demands.pop() {
                self.demand(node);
            } else if let Some(node) = self.changed.pop() {
                self.notify_users(node);
            } else {
                return;
            }
        }
    }

    fn is_phi(&self, node: Node) -> bool {
        matches!(self.graph.source(node), Source::Phi { .. })
    }

    /// The taint that a value's users see, after any fix-up.
    fn visible_taint(&self, node: Node) -> Taint {
        match self.taints[node.0 as usize] {
            Taint::Dirty(..) if self.is_demanded[node.0 as usize] => Taint::Clean,
            taint => taint,
        }
    }

    fn notify_users(&mut self, node: Node) {
        let adjacency = self.adjacency;
        for user in adjacency.users.get(node) {
            if self.needs[user.0 as usize] == Need::Nothing {
                continue;
            }
            if self.is_phi(*user) {
                self.join_phi(*user, node);
            } else {
                self.update(*user);
            }
        }
    }

    fn update(&mut self, node: Node) {
        let source = self.graph.source(node);
        let inputs = source.inputs();
        let taints =
            inputs.map(|input| input.map_or(Taint::Unknown, |input| self.visible_taint(input)));
        let result = transfer::apply(&source, self.needs[node.0 as usize], taints);
        for (input, is_demanded) in inputs.into_iter().zip(result.demands) {
            if is_demanded {
                self.demands.extend(input);
            }
        }
        self.raise(node, result.taint);
    }

    fn join_phi(&mut self, phi: Node, input: Node) {
        let source = self.graph.source(phi);
        let taints = [self.visible_taint(input); 3];
        let Transfer { taint, demands } =
            transfer::apply(&source, self.needs[phi.0 as usize], taints);
        if demands[0] {
            self.demands.push(input);
        }
        self.raise(phi, taint);
    }

    fn raise(&mut self, node: Node, taint: Taint) {
        let i = node.0 as usize;
        let joined = self.taints[i].join(taint);
        if self.taints[i] == joined {
            return;
        }
        let before = self.visible_taint(node);
        self.taints[i] = joined;
        self.propagate(node);
        if self.visible_taint(node) != before {
            self.changed.push(node);
        }
    }

    fn demand(&mut self, node: Node) {
        let i = node.0 as usize;
        if self.is_demanded[i] {
            return;
        }
        let before = self.visible_taint(node);
        self.is_demanded[i] = true;
        self.propagate(node);
        if self.visible_taint(node) != before {
            self.changed.push(node);
        }
    }

    /// Demands `node` if a use observes its dirty bits. A phi has no instruction to attach a fix-up
    /// to, so a phi that must be clean demands its inputs instead.
    fn propagate(&mut self, node: Node) {
        let i = node.0 as usize;
        let Observed { as_bits, as_f32, as_f64 } = self.observed[i];
        let taint = self.taints[i];
        if taint.is_dirty() && as_bits
            || taint.is_dirty_in_other_shape(Lane::F32x4) && as_f32
            || taint.is_dirty_in_other_shape(Lane::F64x2) && as_f64
        {
            self.is_demanded[i] = true;
        }
        if !self.is_phi(node) {
            return;
        }
        if taint.is_dirty() && self.is_demanded[i] {
            self.taints[i] = Taint::Clean;
        }
        if self.taints[i] == Taint::Clean {
            self.demands.extend_from_slice(self.adjacency.phi_inputs.get(node));
        }
    }
}

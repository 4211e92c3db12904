//! Finds the calls that may throw. Metering flushes the work count before each of them, and the
//! optimising tier tests for an exception afterwards.

use std::collections::{BTreeMap, BTreeSet};

use wasmparser::{BinaryReaderError, FuncType, FunctionBody, Operator};

use crate::info::{ModuleInfo, const_function, to_u32};

/// A call graph node: the functions come first, followed by one node per type for indirect calls.
type Node = u32;

/// The functions that may throw. Imported functions never do.
#[derive(Debug, Default)]
pub struct Throwers {
    /// Whether each node may throw; empty if the module has no tags.
    nodes: Vec<bool>,
    /// The node for indirect calls of each type.
    type_nodes: Vec<Node>,
}

impl Throwers {
    /// Analyses a module. Metering does not change which functions may throw.
    ///
    /// `observer` is an import that needs the current count too, and so is treated as if it threw.
    pub fn analyse(
        info: &ModuleInfo<'_>,
        observer: Option<u32>,
    ) -> Result<Self, BinaryReaderError> {
        if info.tags.is_empty() && observer.is_none() {
            return Ok(Self::default());
        }
        let mut graph = CallGraph::new(info);
        graph.throwing.extend(observer);
        for global in info.defined_globals() {
            if let Some(function) = const_function(&global?.init_expr)? {
                graph.add_reference(function);
            }
        }
        for function in info.element_functions()? {
            graph.add_reference(function);
        }
        for (index, body) in info.defined_functions() {
            graph.scan(index, body)?;
        }
        Ok(graph.propagate(info.functions.len() + info.types.len()))
    }

    /// Whether `operator` is a call that may throw.
    pub fn throws(&self, operator: &Operator<'_>) -> bool {
        let node = match operator {
            Operator::Call { function_index } => Some(function_index),
            Operator::CallIndirect { type_index, .. } => self.type_nodes.get(*type_index as usize),
            _ => None,
        };
        node.and_then(|node| self.nodes.get(*node as usize)).is_some_and(|throws| *throws)
    }
}

/// Equal types share a node, since `call_indirect` compares types structurally.
fn type_nodes(info: &ModuleInfo<'_>) -> Vec<Node> {
    let first = to_u32(info.functions.len());
    let mut first_node: BTreeMap<&FuncType, Node> = BTreeMap::new();
    let numbered = (first..).zip(&info.types);
    numbered.map(|(node, ty)| *first_node.entry(ty).or_insert(node)).collect()
}

struct CallGraph<'a> {
    info: &'a ModuleInfo<'a>,
    type_nodes: Vec<Node>,
    /// The functions that contain a `throw` or `throw_ref`.
    throwing: Vec<Node>,
    /// Pairs of callee and caller.
    edges: Vec<(Node, Node)>,
}

impl<'a> CallGraph<'a> {
    fn new(info: &'a ModuleInfo<'a>) -> Self {
        Self { info, type_nodes: type_nodes(info), throwing: Vec::new(), edges: Vec::new() }
    }

    /// A referenced function may end up in a table, so indirect calls of its type can reach it.
    fn add_reference(&mut self, function: u32) {
        let ty = self.info.functions.get(function as usize);
        let node = ty.and_then(|ty| self.type_nodes.get(*ty as usize));
        self.edges.extend(node.map(|node| (function, *node)));
    }

    fn scan(&mut self, caller: Node, body: &FunctionBody<'_>) -> Result<(), BinaryReaderError> {
        let mut callees = BTreeSet::new();
        let mut throws = false;
        for operator in body.get_operators_reader()? {
            match operator? {
                Operator::Throw { .. } | Operator::ThrowRef => throws = true,
                Operator::Call { function_index } => {
                    callees.insert(function_index);
                }
                Operator::RefFunc { function_index } => self.add_reference(function_index),
                Operator::CallIndirect { type_index, .. } => {
                    callees.extend(self.type_nodes.get(type_index as usize));
                }
                _ => {}
            }
        }
        self.edges.extend(callees.into_iter().map(|callee| (callee, caller)));
        self.throwing.extend(throws.then_some(caller));
        Ok(())
    }

    /// Marks the throwing functions and all their transitive callers.
    fn propagate(mut self, nodes: usize) -> Throwers {
        let mut may_throw = vec![false; nodes];
        self.edges.sort_unstable();
        while let Some(node) = self.throwing.pop() {
            match may_throw.get_mut(node as usize) {
                Some(flag) if !*flag => *flag = true,
                Some(_) | None => continue,
            }
            let first = self.edges.partition_point(|(callee, _)| *callee < node);
            let callers = self.edges[first..].iter().take_while(|(callee, _)| *callee == node);
            self.throwing.extend(callers.map(|(_, caller)| *caller));
        }
        Throwers { nodes: may_throw, type_nodes: self.type_nodes }
    }
}

//! Which functions an exception may leave, so that the count of work is handed over only before calls of these.

use std::collections::{BTreeMap, BTreeSet};

use wasmparser::{
    BinaryReaderError, ConstExpr, ElementItems, ElementSectionReader, FuncType, FunctionBody,
    Operator,
};

use crate::shape::Shape;

/// What an exception may come out of, in one numbering: the functions of a module, imports first, and then calls through a
/// table, by the type of function that is called.
type Node = u32;

/// The functions of a module that an exception may leave. Those of the host throw none.
#[derive(Debug, Default)]
pub(super) struct Throwers {
    /// For each node; empty if the module has no exceptions.
    nodes: Vec<bool>,
    /// The node of calls of each type of function.
    of_type: Vec<Node>,
}

impl Throwers {
    /// Reads the module once. What metering adds throws only in functions that are in the set anyway.
    pub(super) fn of(shape: &Shape<'_>) -> Result<Self, BinaryReaderError> {
        if shape.tags.is_empty() {
            return Ok(Self::default());
        }
        let mut calls = Calls::new(shape);
        for global in shape.own_globals() {
            calls.read_constant(&global?.init_expr)?;
        }
        if let Some(elements) = shape.element_section.clone() {
            calls.read_elements(elements)?;
        }
        for (index, body) in shape.own_functions() {
            calls.read(index, body)?;
        }
        Ok(calls.throwers(shape.functions.len() + shape.types.len()))
    }

    /// Whether `operator` is a call that an exception may come out of.
    pub(super) fn throws(&self, operator: &Operator<'_>) -> bool {
        let node = match operator {
            Operator::Call { function_index } => Some(function_index),
            Operator::CallIndirect { type_index, .. } => self.of_type.get(*type_index as usize),
            _ => None,
        };
        node.and_then(|node| self.nodes.get(*node as usize)).is_some_and(|throws| *throws)
    }
}

/// Equal types have one node, since a call of one reaches functions of the other.
fn nodes_of_types(shape: &Shape<'_>) -> Vec<Node> {
    let first = u32::try_from(shape.functions.len()).unwrap_or(u32::MAX);
    let mut known: BTreeMap<&FuncType, Node> = BTreeMap::new();
    let numbered = (first..).zip(&shape.types);
    numbered.map(|(node, ty)| *known.entry(ty).or_insert(node)).collect()
}

struct Calls<'a> {
    shape: &'a Shape<'a>,
    of_type: Vec<Node>,
    /// Functions that throw, as far as their own code tells.
    throwing: Vec<Node>,
    /// What is called, and who calls it.
    all: Vec<(Node, Node)>,
}

impl<'a> Calls<'a> {
    fn new(shape: &'a Shape<'a>) -> Self {
        Self { shape, of_type: nodes_of_types(shape), throwing: Vec::new(), all: Vec::new() }
    }

    /// A function of which there is a reference may come into a table, and be called by its type.
    fn refer(&mut self, function: u32) {
        let ty = self.shape.functions.get(function as usize);
        let node = ty.and_then(|ty| self.of_type.get(*ty as usize));
        self.all.extend(node.map(|node| (function, *node)));
    }

    fn read_elements(
        &mut self,
        elements: ElementSectionReader<'_>,
    ) -> Result<(), BinaryReaderError> {
        for element in elements {
            match element?.items {
                ElementItems::Functions(functions) => {
                    functions.into_iter().try_for_each(|function| {
                        self.refer(function?);
                        Ok(())
                    })?;
                }
                ElementItems::Expressions(_, expressions) => {
                    for expression in expressions {
                        self.read_constant(&expression?)?;
                    }
                }
            }
        }
        Ok(())
    }

    fn read_constant(&mut self, expression: &ConstExpr<'_>) -> Result<(), BinaryReaderError> {
        let mut operators = expression.get_operators_reader();
        while !operators.eof() {
            if let Operator::RefFunc { function_index } = operators.read()? {
                self.refer(function_index);
            }
        }
        Ok(())
    }

    fn read(&mut self, caller: Node, body: &FunctionBody<'_>) -> Result<(), BinaryReaderError> {
        let mut called = BTreeSet::new();
        let mut throws = false;
        let mut operators = body.get_operators_reader()?;
        while !operators.eof() {
            match operators.read()? {
                Operator::Throw { .. } | Operator::ThrowRef => throws = true,
                Operator::Call { function_index } => {
                    called.insert(function_index);
                }
                Operator::RefFunc { function_index } => self.refer(function_index),
                Operator::CallIndirect { type_index, .. } => {
                    called.extend(self.of_type.get(type_index as usize));
                }
                _ => {}
            }
        }
        self.all.extend(called.into_iter().map(|called| (called, caller)));
        self.throwing.extend(throws.then_some(caller));
        Ok(())
    }

    /// Whoever calls one that throws does so too.
    fn throwers(mut self, nodes: usize) -> Throwers {
        let mut found = vec![false; nodes];
        self.all.sort_unstable();
        while let Some(node) = self.throwing.pop() {
            match found.get_mut(node as usize) {
                Some(is_known) if !*is_known => *is_known = true,
                Some(_) | None => continue,
            }
            let first = self.all.partition_point(|(called, _)| *called < node);
            let callers = self.all[first..].iter().take_while(|(called, _)| *called == node);
            self.throwing.extend(callers.map(|(_, caller)| *caller));
        }
        Throwers { nodes: found, of_type: self.of_type }
    }
}

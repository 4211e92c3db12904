//! Generates random programs that throw and catch exceptions, as syntax trees.

use rand_chacha::ChaCha8Rng;
use rand_core::{Rng, SeedableRng};

/// The number of functions. Each calls only later ones, so that the program terminates.
pub(crate) const FUNCTIONS: usize = 3;
/// The maximum nesting depth of blocks.
const DEPTH_MAX: usize = 6;

#[derive(Debug, Clone)]
pub(crate) enum Statement {
    /// Mixes a number into the program's checksum.
    Record(u32),
    /// Throws an exception, with or without an operand.
    Throw(Option<u32>),
    Call(usize),
    /// Branches to the label at this depth.
    Branch(usize),
    /// Rethrows the exception that the catch clause at this depth has caught.
    Rethrow(usize),
    /// A loop with this number of iterations.
    Repeat(u32, Vec<Self>),
    Block(Body),
    Try(Body, Vec<Clause>),
    /// A `try` that delegates its exceptions to the label at this depth.
    Delegate(Body, usize),
}

/// The body of a block.
#[derive(Debug, Clone)]
pub(crate) struct Body {
    /// The block's argument, if it has a parameter.
    pub(crate) param: Option<u32>,
    /// The value at the end of the block, if it has a result.
    pub(crate) result: Option<u32>,
    pub(crate) statements: Vec<Statement>,
}

/// The exceptions that a clause catches: those without an operand, those with one, or all.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Tag {
    Bare,
    Numeric,
    Any,
}

#[derive(Debug, Clone)]
pub(crate) struct Clause {
    pub(crate) tag: Tag,
    /// The value at the end of the clause, if its `try` has a result.
    pub(crate) result: u32,
    pub(crate) statements: Vec<Statement>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Label {
    Plain,
    Clause,
}

/// Generates the function bodies of the program for `seed`.
pub(crate) fn functions(seed: u64) -> Vec<Vec<Statement>> {
    let mut generator =
        Generator { rng: ChaCha8Rng::seed_from_u64(seed), labels: Vec::new(), budget: 0 };
    (0..FUNCTIONS).map(|index| generator.function(index)).collect()
}

struct Generator {
    rng: ChaCha8Rng,
    labels: Vec<Label>,
    budget: u32,
}

impl Generator {
    fn below(&mut self, bound: usize) -> usize {
        self.rng.next_u32() as usize % bound
    }

    fn number(&mut self) -> u32 {
        self.rng.next_u32() % 1_000
    }

    fn function(&mut self, index: usize) -> Vec<Statement> {
        self.budget = 30;
        self.labels = vec![Label::Plain];
        self.statements(index)
    }

    fn statements(&mut self, function: usize) -> Vec<Statement> {
        let mut statements = Vec::new();
        for _ in 0..1 + self.below(4) {
            if self.budget == 0 {
                break;
            }
            self.budget -= 1;
            statements.push(self.statement(function));
        }
        statements
    }

    fn statement(&mut self, function: usize) -> Statement {
        let labels = self.labels.len();
        match self.below(if labels > DEPTH_MAX { 7 } else { 16 }) {
            0 | 1 => Statement::Record(self.number()),
            2 => Statement::Throw(None),
            3 => Statement::Throw(Some(self.number())),
            4 if function + 1 < FUNCTIONS => {
                Statement::Call(function + 1 + self.below(FUNCTIONS - function - 1))
            }
            5 => Statement::Branch(self.below(labels)),
            4 | 6 => {
                let clauses = self.labels.iter().rev().enumerate();
                let clauses = clauses.filter(|(_, label)| **label == Label::Clause);
                let clauses: Vec<usize> = clauses.map(|(depth, _)| depth).collect();
                match clauses.len() {
                    0 => Statement::Record(self.number()),
                    count => Statement::Rethrow(clauses[self.below(count)]),
                }
            }
            7 => {
                let times = u32::try_from(self.below(4)).unwrap();
                self.labels.extend([Label::Plain; 2]);
                let statements = self.statements(function);
                self.labels.truncate(labels);
                Statement::Repeat(times, statements)
            }
            8 => Statement::Block(self.body(function)),
            9..12 => {
                let body = self.body(function);
                Statement::Delegate(body, self.below(labels))
            }
            _ => {
                let body = self.body(function);
                const CLAUSES: [&[Tag]; 6] = [
                    &[],
                    &[Tag::Any],
                    &[Tag::Bare],
                    &[Tag::Numeric, Tag::Any],
                    &[Tag::Bare, Tag::Numeric],
                    &[Tag::Numeric, Tag::Bare, Tag::Any],
                ];
                let tags = CLAUSES[self.below(6)];
                Statement::Try(body, tags.iter().map(|tag| self.clause(function, *tag)).collect())
            }
        }
    }

    fn body(&mut self, function: usize) -> Body {
        let param = (self.below(4) == 0).then(|| self.number());
        let result = (self.below(3) == 0).then(|| self.number());
        self.labels.push(Label::Plain);
        let statements = self.statements(function);
        self.labels.pop();
        Body { param, result, statements }
    }

    fn clause(&mut self, function: usize, tag: Tag) -> Clause {
        let result = self.number();
        self.labels.push(Label::Clause);
        let statements = self.statements(function);
        self.labels.pop();
        Clause { tag, result, statements }
    }
}

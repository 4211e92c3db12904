//! A reference interpreter for generated programs, with the semantics of legacy exceptions.

use super::generator::{Body, Statement, Tag};

/// The maximum number of statements to execute.
const STATEMENTS_MAX: u32 = 20_000;

/// The control flow after a statement.
enum Flow {
    Next,
    /// A branch to the label with this index, carrying this value.
    Branch(usize, u32),
    /// An exception, thrown at the current position or delegated to the label with this index.
    Throw(Exception, Option<usize>),
    /// The statement limit was reached.
    Timeout,
}

/// An exception's operand, if it has one.
type Exception = Option<u32>;

/// Returns the program's checksum, and whether it ended with an uncaught exception. `None` if it
/// runs for too long.
pub(crate) fn interpret(functions: &[Vec<Statement>]) -> Option<(u32, bool)> {
    let mut interpreter = Interpreter { functions, checksum: 0, executed: 0, labels: vec![None] };
    match interpreter.statements(&functions[0]) {
        Flow::Timeout => None,
        Flow::Throw(..) => Some((interpreter.checksum, true)),
        Flow::Next | Flow::Branch(..) => Some((interpreter.checksum, false)),
    }
}

struct Interpreter<'a> {
    functions: &'a [Vec<Statement>],
    checksum: u32,
    executed: u32,
    /// For each enclosing label, the caught exception if the label belongs to a catch clause.
    labels: Vec<Option<Exception>>,
}

impl Interpreter<'_> {
    fn record(&mut self, number: u32) {
        self.checksum = self.checksum.wrapping_mul(31).wrapping_add(number);
    }

    fn statements(&mut self, statements: &[Statement]) -> Flow {
        for statement in statements {
            match self.statement(statement) {
                Flow::Next => {}
                other => return other,
            }
        }
        Flow::Next
    }

    fn statement(&mut self, statement: &Statement) -> Flow {
        self.executed += 1;
        if self.executed > STATEMENTS_MAX {
            return Flow::Timeout;
        }
        let base = self.labels.len();
        match statement {
            Statement::Record(number) => self.record(*number),
            Statement::Throw(operand) => return Flow::Throw(*operand, None),
            Statement::Call(function) => return self.call(*function),
            Statement::Branch(depth) => return Flow::Branch(base - 1 - depth, BRANCH_VALUE),
            Statement::Rethrow(depth) => {
                return Flow::Throw(self.labels[base - 1 - depth].unwrap(), None);
            }
            Statement::Repeat(times, statements) => {
                for _ in 0..*times {
                    self.labels.extend([None, None]);
                    let flow = self.statements(statements);
                    self.labels.truncate(base);
                    match flow {
                        Flow::Branch(label, _) if label == base => break,
                        Flow::Branch(label, _) if label == base + 1 => {}
                        Flow::Next => {}
                        other => return other,
                    }
                }
            }
            Statement::Block(body) => {
                let flow = self.body(body);
                return self.exit_block(flow, body.result);
            }
            Statement::Delegate(body, depth) => {
                let flow = match self.body(body) {
                    Flow::Throw(exception, target)
                        if target.is_none_or(|target| target >= base) =>
                    {
                        Flow::Throw(exception, Some(base - 1 - depth))
                    }
                    other => other,
                };
                return self.exit_block(flow, body.result);
            }
            Statement::Try(body, clauses) => {
                let (exception, target) = match self.body(body) {
                    Flow::Throw(exception, target) => (exception, target),
                    other => return self.exit_block(other, body.result),
                };
                let is_caught = |tag| match tag {
                    Tag::Any => true,
                    Tag::Bare => exception.is_none(),
                    Tag::Numeric => exception.is_some(),
                };
                let clause = clauses.iter().find(|clause| is_caught(clause.tag));
                let Some(clause) = clause.filter(|_| target.is_none_or(|target| target >= base))
                else {
                    return Flow::Throw(exception, target);
                };
                if clause.tag == Tag::Numeric {
                    self.record(exception.unwrap());
                }
                self.labels.push(Some(exception));
                let flow = self.statements(&clause.statements);
                self.labels.truncate(base);
                return self.exit_block(flow, body.result.and(Some(clause.result)));
            }
        }
        Flow::Next
    }

    fn call(&mut self, function: usize) -> Flow {
        let labels = std::mem::replace(&mut self.labels, vec![None]);
        let functions = self.functions;
        let flow = self.statements(&functions[function]);
        self.labels = labels;
        match flow {
            Flow::Branch(..) => Flow::Next,
            // A delegated exception leaves the function like any other.
            Flow::Throw(exception, _) => Flow::Throw(exception, None),
            other => other,
        }
    }

    fn body(&mut self, body: &Body) -> Flow {
        let base = self.labels.len();
        if let Some(number) = body.param {
            self.record(number);
        }
        self.labels.push(None);
        let flow = self.statements(&body.statements);
        self.labels.truncate(base);
        flow
    }

    /// Leaves a block, and records the block's result, if any.
    fn exit_block(&mut self, flow: Flow, result: Option<u32>) -> Flow {
        let value = match flow {
            Flow::Next => result,
            Flow::Branch(label, value) if label == self.labels.len() => result.and(Some(value)),
            other => return other,
        };
        value.into_iter().for_each(|value| self.record(value));
        Flow::Next
    }
}

/// The value that a branch carries if its label expects one.
pub(crate) const BRANCH_VALUE: u32 = 77;

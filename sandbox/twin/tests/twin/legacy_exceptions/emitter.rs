//! Writes a generated program as WebAssembly text, in the legacy exception encoding.

use std::fmt::Write;

use super::generator::{Body, Statement, Tag};
use super::reference::BRANCH_VALUE;

/// The text of a command that stores its checksum at address 0.
pub(crate) fn command(functions: &[Vec<Statement>]) -> String {
    let mut text = String::from(
        r#"(module
        (type $param_only (func (param i32)))
        (type $param_and_result (func (param i32) (result i32)))
        (memory (export "memory") 1)
        (tag $bare) (tag $number (param i32))
        (func $record (param i32)
            (i32.store (i32.const 0) (i32.add (local.get 0)
                (i32.mul (i32.load (i32.const 0)) (i32.const 31)))))
        "#,
    );
    for (index, statements) in functions.iter().enumerate() {
        let mut writer = Writer { text: String::new(), loops: 0, labels: vec![false] };
        writer.statements(statements);
        let Writer { text: body, loops, .. } = writer;
        let name = if index == 0 { r#"(export "_start")"# } else { "" };
        writeln!(text, "(func $f{index} {name} (local{}) {body})", " i32".repeat(loops)).unwrap();
    }
    text.push(')');
    text
}

struct Writer {
    text: String,
    /// The number of loops so far. Each uses a separate counter local.
    loops: usize,
    /// For each enclosing label, whether a branch to it carries a value.
    labels: Vec<bool>,
}

impl Writer {
    fn statements(&mut self, statements: &[Statement]) {
        statements.iter().for_each(|statement| self.statement(statement));
    }

    fn emit(&mut self, text: &str) {
        self.text.push_str(text);
        self.text.push('\n');
    }

    fn statement(&mut self, statement: &Statement) {
        match statement {
            Statement::Record(number) => self.emit(&format!("(call $record (i32.const {number}))")),
            Statement::Throw(None) => self.emit("throw $bare"),
            Statement::Throw(Some(value)) => self.emit(&format!("i32.const {value} throw $number")),
            Statement::Call(function) => self.emit(&format!("call $f{function}")),
            Statement::Branch(depth) => {
                if self.labels[self.labels.len() - 1 - depth] {
                    self.emit(&format!("i32.const {BRANCH_VALUE}"));
                }
                self.emit(&format!("br {depth}"));
            }
            Statement::Rethrow(depth) => self.emit(&format!("rethrow {depth}")),
            Statement::Repeat(times, statements) => self.repeat(*times, statements),
            Statement::Block(body) => {
                self.body("block", body);
                self.emit("end");
                self.record_result(body);
            }
            Statement::Delegate(body, depth) => {
                self.body("try", body);
                self.emit(&format!("delegate {depth}"));
                self.record_result(body);
            }
            Statement::Try(body, clauses) => {
                self.body("try", body);
                for clause in clauses {
                    self.emit(match clause.tag {
                        Tag::Any => "catch_all",
                        Tag::Bare => "catch $bare",
                        Tag::Numeric => "catch $number call $record",
                    });
                    self.block_content(&clause.statements, body.result.and(Some(clause.result)));
                }
                self.emit("end");
                self.record_result(body);
            }
        }
    }

    fn repeat(&mut self, times: u32, statements: &[Statement]) {
        let count = self.loops;
        self.loops += 1;
        self.emit(&format!(
            "i32.const 0 local.set {count} block loop
            (br_if 1 (i32.ge_u (local.get {count}) (i32.const {times})))
            (local.set {count} (i32.add (local.get {count}) (i32.const 1)))"
        ));
        self.labels.extend([false, false]);
        self.statements(statements);
        self.labels.truncate(self.labels.len() - 2);
        self.emit("br 0 end end");
    }

    fn body(&mut self, kind: &str, body: &Body) {
        if let Some(number) = body.param {
            self.emit(&format!("i32.const {number}"));
        }
        self.emit(&match (body.param, body.result) {
            (None, None) => kind.to_owned(),
            (None, Some(_)) => format!("{kind} (result i32)"),
            (Some(_), None) => format!("{kind} (type $param_only) call $record"),
            (Some(_), Some(_)) => format!("{kind} (type $param_and_result) call $record"),
        });
        self.block_content(&body.statements, body.result);
    }

    fn block_content(&mut self, statements: &[Statement], result: Option<u32>) {
        self.labels.push(result.is_some());
        self.statements(statements);
        self.labels.pop();
        result.into_iter().for_each(|value| self.emit(&format!("i32.const {value}")));
    }

    /// Records the block's result, if any.
    fn record_result(&mut self, body: &Body) {
        if body.result.is_some() {
            self.emit("call $record");
        }
    }
}

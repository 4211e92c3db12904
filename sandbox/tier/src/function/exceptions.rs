//! Translates exceptions, without an unwinder.
//!
//! A throw makes its exception *pending* in the context, and jumps to the enclosing handler or
//! returns. Each call that may throw is followed by a test. An exception is a few words: its tag
//! plus one, which is zero for none, and its payload.

use wasmparser::Catch;

use super::translator::Translator;
use crate::error::Result;
use crate::ir::{Builder, Label, Likelihood, Type, Value};
use crate::module::Module;

pub(crate) fn is_exception_pending(code: &mut Builder, module: &Module<'_>) -> Value {
    let tag = code.get_shared(Type::I64, module.exception_position());
    code.compare("ne", &tag, &Type::I64.zero())
}

fn tag_word(tag: u32) -> Value {
    Type::I64.constant(u64::from(tag) + 1)
}

impl Translator<'_> {
    pub(super) fn throw(&mut self, tag: u32) {
        let mut words = vec![tag_word(tag)];
        for value in self.pop_many(self.module.payload(tag).len()) {
            let bits = self.code.cast("bitcast", &value, Type::int(value.ty.bits()));
            words.push(self.code.resize(&bits, Type::I64));
        }
        self.raise(&words);
    }

    pub(super) fn throw_ref(&mut self) {
        let exception = self.pop();
        let is_null = self.test_null(&exception);
        self.code.trap_if(&is_null);
        let words = 0..self.module.exception_words;
        let words: Vec<Value> = words.map(|position| self.word(&exception, position)).collect();
        self.raise(&words);
    }

    pub(super) fn is_null(&mut self) {
        let exception = self.pop();
        let is_null = self.test_null(&exception);
        self.push(is_null);
    }

    fn test_null(&mut self, exception: &Value) -> Value {
        let tag = self.word(exception, 0);
        self.code.compare("eq", &tag, &Type::I64.zero())
    }

    fn word(&mut self, exception: &Value, position: usize) -> Value {
        self.code.compute(Type::I64, format_args!("extractvalue {exception}, {position}"))
    }

    fn raise(&mut self, words: &[Value]) {
        for (position, word) in (self.module.exception_position()..).zip(words) {
            self.code.set_shared(position, word);
        }
        self.code.jump(self.handler());
        self.unreachable_depth = 1;
    }

    /// Writes the block that matches the pending exception against `catches`, and jumps over it.
    pub(super) fn write_handler(&mut self, catches: &[Catch]) -> Result<Label> {
        if self.module.exception_words == 0 {
            return Ok(self.handler());
        }
        let (handler, body) = (self.code.label(), self.code.label());
        self.code.jump(body);
        self.code.start(handler);
        let positions = self.module.exception_position()..self.module.shared.len();
        let words: Vec<Value> = positions.map(|it| self.code.get_shared(Type::I64, it)).collect();
        for catch in catches {
            self.write_catch(*catch, &words)?;
        }
        self.code.jump(self.handler());
        self.code.start(body);
        Ok(handler)
    }

    fn write_catch(&mut self, catch: Catch, words: &[Value]) -> Result<()> {
        let (tag, depth) = match catch {
            Catch::One { tag, label } | Catch::OneRef { tag, label } => (Some(tag), label),
            Catch::All { label } | Catch::AllRef { label } => (None, label),
        };
        let (next, height) = (self.code.label(), self.stack.len());
        if let Some(tag) = tag {
            let differs = self.code.compare("ne", &words[0], &tag_word(tag));
            self.code.jump_if(&differs, next, Likelihood::Unknown);
            for (ty, word) in Type::all_of(self.module.payload(tag))?.into_iter().zip(&words[1..]) {
                let bits = self.code.resize(word, Type::int(ty.bits()));
                self.stack.push(self.code.cast("bitcast", &bits, ty));
            }
        }
        if matches!(catch, Catch::OneRef { .. } | Catch::AllRef { .. }) {
            let mut exception = Type::Exception.zero();
            for (position, word) in words.iter().enumerate() {
                let insert = format_args!("insertvalue {exception}, {word}, {position}");
                exception = self.code.compute(Type::Exception, insert);
            }
            self.stack.push(exception);
        }
        self.code.set_shared(self.module.exception_position(), &Type::I64.zero());
        let target = self.pass_operands(depth as usize);
        self.code.jump(target);
        self.stack.truncate(height);
        self.code.start(next);
        Ok(())
    }
}

//! Translates direct and indirect calls.

use super::exceptions::is_exception_pending;
use super::signature::{Signature, symbol};
use super::translator::{Table, Translator};
use crate::error::Result;
use crate::ir::{Likelihood, Type, Value, Variable};
use crate::module::Exit;

impl Translator<'_> {
    pub(super) fn call(&mut self, callee: Exit) -> Result<()> {
        let signature = Signature::of(&self.module.exit_type(callee)?)?;
        self.exits.insert(callee);
        let arguments = self.pop_many(signature.params.len());
        let results = match callee {
            Exit::CallIndirect { type_index, table_index: 0 } if self.table.length > 0 => {
                self.call_indirect(&signature, type_index, &arguments)
            }
            _ => signature.write_call(&mut self.code, &symbol(callee), &arguments),
        };
        self.stack.extend(results);
        if self.module.throwers.throws(&callee.operator()) {
            let (is_pending, handler) =
                (is_exception_pending(&mut self.code, self.module), self.handler());
            self.code.jump_if(&is_pending, handler, Likelihood::Unlikely);
        }
        Ok(())
    }

    /// Calls the table's entry if it has a translated function of this type. Otherwise wasmtime
    /// makes the call, or traps.
    fn call_indirect(&mut self, signature: &Signature, ty: u32, arguments: &[Value]) -> Vec<Value> {
        let (code, own_count) = (&mut self.code, arguments.len() - 1);
        let (missed, end, index) = (code.label(), code.label(), &arguments[own_count]);
        let results: Vec<Variable> =
            signature.results.iter().map(|it| code.variable(*it)).collect();

        let is_outside = code.compare("uge", index, &Type::I32.constant(self.table.length));
        code.jump_if(&is_outside, missed, Likelihood::Unlikely);
        let position = code.resize(index, Type::I64);
        let [actual, function] = [(0, Type::I32), (1, Type::Pointer)].map(|(field, ty)| {
            let (entry, table) = (Table::ENTRY, Table::SYMBOL);
            let address =
                format_args!("getelementptr {entry}, ptr {table}, {position}, i32 {field}");
            let address = code.compute(Type::Pointer, address);
            code.compute(ty, format_args!("load {ty}, {address}"))
        });
        let differs = code.compare("ne", &actual, &Type::I32.constant(ty));
        code.jump_if(&differs, missed, Likelihood::Unlikely);

        let stub = symbol(Exit::CallIndirect { type_index: ty, table_index: 0 });
        for (callee, arguments, next) in
            [(&function.name, &arguments[..own_count], missed), (&stub, arguments, end)]
        {
            for (result, value) in results.iter().zip(signature.write_call(code, callee, arguments))
            {
                code.set(*result, &value);
            }
            code.jump(end);
            code.start(next);
        }
        results.into_iter().map(|result| code.get(result)).collect()
    }
}

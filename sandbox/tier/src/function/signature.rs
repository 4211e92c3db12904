//! The LLVM signature and the symbol of a function.

use wasmparser::FuncType;

use crate::error::Result;
use crate::ir::{Builder, Type, Value, list};
use crate::module::Exit;

/// The symbol of a translated function, or of the stub for an exit.
pub(crate) fn symbol(callee: Exit) -> String {
    match callee {
        Exit::Call(function) => format!("@f{function}"),
        Exit::CallIndirect { type_index, table_index } => {
            format!("@call_indirect.{table_index}.{type_index}")
        }
        Exit::MemoryGrow => "@memory.grow".to_owned(),
    }
}

/// A function returns a structure of all its results, which LLVM passes in registers.
#[derive(Debug)]
pub(crate) struct Signature {
    pub(crate) params: Vec<Type>,
    pub(crate) results: Vec<Type>,
}

impl Signature {
    pub(crate) fn of(ty: &FuncType) -> Result<Self> {
        Ok(Self { params: Type::all_of(ty.params())?, results: Type::all_of(ty.results())? })
    }

    /// The parameters, as the function's body sees them.
    pub(crate) fn arguments(&self) -> impl Iterator<Item = Value> {
        self.params.iter().enumerate().map(|(position, ty)| ty.named(format!("%p{position}")))
    }

    fn return_type(&self) -> String {
        match &self.results[..] {
            [] => "void".to_owned(),
            [one] => one.to_string(),
            many => format!("{{{}}}", list(many)),
        }
    }

    /// The start of the function's definition.
    pub(crate) fn head(&self, function: Exit) -> String {
        format!("internal {} {}({})", self.return_type(), symbol(function), list(self.arguments()))
    }

    pub(crate) fn write_return(&self, code: &mut Builder, results: &[Value]) {
        let ty = self.return_type();
        match results {
            [] => code.write(format_args!("ret void")),
            [one] => code.write(format_args!("ret {one}")),
            many => {
                let mut all = "zeroinitializer".to_owned();
                for (position, result) in many.iter().enumerate() {
                    let insert = format_args!("insertvalue {ty} {all}, {result}, {position}");
                    all = code.compute(result.ty, insert).name;
                }
                code.write(format_args!("ret {ty} {all}"));
            }
        }
    }

    /// Calls `callee`, and returns its results.
    pub(crate) fn write_call(
        &self,
        code: &mut Builder,
        callee: &str,
        arguments: &[Value],
    ) -> Vec<Value> {
        let (ty, arguments) = (self.return_type(), list(arguments));
        let call = format_args!("call {ty} {callee}({arguments})");
        let Some(first) = self.results.first() else {
            code.write(call);
            return Vec::new();
        };
        let all = code.compute(*first, call);
        if self.results.len() == 1 {
            return vec![all];
        }
        let extract = |(position, result): (usize, &Type)| {
            code.compute(*result, format_args!("extractvalue {ty} {}, {position}", all.name))
        };
        self.results.iter().enumerate().map(extract).collect()
    }
}

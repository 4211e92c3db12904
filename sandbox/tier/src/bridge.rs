//! Adds the exported functions through which optimised code calls into wasmtime.
//!
//! Both engines use the same linear memory, but each has its own copy of the globals. So such a
//! function takes the globals before its other parameters, and returns them before its results.
//! wasmtime reads and writes all of these in place, in the context's array of values.

use std::collections::{BTreeMap, BTreeSet};

use manyhands_wasm::info::to_u32;
use manyhands_wasm::internal::HOST_PREFIX;
use manyhands_wasm::refusal::Refusal;
use manyhands_wasm::splice::{self, RawEntries};
use wasm_encoder::reencode::{Reencode as _, RoundtripReencoder};
use wasm_encoder::{
    BlockType, Catch, CodeSection, ConstExpr, Encode as _, ExportKind, Function, FunctionSection,
    InstructionSink, SectionId, ValType,
};

use crate::error::Result;
use crate::module::{Exit, Module};

/// The export that returns the globals.
pub const LOAD_GLOBALS: &str = "manyhands:host:load";
/// The export that sets the globals.
pub const STORE_GLOBALS: &str = "manyhands:host:store";

/// The export for the exit with this number.
#[must_use]
pub fn exit_export(number: u32) -> String {
    format!("{HOST_PREFIX}{number}")
}

struct Bridge<'a> {
    module: &'a Module<'a>,
    shared: Vec<ValType>,
    /// The index of each added type, by its parameters and results.
    types: BTreeMap<[Vec<ValType>; 2], u32>,
    /// The type and body of each added function.
    functions: Vec<(u32, Function)>,
}

/// Returns `wasm` with a function for each of the `exits`, numbered in their order.
pub(crate) fn add(wasm: &[u8], module: &Module<'_>, exits: &BTreeSet<Exit>) -> Result<Vec<u8>> {
    let (info, shared) = (&module.info, convert(module.shared.iter().map(|it| &it.1))?);
    let mut bridge = Bridge { module, shared, types: BTreeMap::new(), functions: Vec::new() };
    let mut exports = splice::exports(info, |_| true);
    exports.export(LOAD_GLOBALS, ExportKind::Func, bridge.add_load());
    exports.export(STORE_GLOBALS, ExportKind::Func, bridge.add_store());
    let recorder = (module.exception_words > 0).then(|| bridge.add_recorder()).transpose()?;
    for (number, exit) in (0..).zip(exits) {
        let recorder = recorder.filter(|_| module.throwers.throws(&exit.operator()));
        exports.export(&exit_export(number), ExportKind::Func, bridge.add_exit(*exit, recorder)?);
    }

    let mut globals = RawEntries::copy(wasm, SectionId::Global, info.global_section.as_ref());
    for _ in 0..module.exception_words {
        globals.push_mutable_global(ValType::I64, &ConstExpr::i64_const(0));
    }
    let (mut functions, mut code) = (FunctionSection::new(), CodeSection::new());
    for (index, body) in info.defined_functions() {
        functions.function(info.functions[index as usize]);
        code.raw(body.as_bytes());
    }
    for (ty, body) in &bridge.functions {
        functions.function(*ty);
        code.function(body);
    }
    let types = RawEntries::copy(wasm, SectionId::Type, info.type_section.as_ref());
    let types = types.with_entries(bridge.types.len(), &bridge.encode_types());
    Ok(splice::replace(wasm, &[&types, &functions, &globals, &exports, &code])?)
}

fn convert<'a>(types: impl IntoIterator<Item = &'a wasmparser::ValType>) -> Result<Vec<ValType>> {
    let types = types.into_iter().map(|ty| ValType::try_from(*ty).map_err(Refusal::from));
    Ok(types.collect::<std::result::Result<_, _>>()?)
}

impl Bridge<'_> {
    fn add_type(&mut self, params: &[ValType], results: &[ValType]) -> u32 {
        let next = to_u32(self.module.info.types.len() + self.types.len());
        *self.types.entry([params.to_vec(), results.to_vec()]).or_insert(next)
    }

    fn encode_types(&self) -> Vec<u8> {
        const FUNCTION_TYPE: u8 = 0x60;
        let by_index: BTreeMap<_, _> = self.types.iter().map(|(ty, index)| (index, ty)).collect();
        let mut bytes = Vec::new();
        for lists in by_index.into_values() {
            bytes.push(FUNCTION_TYPE);
            lists.iter().for_each(|list| list.as_slice().encode(&mut bytes));
        }
        bytes
    }

    /// Ends `body`, and returns the function's index.
    fn add_function(&mut self, params: &[ValType], results: &[ValType], mut body: Function) -> u32 {
        body.instructions().end();
        let ty = self.add_type(params, results);
        self.functions.push((ty, body));
        to_u32(self.module.info.functions.len() + self.functions.len() - 1)
    }

    fn get_globals(&self, code: &mut InstructionSink<'_>) {
        for (global, _) in &self.module.shared {
            code.global_get(*global);
        }
    }

    fn set_globals(&self, code: &mut InstructionSink<'_>) {
        for (parameter, (global, _)) in (0..).zip(&self.module.shared) {
            code.local_get(parameter).global_set(*global);
        }
    }

    fn add_load(&mut self) -> u32 {
        let mut body = Function::new([]);
        self.get_globals(&mut body.instructions());
        self.add_function(&[], &self.shared.clone(), body)
    }

    fn add_store(&mut self) -> u32 {
        let mut body = Function::new([]);
        self.set_globals(&mut body.instructions());
        self.add_function(&self.shared.clone(), &[], body)
    }

    /// Adds the function that makes its `exnref` the pending exception.
    fn add_recorder(&mut self) -> Result<u32> {
        let first_word = self.module.shared[self.module.exception_position()].0;
        let mut body = Function::new([]);
        let mut code = body.instructions();
        let tags = 0..to_u32(self.module.info.tags.len());
        let payloads = tags.clone().map(|tag| convert(self.module.payload(tag)));
        let payloads = payloads.collect::<Result<Vec<_>>>()?;
        for payload in payloads.iter().rev() {
            code.block(BlockType::FunctionType(self.add_type(&[], payload)));
        }
        code.try_table(BlockType::Empty, tags.map(|tag| Catch::One { tag, label: tag }));
        code.local_get(0).throw_ref().end().unreachable();
        for (tag_word, payload) in (1..).zip(&payloads) {
            code.end();
            for (position, ty) in payload.iter().enumerate().rev() {
                match ty {
                    ValType::I32 => code.i64_extend_i32_u(),
                    ValType::F32 => code.i32_reinterpret_f32().i64_extend_i32_u(),
                    ValType::F64 => code.i64_reinterpret_f64(),
                    _ => &mut code,
                };
                code.global_set(first_word + 1 + to_u32(position));
            }
            code.i64_const(tag_word).global_set(first_word).return_();
        }
        Ok(self.add_function(&[ValType::EXNREF], &[], body))
    }

    /// Exceptions are passed to `recorder`, if there is one.
    fn add_exit(&mut self, exit: Exit, recorder: Option<u32>) -> Result<u32> {
        let ty = self.module.exit_type(exit)?;
        let (own_params, own_results) = (convert(ty.params())?, convert(ty.results())?);
        let [params, results] =
            [&own_params, &own_results].map(|it| [&self.shared[..], it].concat());
        let result_locals = to_u32(params.len())..to_u32(params.len() + own_results.len());

        let mut body = Function::new_with_locals_types(own_results);
        let mut code = body.instructions();
        self.set_globals(&mut code);
        if recorder.is_some() {
            code.block(BlockType::Empty).block(BlockType::Result(ValType::EXNREF));
            code.try_table(BlockType::Empty, [Catch::AllRef { label: 0 }]);
        }
        for argument in self.shared.len()..params.len() {
            code.local_get(to_u32(argument));
        }
        body.instruction(&RoundtripReencoder.instruction(exit.operator()).map_err(Refusal::from)?);
        let mut code = body.instructions();
        result_locals.clone().rev().for_each(|local| _ = code.local_set(local));
        if let Some(recorder) = recorder {
            code.end().br(1).end().call(recorder).end();
        }
        self.get_globals(&mut code);
        result_locals.for_each(|local| _ = code.local_get(local));
        Ok(self.add_function(&params, &results, body))
    }
}

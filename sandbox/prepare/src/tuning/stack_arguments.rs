//! Passes an `i32` argument as an `i64` if it is on the stack.
//!
//! On x86-64, Cranelift stores 32 bits of such an argument, but loads 64. The processor cannot
//! forward that store, so each call stalls. Only functions that are always called directly change.

use std::collections::{BTreeMap, BTreeSet};

use manyhands_wasm::info::{ModuleInfo, const_function, to_u32};
use manyhands_wasm::refusal::Refusal;
use manyhands_wasm::splice;
use wasm_encoder::ValType::{I32, I64};
use wasm_encoder::{CodeSection, FuncType, FunctionSection, TypeSection};
use wasmparser::{ExternalKind, Operator};

use super::editor::{Editor, edit};

/// The integer arguments in registers. Two more registers hold the instances of caller and callee.
const REGISTER_ARGUMENTS: usize = 4;

/// Bounds the code that is added to a call.
const PARAMETERS_MAX: usize = 32;

/// The engine's limit.
const TYPES_MAX: usize = 1_000_000;

/// A function type with `i32` parameters on the stack.
struct Signature {
    original: FuncType,
    /// The positions of those parameters. There is at least one.
    widened: Vec<usize>,
    /// The index of the type that replaces it.
    replacement: u32,
}

/// Returns `None` if nothing changes, or if the result would exceed the engine's limits.
pub(super) fn widen(wasm: &[u8]) -> Result<Option<Vec<u8>>, Refusal> {
    let info = ModuleInfo::read(wasm)?;
    let (types, signatures) = add_types(&info)?;
    let referenced = referenced_functions(&info)?;
    let direct = info.defined_functions().map(|it| it.0).filter(|it| !referenced.contains(it));
    let changed: BTreeMap<u32, &Signature> = direct
        .filter_map(|it| Some((it, signatures.get(info.functions.get(it as usize)?)?)))
        .collect();
    if changed.is_empty() || types.len() as usize > TYPES_MAX {
        return Ok(None);
    }
    let (mut functions, mut code) = (FunctionSection::new(), CodeSection::new());
    for function @ (index, _) in info.defined_functions() {
        let own = changed.get(&index).copied();
        functions.function(own.map_or(info.functions[index as usize], |it| it.replacement));
        match edit(wasm, &info, function, |old, editor| rewrite(old, own, &changed, editor))? {
            Some(body) => code.raw(&body),
            None => return Ok(None),
        };
    }
    splice::replace(wasm, &[&types, &functions, &code]).map(Some)
}

/// Returns the old types followed by their replacements, and the signatures by their old index.
fn add_types(info: &ModuleInfo<'_>) -> Result<(TypeSection, BTreeMap<u32, Signature>), Refusal> {
    let originals = info.types.iter().map(|ty| FuncType::try_from(ty.clone()));
    let originals = originals.collect::<Result<Vec<_>, _>>()?;
    let (mut types, mut signatures) = (TypeSection::new(), BTreeMap::new());
    originals.iter().for_each(|ty| types.ty().func_type(ty));
    for (index, original) in (0..).zip(originals) {
        let mut params = original.params().to_vec();
        let integers = (0..params.len()).filter(|it| matches!(params[*it], I32 | I64));
        let widened: Vec<usize> =
            integers.skip(REGISTER_ARGUMENTS).filter(|it| params[*it] == I32).collect();
        if !widened.is_empty() && params.len() <= PARAMETERS_MAX {
            widened.iter().for_each(|it| params[*it] = I64);
            let replacement = types.len();
            types.ty().function(params, original.results().iter().copied());
            signatures.insert(index, Signature { original, widened, replacement });
        }
    }
    Ok((types, signatures))
}

/// The functions that the host or a table may refer to. `ref.func` can name no others.
fn referenced_functions(info: &ModuleInfo<'_>) -> Result<BTreeSet<u32>, Refusal> {
    let exports = info.exports.iter().filter(|export| export.kind == ExternalKind::Func);
    let mut functions: BTreeSet<u32> = exports.map(|export| export.index).collect();
    functions.extend(info.element_functions()?);
    for global in info.defined_globals() {
        functions.extend(const_function(&global?.init_expr)?);
    }
    Ok(functions)
}

/// Moves the function's `own` widened parameters to new locals, and widens its calls' arguments.
fn rewrite(
    code: &[Operator<'_>],
    own: Option<&Signature>,
    changed: &BTreeMap<u32, &Signature>,
    editor: &mut Editor<'_>,
) {
    let (mut moved, mut scratch) = (BTreeMap::new(), BTreeMap::new());
    for parameter in own.iter().flat_map(|it| &it.widened).map(|it| to_u32(*it)) {
        let local = editor.add_local(I32);
        editor.code().local_get(parameter).i32_wrap_i64().local_set(local);
        moved.insert(parameter, local);
    }
    let new_index = |local| moved.get(&local).copied().unwrap_or(local);
    for (index, operator) in code.iter().enumerate() {
        if let Operator::Call { function_index } = operator
            && let Some(Signature { original, widened, .. }) = changed.get(function_index)
        {
            let arguments = original.params().iter().copied().enumerate().skip(widened[0]);
            for key @ (_, ty) in arguments.clone().rev() {
                let local = *scratch.entry(key).or_insert_with(|| editor.add_local(ty));
                editor.code().local_set(local);
            }
            for key @ (position, _) in arguments {
                editor.code().local_get(scratch[&key]);
                if widened.contains(&position) {
                    editor.code().i64_extend_i32_u();
                }
            }
        }
        match *operator {
            Operator::LocalGet { local_index } => {
                _ = editor.code().local_get(new_index(local_index))
            }
            Operator::LocalSet { local_index } => {
                _ = editor.code().local_set(new_index(local_index))
            }
            Operator::LocalTee { local_index } => {
                _ = editor.code().local_tee(new_index(local_index))
            }
            _ => editor.copy(index..index + 1),
        }
    }
}

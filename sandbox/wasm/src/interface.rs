//! Checks a module's interface with the sandbox: imports, memory, entry points and reserved names.

use std::fmt;

use wasmparser::{ExternalKind, FuncType, TypeRef, ValType};

use crate::abi::{self, Value};
use crate::info::{Import, ModuleInfo};
use crate::refusal::{Location, Refusal};

/// How the sandbox calls a guest.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// Exports `_start`, which runs once to completion.
    Command,
    /// Exports `manyhands_step`, which is called until it reports completion.
    Step,
}

// These names appear in error messages that are hashed into votes, and must not change.
impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Command => "command",
            Self::Step => "step",
        })
    }
}

/// Checks the module's imports and exports, and returns its kind.
pub fn check(info: &ModuleInfo<'_>) -> Result<Kind, Refusal> {
    for import in &info.imports {
        check_import(info, import)?;
    }
    if info.memories.len() != 1 || info.export("memory", ExternalKind::Memory) != Some(0) {
        return Err(Refusal::NoMemory);
    }
    check_reserved_names(info)?;
    detect_kind(info)
}

fn check_import(info: &ModuleInfo<'_>, import: &Import<'_>) -> Result<(), Refusal> {
    let unknown = |import_kind: &str| Refusal::Import {
        module: import.module.to_owned(),
        name: import.name.to_owned(),
        found: import_kind.to_owned(),
        place: Location::at(import.offset),
    };
    let type_index = match import.ty {
        TypeRef::Func(index) | TypeRef::FuncExact(index) => index,
        TypeRef::Table(_) => return Err(unknown("table")),
        TypeRef::Memory(_) => return Err(unknown("memory")),
        TypeRef::Global(_) => return Err(unknown("global")),
        TypeRef::Tag(_) => return Err(unknown("tag")),
    };
    let signature = abi::find(import.module, import.name).ok_or_else(|| unknown("function"))?;
    let ty = info.types.get(type_index as usize).ok_or_else(|| unknown("function"))?;
    if types_match(ty.params(), signature.params) && types_match(ty.results(), signature.results) {
        return Ok(());
    }
    Err(Refusal::ImportType {
        module: import.module.to_owned(),
        name: import.name.to_owned(),
        found: format_type(ty),
        expected: signature,
        place: Location::at(import.offset),
    })
}

fn types_match(actual: &[ValType], expected: &[Value]) -> bool {
    actual.len() == expected.len()
        && actual.iter().zip(expected).all(|(actual, expected)| match expected {
            Value::I32 => *actual == ValType::I32,
            Value::I64 => *actual == ValType::I64,
        })
}

fn format_type(ty: &FuncType) -> String {
    let list =
        |values: &[ValType]| values.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
    format!("({}) -> ({})", list(ty.params()), list(ty.results()))
}

/// Allows a reserved export name only where preparation would add the same export.
fn check_reserved_names(info: &ModuleInfo<'_>) -> Result<(), Refusal> {
    for export in info.exports.iter().filter(|e| e.name.starts_with(abi::RESERVED_PREFIX)) {
        let is_expected = export.kind == ExternalKind::Global
            && export.name == abi::global_export(export.index)
            && info.globals.get(export.index as usize).is_some_and(|(ty, _)| ty.mutable)
            && info.export(abi::ENTRY_STEP, ExternalKind::Func).is_some();
        if !is_expected {
            let place = Location::at(export.offset);
            return Err(Refusal::ReservedName { name: export.name.to_owned(), place });
        }
    }
    Ok(())
}

fn detect_kind(info: &ModuleInfo<'_>) -> Result<Kind, Refusal> {
    let command = check_entry(info, abi::ENTRY_COMMAND, &[], "() -> ()")?;
    let step = check_entry(info, abi::ENTRY_STEP, &[Value::I32], "() -> (i32)")?;
    match (command, step) {
        (Some(_), None) => Ok(Kind::Command),
        (None, Some(_)) => {
            check_entry(info, abi::ENTRY_INITIALIZE, &[], "() -> ()")?;
            check_entry(info, abi::ENTRY_WARM, &[], "() -> ()")?;
            Ok(Kind::Step)
        }
        (None, None) => Err(Refusal::NoEntry),
        (Some(_), Some(place)) => Err(Refusal::TwoEntries { place }),
    }
}

/// Returns the location of the export `name`, if it exists. It must be a function without
/// parameters that returns `results`.
fn check_entry(
    info: &ModuleInfo<'_>,
    name: &'static str,
    results: &[Value],
    expected: &'static str,
) -> Result<Option<Location>, Refusal> {
    let Some(export) = info.exports.iter().find(|e| e.name == name) else { return Ok(None) };
    let place = Location::at(export.offset);
    let type_error = |found| Refusal::EntryType { name, found, expected, place: place.clone() };
    if export.kind != ExternalKind::Func {
        return Err(type_error("not a function".to_owned()));
    }
    let Some(ty) = info.function_type(export.index) else {
        return Err(type_error("unknown".to_owned()));
    };
    if ty.params().is_empty() && types_match(ty.results(), results) {
        return Ok(Some(place));
    }
    Err(type_error(format_type(ty)))
}

//! Gives symbols the names that gfortran and our runtime use.

use std::collections::BTreeMap;

use super::module::Module;
use crate::llvm::rename;

/// The main program's name with flang, and with gfortran.
const MAIN: (&str, &str) = ("_QQmain", "MAIN__");

/// The functions that `toolchain/libc/wasm64/fortran` replaces. Ours start with `manyhands_`.
const REPLACED: &[(&str, &str)] = &[
    ("__divsc3", "divide_4"),
    ("__divdc3", "divide_8"),
    ("__divxc3", "divide_10"),
    ("_FortranAcpowi", "power_4_i32"),
    ("_FortranAcpowk", "power_4_i64"),
    ("_FortranAzpowi", "power_8_i32"),
    ("_FortranAzpowk", "power_8_i64"),
    ("_FortranAcqpowi", "power_10_i32"),
    ("_FortranAcqpowk", "power_10_i64"),
    ("_FortranAModReal4", "mod_4"),
    ("_FortranAModReal8", "mod_8"),
    ("_FortranAModReal10", "mod_10"),
    ("_FortranAModuloReal4", "modulo_4"),
    ("_FortranAModuloReal8", "modulo_8"),
    ("_FortranAModuloReal10", "modulo_10"),
    ("llvm.round.f32", "round_4"),
    ("llvm.round.f64", "round_8"),
    ("llvm.lround.i32.f32", "round_4_i32"),
    ("llvm.lround.i64.f32", "round_4_i64"),
    ("llvm.lround.i32.f64", "round_8_i32"),
    ("llvm.lround.i64.f64", "round_8_i64"),
    ("_FortranALroundF128", "round_10_i32"),
    ("_FortranALlroundF128", "round_10_i64"),
    ("_FortranAAllocatableAllocate", "allocate"),
    ("_FortranAAllocatableAllocateSource", "allocate_from"),
    ("_FortranAAllocatableDeallocate", "deallocate"),
    ("_FortranAAllocatableSetBounds", "set_bounds"),
    ("_FortranAAssign", "assign"),
    ("_FortranAAssignPolymorphic", "assign_polymorphic"),
    ("_FortranAAssignTemporary", "assign_temporary"),
    ("_FortranADestroy", "destroy"),
    ("_FortranAInitArrayConstructorVector", "start_constructor"),
    ("_FortranAMoveAlloc", "move_allocation"),
    ("_FortranAPushArrayConstructorSimpleScalar", "append_scalar"),
    ("_FortranAPushArrayConstructorValue", "append"),
    ("_FortranACshift", "cshift"),
    ("_FortranAEoshift", "eoshift"),
    ("_FortranAPack", "pack"),
    ("_FortranAReshape", "reshape"),
    ("_FortranASpread", "spread"),
    ("_FortranATransfer", "transfer"),
    ("_FortranAUnpack", "unpack"),
    ("_FortranAAllDim", "all_along"),
    ("_FortranAAnyDim", "any_along"),
    ("_FortranACountDim", "count_along"),
    ("_FortranAMaxlocDim", "maxloc_along"),
    ("_FortranAMaxvalDim", "maxval_along"),
    ("_FortranAMinlocDim", "minloc_along"),
    ("_FortranAMinvalDim", "minval_along"),
    ("_FortranAProductDim", "product_along"),
    ("_FortranASumDim", "sum_along"),
    ("_FortranAIAll4", "iall_4"),
    ("_FortranAIAll8", "iall_8"),
    ("_FortranAIAllDim", "iall_along"),
    ("_FortranAIAny4", "iany_4"),
    ("_FortranAIAny8", "iany_8"),
    ("_FortranAIAnyDim", "iany_along"),
    ("_FortranAIParity4", "iparity_4"),
    ("_FortranAIParity8", "iparity_8"),
    ("_FortranAIParityDim", "iparity_along"),
    ("_FortranANorm2_4", "norm2_4"),
    ("_FortranANorm2_8", "norm2_8"),
    ("_FortranANorm2Dim", "norm2_along"),
    ("_FortranAParity", "parity"),
    ("_FortranACopyInAssign", "copy_in"),
    ("_FortranACopyOutAssign", "copy_out"),
    ("_FortranAIsContiguous", "is_contiguous"),
    ("_FortranAGetCwd", "get_cwd"),
    ("llvm.set.rounding", "set_rounding"),
    ("fetestexcept", "save_exceptions"),
];

pub(super) fn as_gfortran(ir: &str, has_second_underscore: bool) -> String {
    rename(ir, '@', |name| {
        if let Some((_, ours)) = REPLACED.iter().find(|it| it.0 == name) {
            return Some(format!("manyhands_{ours}"));
        }
        let stem = name.strip_suffix('_').filter(|it| is_identifier(it) && !it.starts_with("omp_"));
        if has_second_underscore && stem.is_some_and(|it| it.contains('_')) {
            return Some(format!("{name}_"));
        }
        if name == MAIN.0 { Some(MAIN.1.to_owned()) } else { module_entity(name) }
    })
}

/// Whether `name` is a Fortran name. Flang's mangling separates those with capitals.
fn is_identifier(name: &str) -> bool {
    name.starts_with(|it: char| it.is_ascii_lowercase())
        && !name.contains(|it: char| it.is_ascii_uppercase() || it == '.')
}

/// gfortran's name for a procedure or a variable of a module. C code may refer to it.
fn module_entity(name: &str) -> Option<String> {
    let (module, entity) = name.strip_prefix("_QM")?.split_once(['P', 'E'])?;
    (is_identifier(module) && is_identifier(entity)).then(|| format!("__{module}_MOD_{entity}"))
}

/// Shortens the paths in runtime errors to file names, because volunteers get the program.
pub(super) fn hide_folders(module: &mut Module) {
    let file = |line: &String| {
        let (name, folder) = (field(line, "!DIFile(filename: ")?, field(line, "directory: ")?);
        Some((format!("{folder}/{name}\\00"), name.to_owned()))
    };
    let names: BTreeMap<String, String> = module.globals.iter().filter_map(file).collect();
    for line in &mut module.globals {
        if let Some(name) = field(line, " x i8] c").and_then(|path| names.get(path))
            && let Some((symbol, _)) = line.split_once(" = ").filter(|it| it.0.starts_with("@_QQ"))
        {
            // An escape has three characters.
            let bytes = name.len() + 1 - 2 * name.matches('\\').count();
            *line = format!("{symbol} = private constant [{bytes} x i8] c\"{name}\\00\"");
        }
    }
}

/// Gives stack traces the procedures' own names. A bare line table has only those of inlined ones.
pub(super) fn name_procedures(module: &mut Module) {
    for line in module.globals.iter_mut().filter(|it| it.starts_with('!')) {
        if let Some(name) = field(line, "linkageName: ") {
            *line = line.replace(&format!("linkageName: \"{name}\", "), "").replace(MAIN.0, MAIN.1);
        } else if line.contains("!DICompileUnit(") {
            *line = line.replace("LineTablesOnly", "FullDebug");
        }
    }
}

/// The quoted text after `prefix`.
fn field<'a>(line: &'a str, prefix: &str) -> Option<&'a str> {
    Some(line.split_once(prefix)?.1.strip_prefix('"')?.split_once('"')?.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_entities_of_a_module_itself_are_renamed() {
        let renamed = as_gfortran("@_QMaPb @_QMaEb @_QMaFbEc @_QMaECb c\"@_QMaPb\"", false);
        assert_eq!(renamed, "@__a_MOD_b @__a_MOD_b @_QMaFbEc @_QMaECb c\"@_QMaPb\"");
    }

    #[test]
    fn second_underscore_is_for_names_that_contain_one() {
        let renamed = as_gfortran("@a_ @a_b_ @a_b @__BLNK__ @omp_get_wtime_", true);
        assert_eq!(renamed, "@a_ @a_b__ @a_b @__BLNK__ @omp_get_wtime_");
    }
}

//! Finds `long double` arithmetic in a program's own code. WebAssembly emulates it in software, at
//! a different precision than x86.

use std::collections::{BTreeMap, VecDeque};

use manyhands_wasm::info::ModuleInfo;
use manyhands_wasm::{abi, names};
use wasmparser::ExternalKind;

use crate::wasm::call_graph::{self, FlowOp};

/// The compiler's binary128 arithmetic. Conversions and comparisons are cheap and exact.
const ARITHMETIC: [&str; 6] =
    ["__addtf3", "__subtf3", "__multf3", "__divtf3", "__multc3", "__divtc3"];

/// Math functions whose `long double` version has the suffix `l`. Complex ones have the prefix `c`.
const MATH: &str = "acos acosh asin asinh atan atan2 atanh cabs carg cbrt ceil cos cosh erf erfc \
    exp exp10 exp2 expm1 floor fma fmod frexp hypot ldexp lgamma llrint llround log log10 log1p \
    log2 lrint lround modf nearbyint pow remainder rint round scalbn sin sincos sinh sqrt tan tanh \
    tgamma trunc";

/// Name fragments of the library functions that print and parse all floats as `long double`.
const CONVERSIONS: [&str; 14] = [
    "printf",
    "scanf",
    "fmt_fp",
    "__floatscan",
    "strtod",
    "strtof",
    "strtold",
    "wcsto",
    "nexttoward",
    "get_float_string",
    "get_precision",
    "::__num_get",
    "::num_get<",
    "::num_put<",
];

/// A call that computes with `long double`.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct LongDoubleCall {
    /// The function that is called, such as `__multf3` or `expl`.
    pub called: String,
    /// The program's function that calls it.
    pub caller: String,
}

/// Finds a `long double` call that is reachable from the exports or the function table, without
/// entering the C library's number conversions. Returns `None` if the module has no function names.
#[must_use]
pub fn long_double_call(wasm: &[u8]) -> Option<LongDoubleCall> {
    let names: BTreeMap<u32, &str> = names::functions(wasm).collect();
    let name = |index: u32| names.get(&index).copied().unwrap_or_default();
    if !names.values().any(|name| is_long_double(name)) {
        return None;
    }
    let info = ModuleInfo::read_partial(wasm);
    let mut bodies: BTreeMap<_, _> = info.defined_functions().collect();
    let exported = info.exports.iter().filter(|export| export.kind == ExternalKind::Func);
    let mut queue: VecDeque<u32> = exported.map(|export| export.index).collect();
    for element in info.elements().map_while(Result::ok) {
        queue.extend(call_graph::segment_functions(element).map_while(Result::ok));
    }
    while let Some(caller) = queue.pop_front() {
        let Some(body) = bodies.remove(&caller) else { continue };
        if is_library(name(caller)) {
            continue;
        }
        for op in call_graph::read_flow_partial(body) {
            let (FlowOp::Call(callee) | FlowOp::TailCall(callee)) = op else { continue };
            if is_long_double(name(callee)) {
                let caller = names::describe(wasm, caller);
                return Some(LongDoubleCall { called: name(callee).to_owned(), caller });
            }
            queue.push_back(callee);
        }
    }
    None
}

pub(crate) fn is_long_double(name: &str) -> bool {
    let name = name.strip_prefix("__wrap_").unwrap_or(name);
    let is_math = |stem: &str| {
        MATH.split(' ').any(|math| math == stem || stem.strip_prefix('c') == Some(math))
    };
    ARITHMETIC.contains(&name) || name.trim_end_matches("_r").strip_suffix('l').is_some_and(is_math)
}

fn is_library(name: &str) -> bool {
    let is_entry = [abi::ENTRY_STEP, abi::ENTRY_WARM].iter().any(|entry| name.starts_with(entry));
    is_long_double(name)
        || name.starts_with("manyhands_") && !is_entry
        // Fortran's runtime has a case for each kind.
        || name.starts_with("_gfortran") || name.starts_with("_FortranA") && !name.ends_with("10")
        // So have HDF5's private functions.
        || name.starts_with("H5") && name.contains("__")
        || CONVERSIONS.iter().any(|part| name.contains(part))
}

#[cfg(test)]
mod tests {
    use super::long_double_call;

    fn find_call(functions: &str) -> Option<String> {
        let module = format!(
            r#"(module (import "a" "b" (func)) (func $__multf3) (func $expl (call $__multf3))
            (func $digits (call $__multf3)) (func $vfprintf (call $digits)) {functions})"#
        );
        let call = long_double_call(&wat::parse_str(module).unwrap())?;
        Some(format!("{} in {}", call.called, call.caller))
    }

    #[test]
    fn conversions_of_hdf5_do_not_count() {
        let conversion = "(func $H5T__conv_ldouble_int (call $__multf3))";
        let table = "(table funcref (elem $H5T__conv_ldouble_int))";
        assert_eq!(find_call(&format!("{conversion} {table}")), None);
    }

    #[test]
    fn finds_direct_and_indirect_callers() {
        let direct = r#"(func $sum (call $__multf3)) (func (export "_start") (call $sum))"#;
        assert_eq!(find_call(direct).unwrap(), "__multf3 in sum");
        let indirect = "(func $model (call $expl)) (table funcref (elem $expl $model))";
        assert_eq!(find_call(indirect).unwrap(), "expl in model");
        let step = r#"(func $manyhands_step (export "manyhands_step") (call $expl))"#;
        assert_eq!(find_call(step).unwrap(), "expl in manyhands_step");
    }

    #[test]
    fn ignores_the_library_and_its_helpers() {
        let main = r#"(func $manyhands_round (call $__multf3))
            (func $main (export "_start") (call $vfprintf) (call $manyhands_round) (call $main))"#;
        assert_eq!(find_call(main), None);
        assert_eq!(long_double_call(b"no module"), None);
    }
}

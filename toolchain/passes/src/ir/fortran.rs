//! Turns the LLVM IR that flang generates for x86-64 into IR for wasm64 that behaves like
//! gfortran's code.
//!
//! Flang has no WebAssembly target. It is run without its optimiser and without its lowering of
//! calls, so the IR is portable, apart from what the passes here replace.

mod abi;
mod assignments;
mod barriers;
pub mod bounds;
mod closures;
mod extended;
mod extrema;
mod gathers;
mod guards;
mod locals;
mod matmul;
mod module;
mod names;
mod options;
mod powers;
mod recursion;
pub(crate) mod reshape;
mod searches;
mod temporaries;
mod threadprivate;

use std::collections::BTreeMap;

use self::module::{Function, Module};
pub use self::options::{Locals, Options};
use crate::llvm::layout::Types;
use crate::llvm::{Check, Signature, TARGET};

/// Link-time optimisation takes the instruction sets from each function's attributes. In
/// `PRESENT(X) .AND. X > 0`, flang reads through a null pointer where gfortran does not.
const ATTRIBUTES: &str =
    r#"null_pointer_is_valid "target-features"="+atomics,+exception-handling,+simd128""#;

/// What each pass is about, and whether a line of [`lower`]'s output shows that it has missed one.
/// The other passes only optimise, or accept more programs.
pub(super) const CHECKS: [(&str, Check); 5] = [
    ("Fortran's calls", module::is_unknown_call),
    ("REAL(10)", extended::is_missed),
    ("powers", powers::is_missed),
    ("internal procedures", closures::is_missed),
    ("strings and structures in calls", abi::is_missed),
];

/// Returns the IR for wasm64.
#[must_use]
pub fn lower(ir: &str, options: &Options) -> String {
    let ir = extended::as_binary128(&names::as_gfortran(ir, options.has_second_underscore));
    let (mut module, types) = (Module::parse(&ir), Types::read(&ir));
    names::hide_folders(&mut module);
    names::name_procedures(&mut module);
    for function in &mut module.functions {
        powers::as_gcc(function, options.is_optimised);
        guards::protect_divisions(function);
        barriers::remove_redundant(function);
        module.globals.extend(locals::initialise(function, &types, options));
    }
    extrema::use_branches(&mut module);
    searches::exit_early(&mut module);
    matmul::use_runtime(&mut module);
    gathers::keep_scalar(&mut module);
    temporaries::use_stack(&mut module, options.locals);
    threadprivate::declare_pure(&mut module);
    closures::replace_trampolines(&mut module);
    replace_main(&mut module, &options.settings);
    abi::lower(&mut module, &types);
    if options.is_optimised {
        recursion::inline(&mut module, &types);
    }
    for function in &mut module.functions {
        if let Some(Signature { tail, .. }) = Signature::find(&function.header)
            && let Some(rest) = tail.strip_prefix(')')
        {
            let after_parameters = function.header.len() - rest.len();
            function.header.insert_str(after_parameters, &format!(" {ATTRIBUTES}"));
        }
        if !options.is_optimised {
            function.allow_aliasing();
        }
    }
    format!("{TARGET}{module}")
}

/// Whether `ir` computes with 16-bit floats, where gfortran would use 32 bits.
#[must_use]
pub fn has_half_precision(ir: &str) -> bool {
    let mut words =
        ir.lines().filter(|it| it.starts_with("  ")).flat_map(|it| it.split([' ', ',']));
    words.any(|it| it == "half" || it == "bfloat")
}

/// Flang's `main` has the wrong types under `-fdefault-integer-8`, and lacks our `settings`.
fn replace_main(module: &mut Module, settings: &BTreeMap<&str, u32>) {
    if !module.functions.iter().any(|it| it.name() == "@MAIN__") {
        return;
    }
    let parameters = "i32 %count, ptr %arguments, ptr %environment";
    let mut body =
        vec!["entry:".to_owned(), format!("call void @manyhands_fortran_start({parameters})")];
    module.globals.push("declare void @manyhands_fortran_start(i32, ptr, ptr)".to_owned());
    for (name, value) in settings {
        module.globals.push(format!("declare void @_gfortran_set_{name}(i32)"));
        body.push(format!("call void @_gfortran_set_{name}(i32 {value})"));
    }
    // Inlined into a function without a line table, the program would lose its own.
    body.extend(["call void @MAIN__() noinline".to_owned(), "ret i32 0".to_owned()]);
    module.functions.retain(|it| it.name() != "@main");
    module.functions.push(Function { header: format!("define i32 @main({parameters}) {{"), body });
}

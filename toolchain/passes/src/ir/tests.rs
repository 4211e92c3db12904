//! Each pass turns the first half of its file in `samples` into the second half. Syntax that a pass
//! does not know is an error.

use std::fs;
use std::path::Path;

use super::fortran::{self, Options, bounds, reshape};
use super::pipeline::{edit_c, edit_fortran};
use super::{
    allocations, casts, common_blocks, common_symbols, embedded_files, int128, placeholders,
    varargs,
};

const SEPARATOR: &str = "; becomes\n";

/// A sample's input and its expected output.
fn sample(name: &str) -> (String, String) {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/ir/samples");
    let text = fs::read_to_string(folder.join(name)).unwrap();
    let (input, expected) = text.split_once(SEPARATOR).unwrap();
    (input.to_owned(), expected.to_owned())
}

fn assert_edits(name: &str, pass: impl Fn(&str) -> String) {
    let (input, expected) = sample(name);
    let output = pass(&input);
    assert!(output == expected, "{name} became:\n{output}");
}

#[test]
fn passes_for_c_edit_their_samples() {
    assert_edits("allocations.ll", allocations::keep);
    assert_edits("casts.ll", casts::as_on_x86);
    assert_edits("common_blocks.ll", common_blocks::declare_in_fortran);
    assert_edits("common_symbols.ll", common_symbols::as_weak);
    assert_edits("embedded_files.ll", |ir| embedded_files::adapt(ir).unwrap());
    assert_edits("int128.ll", int128::expand);
    assert_edits("placeholders.ll", placeholders::redirect);
    assert_edits("varargs.ll", varargs::widen);
    for name in ["allocations", "casts", "common_blocks", "common_symbols", "int128", "varargs"] {
        assert_eq!(edit_c(sample(&format!("{name}.ll")).0.as_bytes(), true).missed, None);
    }
}

#[test]
fn passes_for_fortran_edit_their_samples() {
    let options = Options { is_optimised: true, ..Options::default() };
    let names = "abi barriers closures extended extrema gathers guards locals main matmul \
                 powers recursion searches temporaries threadprivate";
    for name in names.split(' ').map(|it| format!("fortran/{it}.ll")) {
        assert_edits(&name, |ir| fortran::lower(ir, &options));
        assert_eq!(edit_fortran(&sample(&name).0, &options).missed, None);
    }
    assert_edits("fortran/bounds.mlir", |hlfir| bounds::check(hlfir).unwrap());
    assert_edits("fortran/reshape.mlir", |hlfir| reshape::use_runtime(hlfir).unwrap());
    assert_eq!(reshape::use_runtime(&sample("fortran/reshape.mlir").1), None);
}

#[test]
fn unknown_syntax_for_c_is_an_error() {
    for (line, subject) in [
        ("  %r = add newflag i128 %a, %b", "128-bit arithmetic"),
        ("  %r = tail call i32 @llvm.fptosi.sat.i32.f64(double %x)", "conversions to integers"),
        ("  %argp.next = ptradd ptr %argp.cur, i64 4 !dbg !1", "variadic arguments"),
        ("  %r = va_arg ptr %list, i32", "variadic arguments"),
        ("  call void (i32, ...) @f", "variadic arguments"),
        ("declare i32 @f (...)", "calls without a prototype"),
        ("@a_ = dso_local common global i32 0", "COMMON blocks"),
        ("@a = dso_local common global i32 0", "-fcommon"),
        ("attributes #0 = { allocsize(0) builtin }", "`new` and `delete`"),
    ] {
        let error = edit_c(format!("\n{line}\n").as_bytes(), false).checked().unwrap_err();
        let expected = format!("the pass for {subject} does not recognise this LLVM IR: ");
        assert_eq!(error.to_string(), expected + line.trim());
    }
}

#[test]
fn unknown_syntax_for_fortran_is_an_error() {
    for (line, subject) in [
        ("musttail call void @g()", "Fortran's calls"),
        ("store [1 x x86_fp80] [x86_fp80(0xK3FFF8000000000000000)], ptr null", "REAL(10)"),
        ("%r = fadd reassoc contract", "powers"),
        ("call void @llvm.init.trampoline.p0(ptr %a, ptr @g, ptr %b)", "internal procedures"),
    ] {
        let ir = format!("define void @f_() {{\n  {line}\n}}\n");
        let error = edit_fortran(&ir, &Options::default()).checked().unwrap_err().to_string();
        assert!(error.contains(subject), "{error}");
    }
}

//! Tests of the options and the corrections.

use manyhands_passes::fortran::Locals;

use super::corrections::Corrections;
use super::*;

fn parse(line: &str) -> Result<Request, Unsupported> {
    Request::parse(&line.split(' ').map(OsString::from).collect::<Vec<_>>())
}

/// The statements of `source` after the corrections for `diagnostics`.
fn corrected(source: &str, diagnostics: &str) -> Vec<String> {
    let mut statements = statements::parse(source);
    Corrections::find(diagnostics, "", true).apply(&mut statements);
    statements.into_iter().map(|it| it.text).collect()
}

#[test]
fn extension_selects_form_and_preprocessor_unless_an_option_does() {
    for (line, layout, is_preprocessed) in [
        ("a.f", Layout::Fixed(Some(72)), false),
        ("a.F90", Layout::Free, true),
        ("a.for -cpp -ffree-form", Layout::Free, true),
        ("-x f95-cpp-input a.txt", Layout::Free, true),
        ("-x f95-cpp-input a.f -ffixed-line-length-none", Layout::Fixed(None), true),
    ] {
        let request = parse(line).unwrap();
        let source = &request.sources[0];
        assert_eq!(request.layout(source), layout, "{line}");
        assert_eq!(request.preprocessor_options(source).is_some(), is_preprocessed, "{line}");
    }
    assert_eq!(parse("a.c b.o -o c.f").unwrap().sources, []);
}

#[test]
fn c_compiler_gets_only_the_options_that_it_knows() {
    let request = parse("-std=legacy -Wall -J m -fbacktrace -O3 a.f -Wl,-s -D A -lm").unwrap();
    assert_eq!(request.rest, ["-O3", "a.f", "-Wl,-s", "-DA", "-lm", "-Qunused-arguments"]);
    assert_eq!(request.module_folder, Path::new("m"));
}

#[test]
fn options_that_change_meaning_are_honoured_or_reported() {
    assert_eq!(parse("-finit-real=zero").unwrap().lowering.locals, Locals::Zeroed);
    assert_eq!(parse("-fconvert=big-endian").unwrap().lowering.settings["convert"], 2);
    let caveats = |line| parse(line).map(|it| it.caveats.len()).ok();
    assert_eq!(
        ["-finit-real=nan", "-ffpe-trap=zero", "-fdefault-real-8"].map(caveats),
        [Some(1); 3]
    );
    assert_eq!(["-fno-f2c", "-fdefault-real-8 -fdefault-double-8"].map(caveats), [Some(0); 2]);
    assert_eq!(["-ff2c", "-freal-4-real-8", "-fconvert=vax"].map(caveats), [None; 3]);
}

#[test]
fn gnu_function_is_replaced_only_in_its_procedure_and_outside_of_strings() {
    let error = "a.f:1:3: error: No explicit type declared for 'dgamma'\n  x=DGAMMA(dgamma(y))";
    let source = "x=DGAMMA(dgamma(y))\nprint *,'dgamma(',a%dgamma(1)\nend\nx=dgamma(1)";
    let expected = ["x=gamma(gamma(y))", "print *,'dgamma(',a%dgamma(1)", "end", "x=dgamma(1)"];
    assert_eq!(corrected(source, error), expected);
    assert_eq!(corrected("x=dgamma(y)\nexternal dgamma", error)[0], "x=dgamma(y)");
}

#[test]
fn continuation_lines_are_joined_and_keep_their_first_number() {
    let statements = statements::parse("#line \"a b.f\" 7\n\n x='a&\n     &b'\n#line 20\n end");
    let expected = "#line 8 \"a b.f\"\n x='ab'\n#line 20 \"a b.f\"\n end\n";
    assert_eq!(statements::print(&statements), expected);
}

//! Supplies GNU's intrinsic functions that flang lacks, by editing the statements that use them.

use std::collections::BTreeMap;

use super::statements::{Statement, code, is_name, outermost};
use crate::options::gcc_options::matches_any;

/// Functions with a standard equivalent. `#` stands for the arguments.
const EQUIVALENTS: [(&str, &str); 34] = [
    ("algama dlgama lgamma", "log_gamma(#)"),
    ("besj0 dbesj0", "bessel_j0(#)"),
    ("besj1 dbesj1", "bessel_j1(#)"),
    ("besjn dbesjn", "bessel_jn(#)"),
    ("besy0 dbesy0", "bessel_y0(#)"),
    ("besy1 dbesy1", "bessel_y1(#)"),
    ("besyn dbesyn", "bessel_yn(#)"),
    ("complex", "cmplx(#,kind(max(#,0.)))"),
    ("cotan dcotan ccotan zcotan", "(1/tan(#))"),
    ("cotand dcotand", "(1/tand(#))"),
    ("dacosd", "acosd(#)"),
    ("dacosh", "acosh(#)"),
    ("dasind", "asind(#)"),
    ("dasinh", "asinh(#)"),
    ("datan2d", "atan2d(#)"),
    ("datand", "atand(#)"),
    ("datanh", "atanh(#)"),
    ("dcosd", "cosd(#)"),
    ("dgamma", "gamma(#)"),
    ("dsind", "sind(#)"),
    ("dtand", "tand(#)"),
    ("floati floatj floatk", "real(#)"),
    ("iargc", "command_argument_count()"),
    ("imagpart", "aimag(#)"),
    ("long", "int(#,4)"),
    ("ran", "rand(#)"),
    ("realpart", "real(#)"),
    ("short", "int(#,2)"),
    ("time8", "int(time(),8)"),
    ("zcos", "cos(#)"),
    ("zexp", "exp(#)"),
    ("zlog", "log(#)"),
    ("zsin", "sin(#)"),
    ("zsqrt", "sqrt(#)"),
];

/// Functions of our runtime, which only need a declaration: their type, and its LLVM types.
const EXTERNALS: [(&str, &str, &str); 5] = [
    (
        "access chmod fget fgetc fnum fput fputc fstat ierrno kill link lstat mclock stat symlnk \
         umask",
        "integer(4)",
        "i*",
    ),
    ("mclock8", "integer(8)", "i*"),
    ("isatty", "logical(4)", "i*"),
    ("dtime", "real(4)", "float"),
    ("ctime fdate", "character(24)", "}"),
];

/// The first words of the statements that a type declaration may follow.
const SPECIFICATIONS: &str = "\
    program subroutine function recursive pure impure elemental module use implicit parameter \
    integer real double* complex logical character dimension common external intrinsic save \
    endinterface endtype";

/// The place of a reference to a function that gfortran would take for an intrinsic one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Reference {
    pub(super) name: String,
    /// A line of the source, or of a file that it includes.
    pub(super) line: u32,
}

pub(super) fn is_known(name: &str) -> bool {
    let names = EQUIVALENTS.iter().map(|it| it.0).chain(EXTERNALS.iter().map(|it| it.0));
    names.into_iter().any(|it| matches_any(it, name))
}

/// The calls in flang's `ir` that treat such a function as external, or give it the wrong type.
pub(super) fn calls(ir: &str) -> Vec<Reference> {
    let call = |line| {
        let (head, rest) = str::split_once(line, " = call ")?.1.split_once(" @")?;
        let (name, ty) = (rest.split_once("_(")?.0, head.rsplit(' ').next()?);
        let is_right = EXTERNALS.iter().any(|it| matches_any(it.0, name) && matches_any(it.2, ty));
        let location = rest.split_once("!dbg ")?.1.split(',').next()?;
        (is_known(name) && !is_right).then_some((location, name))
    };
    let names: BTreeMap<&str, &str> = ir.lines().filter_map(call).collect();
    let reference = |line: &str| {
        let (node, place) = line.split_once(" = !DILocation(line: ")?;
        let name = (*names.get(node)?).to_owned();
        Some(Reference { name, line: place.split(',').next()?.parse().ok()? })
    };
    ir.lines().filter_map(reference).collect()
}

/// Whether `EXTERNAL` or an interface tells gfortran that `name` is the program's own function.
fn is_external(statements: &[Statement], name: &str) -> bool {
    let mut interfaces = 0;
    statements.iter().filter(|it| !it.is_assignment()).map(Statement::words).any(|words| {
        let is = |patterns| i32::from(matches_any(patterns, &words.concat()));
        interfaces += is("interface* abstractinterface") - is("endinterface*");
        let keywords = if interfaces > 0 { "function" } else { "external procedure" };
        words.iter().any(|it| it == name) && words.iter().any(|it| matches_any(keywords, it))
    })
}

/// Edits the procedures that contain the `references`.
pub(super) fn supply(statements: &mut [Statement], references: &[Reference]) {
    let mut externals = BTreeMap::new();
    for Reference { name, line } in references {
        if !*externals.entry(name).or_insert_with(|| is_external(statements, name)) {
            supply_at(statements, name, *line);
        }
    }
}

fn supply_at(statements: &mut [Statement], name: &str, line: u32) {
    let contains_line = |index: &usize| {
        let (this, next) = (&statements[*index], statements.get(index + 1));
        let reaches = next.is_none_or(|next| next.file != this.file || next.line > line);
        (this.line == line || this.line < line && reaches) && last_call(&this.text, name).is_some()
    };
    let Some(at) = (0..statements.len()).find(contains_line) else { return };
    let (before, rest) = statements.split_at_mut(at);
    if let Some((_, equivalent)) = EQUIVALENTS.iter().find(|it| matches_any(it.0, name)) {
        for Statement { text, .. } in rest.iter_mut().take_while(|it| !ends_procedure(it)) {
            while let Some((start, open, close)) = last_call(text, name) {
                text.replace_range(start..=close, &equivalent.replace('#', &text[open..close]));
            }
        }
    } else if let Some((_, ty, _)) = EXTERNALS.iter().find(|it| matches_any(it.0, name)) {
        let declaration = format!("\n      {ty} {name}\n");
        let preceding = before.iter().rposition(|it| is_specification(it) || ends_procedure(it));
        let next = &mut statements[preceding.map_or(0, |it| it + 1)];
        if !next.text.contains(&declaration) {
            next.text.insert_str(0, &declaration);
        }
    }
}

/// The offsets of the name, the arguments and the closing parenthesis of a function reference.
fn last_call(text: &str, name: &str) -> Option<(usize, usize, usize)> {
    let code = code(text);
    code.rmatch_indices(name).find_map(|(start, _)| {
        let before = &code[..start];
        let arguments = code[start + name.len()..].trim_start().strip_prefix('(')?;
        let open = code.len() - arguments.len();
        let is_operand = !before.ends_with(is_name)
            && !before.trim_end().ends_with('%')
            && !before.trim().is_empty();
        is_operand.then_some((start, open, open + outermost(arguments, ',').pop()?))
    })
}

fn ends_procedure(statement: &Statement) -> bool {
    let ends = "end contains endprogram* endsubroutine* endfunction* endprocedure* endmodule*";
    matches_any(ends, &statement.words().concat()) && !statement.is_assignment()
}

fn is_specification(statement: &Statement) -> bool {
    let words = statement.words();
    let keyword = match words.as_slice() {
        [end, next, ..] if end == "end" => format!("end{next}"),
        _ => words.into_iter().next().unwrap_or_default(),
    };
    // A statement that starts with one of our declarations is not one itself.
    matches_any(SPECIFICATIONS, &keyword)
        && !statement.is_assignment()
        && !statement.text.starts_with('\n')
}

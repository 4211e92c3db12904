//! Gives each variadic argument at least 8 bytes, as on x86-64, by editing LLVM IR.
//!
//! Clang packs an `int` into 4 bytes. Then `printf("%d %d", strlen(a), 1)` prints a wrong second
//! number, and so does every other mismatch of `int` and `long` that is harmless on x86-64. Here a
//! caller adds a zero after each such argument, and `va_arg` skips it.

use std::fmt::Write as _;

use super::markers::VARIADIC;
use crate::llvm::{is_instruction, list, type_of, words};

/// Clang's options that make `va_list` an array of 24 bytes, as on x86-64, instead of a `void *`.
///
/// A function that takes a list then advances its caller's, and C++ does not convert other pointers
/// to one. The first element holds clang's own list, to which the macros redirect its built-ins.
pub const ARRAY_VA_LIST: [&str; 7] = [
    "-Wno-variadic-macros",
    "-D__builtin_va_list=__typeof__(__builtin_va_list[1][3])",
    "-D__builtin_va_start(list,last)=__builtin_va_start(**(list),last)",
    "-D__builtin_c23_va_start(...)=__builtin_c23_va_start(**__VA_ARGS__)",
    "-D__builtin_va_arg(list,type)=__builtin_va_arg(**(list),type)",
    "-D__builtin_va_copy(to,from)=__builtin_va_copy(**(to),**(from))",
    "-D__builtin_va_end(list)=__builtin_va_end(**(list))",
];

/// The IR types that occupy 4 bytes in the argument buffer.
const NARROW: [&str; 6] = ["i1", "i8", "i16", "i32", "half", "float"];

const PADDING: &str = "i32 0";

/// Widens the variadic arguments in unoptimised IR that has clang's value names.
#[must_use]
pub fn widen(ir: &str) -> String {
    let mut widened = String::with_capacity(ir.len());
    for line in ir.split_inclusive('\n') {
        // Instructions are indented. Other lines may hold any text, as string constants.
        let edited = is_instruction(line).then(|| widen_step(line).or_else(|| pad_call(line)));
        widened.push_str(edited.flatten().as_deref().unwrap_or(line));
        if line.starts_with("  call void @llvm.va_start") {
            _ = writeln!(widened, r#"  call void asm sideeffect "", "r"(i64 {VARIADIC})"#);
        }
    }
    widened
}

/// Whether `line` reads an argument in another way than clang 22 does, or is a variadic call that
/// cannot be parsed.
pub(super) fn is_missed(line: &str) -> bool {
    if !is_instruction(line) {
        return false;
    }
    if line.starts_with("  %argp.next") {
        let step = words(line).skip_while(|it| *it != "i64").nth(1);
        return !step
            .and_then(|it| it.parse().ok())
            .is_some_and(|bytes: u64| bytes > 4 || bytes == 0);
    }
    let has = |word| line.contains(word) && words(line).any(|it| it == word);
    has("va_arg") || has("...") && pad_call(line).is_none()
}

/// Edits the instruction with which `va_arg` moves to the next argument.
fn widen_step(line: &str) -> Option<String> {
    let (start, rest) = line.strip_prefix("  %argp.next")?.split_once(", i64 4")?;
    rest.starts_with([',', '\n']).then(|| format!("  %argp.next{start}, i64 8{rest}"))
}

/// Edits a call such as `call i32 (ptr, ...) @printf(ptr %format, i32 %n)`.
fn pad_call(line: &str) -> Option<String> {
    if !line.contains("...) ") {
        return None;
    }
    let is_unquoted = |at: &usize| line[..*at].matches('"').count().is_multiple_of(2);
    let mut starts = line.match_indices('(').map(|(at, _)| at + 1).filter(is_unquoted);
    let (types, _) =
        starts.by_ref().map(|at| list(&line[at..])).find(|it| it.0.last() == Some(&"..."))?;
    // A list in the callee, as in `inttoptr (...)`, follows a space.
    let start = starts.find(|at| !line[..*at].ends_with(" ("))?;
    let (arguments, tail) = list(&line[start..]);
    let mut padded = Vec::new();
    for (index, argument) in arguments.into_iter().enumerate() {
        let is_variadic = index + 1 >= types.len();
        padded.push(argument);
        padded.extend((is_variadic && NARROW.contains(&type_of(argument))).then_some(PADDING));
    }
    Some(format!("{}{}{tail}", &line[..start], padded.join(", ")))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `~` marks each place that must get padding.
    fn assert_padded(line: &str) {
        let line = format!("  {line}\n");
        assert_eq!(widen(&line.replace('~', "")), line.replace('~', ", i32 0"));
    }

    #[test]
    fn only_narrow_variadic_arguments_are_padded() {
        assert_padded(
            "call void (i32, ...) @f(i32 1, i32 noundef %a~, i64 2, float %b~) #3, !dbg !4",
        );
        assert_padded("%r = invoke i32 (...) %f(i32 1~, double 2.0, ptr byval({ i32, i8 }) %s)");
        assert_padded(
            "%r = call range(i32 0, 2) i32 (ptr, ...) @f(ptr %p, <2 x i32> <i32 1, i32 2>)",
        );
        assert_padded("call void (i32, i32, ...) @unprototyped(i32 1, i32 2)");
        assert_padded("musttail call void (ptr, ...) %f(ptr %this, ...)");
        assert_padded("call void @f(i32 1, i32 2)");
    }

    #[test]
    fn callee_may_be_any_expression() {
        assert_padded("call void (...) inttoptr (i64 1 to ptr)(i32 1~)");
        assert_padded(r#"call void (...) @"a (i32 1, ...) b("(i32 1~)"#);
    }

    #[test]
    fn strings_are_left_alone() {
        let constant = "@s = constant [9 x i8] c\"call void (...) @f(i32 1)\"\n";
        assert_eq!(widen(constant), constant);
        assert_padded(r#"call void asm "(...) f(i32 1)", "r"(i32 1)"#);
    }

    #[test]
    fn va_arg_advances_by_at_least_8_bytes() {
        let step = |bytes| {
            format!(
                "  %argp.next3 = getelementptr inbounds i8, ptr %argp.cur2, i64 {bytes}, !dbg !1\n"
            )
        };
        assert_eq!([4, 8, 48].map(|it| widen(&step(it))), [8, 8, 48].map(step));
    }
}

//! Represents `REAL(10)` as binary128, like C's `long double`. Both take 16 bytes.

use std::fmt::Write as _;

use crate::llvm::{rename, words};

const X87: &str = "x86_fp80";

/// Flang inspects the bits of a number for `IEEE_CLASS` and the like.
const CONVERSIONS: &str =
    "declare i128 @manyhands_to_x87(fp128)\ndeclare fp128 @manyhands_from_x87(i128)\n";

pub(super) fn as_binary128(ir: &str) -> String {
    if !ir.contains(X87) {
        return ir.to_owned();
    }
    let ir = rename(ir, '@', |name| {
        let math = name.strip_prefix("_FortranA").and_then(|it| it.strip_suffix("F128"));
        let intrinsic = || name.starts_with("llvm.").then(|| name.replace(".f80", ".f128"));
        math.map(|it| format!("{}l", it.to_ascii_lowercase())).or_else(intrinsic)
    });
    let mut output = String::with_capacity(ir.len());
    for (number, line) in ir.lines().enumerate() {
        let convert = |(part, index): (&str, u32)| match index % 2 {
            0 => constants(&part.replace(X87, "fp128")),
            _quoted => part.to_owned(),
        };
        let line = line.split('"').zip(0..).map(convert).collect::<Vec<_>>().join("\"");
        _ = writeln!(output, "{}", cast(&line, number).unwrap_or(line));
    }
    output + CONVERSIONS
}

/// Whether `line` still has a value of x87's type.
pub(super) fn is_missed(line: &str) -> bool {
    words(line).any(|it| it.contains(X87) || it.starts_with("0xK"))
}

fn constants(text: &str) -> String {
    let mut parts = text.split(" 0xK");
    let mut output = parts.next().unwrap_or_default().to_owned();
    for (digits, rest) in parts.filter_map(|it| it.split_at_checked(20)) {
        let x87 = u128::from_str_radix(digits, 16).unwrap_or_default();
        // The sign and the exponent are the same. The leading bit becomes implicit.
        let bits = x87 >> 64 << 112 | (x87 % (1 << 63)) << 49;
        _ = write!(output, " 0xL{:032X}{rest}", bits.rotate_left(64));
    }
    output
}

/// Corrects a cast that the change of type has made invalid.
fn cast(line: &str, number: usize) -> Option<String> {
    let (result, operation) = line.split_once(" = ").filter(|_| line.starts_with("  "))?;
    let (source, target) = operation.split(',').next()?.split_once(" to ")?;
    let mut words = source.rsplit(' ');
    let (value, bits) = (words.next()?, format!("%x87.{number}"));
    Some(match (words.next()?, target) {
        ("fp128", "fp128") => format!("{result} = bitcast fp128 {value} to fp128"),
        ("fp128", "i80") => format!(
            "  {bits} = call i128 @manyhands_to_x87(fp128 {value})\n\
             {result} = trunc i128 {bits} to i80"
        ),
        ("i80", "fp128") => format!(
            "  {bits} = zext i80 {value} to i128\n\
             {result} = call fp128 @manyhands_from_x87(i128 {bits})"
        ),
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn constants_are_converted_but_strings_are_not() {
        let ir = as_binary128("x86_fp80 0xKC000C000000000000001, c\"x86_fp80 0xK\"");
        let expected = "fp128 0xL0002000000000000C000800000000000, c\"x86_fp80 0xK\"";
        assert_eq!(ir.lines().next(), Some(expected));
    }
}

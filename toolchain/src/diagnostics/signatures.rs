//! Resolves false signature mismatches in a link of both machine code and bitcode.
//!
//! An object may take a function's address under other types, as for Fortran's `EXTERNAL`. If
//! bitcode mentions the function too, the linker holds it to the first types that it has seen, and
//! the address becomes that of a trap.

/// Assembly code that declares such functions with their real types. It must be linked first.
#[must_use]
pub fn true_signatures(diagnostics: &str) -> Option<String> {
    // The warning describes the reference, and then the definition.
    let declaration = |lines: &[&str]| {
        let (_, name) = lines[0].split_once("function signature mismatch: ")?;
        let (types, file) = lines[2].strip_prefix(">>> defined as ")?.split_once(" in ")?;
        let (parameters, result) = types.split_once(" -> ")?;
        let is_plain = name.chars().all(|it| it.is_ascii_alphanumeric() || it == '_');
        (is_plain && (name.ends_with('_') || file.contains(".lto."))).then(|| {
            format!(
                ".functype {name} {parameters} -> ({})\n.weak {name}\n\
                 .section .data.{name},\"\",@\n.int64 {name}\n",
                result.trim_start_matches("void")
            )
        })
    };
    let lines: Vec<&str> = diagnostics.lines().collect();
    lines.windows(3).filter_map(declaration).reduce(|all, next| all + &next)
}

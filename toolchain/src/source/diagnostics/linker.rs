//! Reads the complaints of lld about links that GNU's linker accepts.

/// The objects whose symbols lld has already taken from an archive. Unlike GNU's linker, it
/// searches an archive again for the references of later objects.
pub fn preempted_objects(diagnostics: &str) -> impl Iterator<Item = &str> {
    let files = || diagnostics.lines().map(|it| it.strip_prefix(">>> defined in "));
    let pairs = files().zip(files().skip(1)).filter_map(|(first, second)| first.zip(second));
    pairs.filter(|(first, _)| first.ends_with(')')).map(|(_, second)| second)
}

/// Assembly code that resolves false signature mismatches. It must be linked first.
///
/// An object may take a function's address under other types, as for Fortran's `EXTERNAL`. If
/// bitcode mentions the function too, lld holds it to the first types that it has seen, and the
/// address becomes that of a trap.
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

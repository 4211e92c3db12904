//! On Linux, a program's definitions replace those of its shared libraries. In our static link they
//! collide, unless the library's object is left out.

/// The symbols that both the program and a shared library define, each with the library's object.
pub fn interposed(diagnostics: &str) -> impl Iterator<Item = (&str, &str)> {
    diagnostics.split("duplicate symbol: ").skip(1).filter_map(move |error| {
        let mut lines = error.lines();
        let symbol = lines.next()?;
        let mut files = lines.take(2).filter_map(|it| it.strip_prefix(">>> defined in "));
        let (first, second) = (files.next()?, files.next()?);
        (is_shared(first) && !first.ends_with(')') && !is_shared(second)).then_some((symbol, first))
    })
}

/// Whether `file` is named like an object that was copied from a shared library.
fn is_shared(file: &str) -> bool {
    let name = file.rsplit('/').next().unwrap_or(file);
    name.rsplit_once('-')
        .is_some_and(|(library, _)| library.split('.').skip(1).any(|it| it == "so"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_objects_of_shared_libraries_are_replaced() {
        for (file, is_replaced) in [
            ("/tmp/a/libx.so-0123456789abcdef.o", true),
            ("/tmp/a/libx-2.so.1.4-0123456789abcdef.o", true),
            ("/tmp/a/libx.so-0123456789abcdef.o(member.o)", false),
            ("build/flow.solver-2.o", false),
            ("x.so-1/main.o", false),
        ] {
            let error =
                format!("duplicate symbol: f\n>>> defined in {file}\n>>> defined in main.o\n");
            let expected = Vec::from_iter(is_replaced.then_some(("f", file)));
            assert_eq!(Vec::from_iter(interposed(&error)), expected, "{file}");
        }
    }
}

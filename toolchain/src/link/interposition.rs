//! On Linux, a program's definitions replace those of its shared libraries. In our static link they
//! collide, unless the library's object is left out.

/// The symbols that both the program and a shared library define, each with the library's object.
pub fn interposed(diagnostics: &str) -> impl Iterator<Item = (&str, &str)> {
    let is_shared = |file: &str| file.rsplit('/').next().is_some_and(|it| it.contains(".so"));
    diagnostics.split("duplicate symbol: ").skip(1).filter_map(move |error| {
        let mut lines = error.lines();
        let symbol = lines.next()?;
        let mut files = lines.take(2).filter_map(|it| it.strip_prefix(">>> defined in "));
        let (first, second) = (files.next()?, files.next()?);
        (is_shared(first) && !first.ends_with(')') && !is_shared(second)).then_some((symbol, first))
    })
}

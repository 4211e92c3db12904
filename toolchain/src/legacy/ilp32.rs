//! The warnings that matter only with `-m32`, where `long` has 32 bits.

/// C library functions that do not return an `int`, so that an implicitly declared call traps.
const PROTOTYPES: [&str; 11] = [
    "long long time(long long *);",
    "long long clock(void);",
    "void srand(unsigned);",
    "void srandom(unsigned);",
    "void srand48(long);",
    "void qsort(void *, unsigned long, unsigned long, int (*)(const void *, const void *));",
    "void perror(const char *);",
    "void bzero(void *, unsigned long);",
    "void bcopy(const void *, void *, unsigned long);",
    "void sync(void);",
    "void tzset(void);",
];

/// Our warning for clang's `message`.
pub(crate) fn warning(message: &str) -> Option<&'static str> {
    is_format_mismatch(message).then_some(
        "this format string produces wrong numbers, because `long` has 32 bits with -m32; use \
         PRId64 or a cast",
    )
}

/// Our error for clang's `message`.
pub(crate) fn error(message: &str) -> Option<&'static str> {
    (message.starts_with("incompatible pointer types") && mixes_longs(message)).then_some(
        "a pointer to `long` (32 bits with -m32) is mixed with a pointer to a 64-bit integer; \
         declare both with the same type",
    )
}

/// The declaration whose lack clang's `message` reports.
pub(crate) fn prototype(message: &str) -> Option<&'static str> {
    let is_implicit = message.contains("-Wimplicit-function-declaration");
    let call = format!(" {}(", message.split('\'').nth(1).filter(|_| is_implicit)?);
    PROTOTYPES.into_iter().find(|it| it.contains(&call))
}

/// The types that a message quotes, with each typedef replaced by its `aka`.
fn types(message: &str) -> Vec<&str> {
    let mut types = Vec::new();
    let mut parts = message.split('\'');
    while let (Some(before), Some(quoted)) = (parts.next(), parts.next()) {
        if before.ends_with("(aka ") {
            types.pop();
        }
        types.push(quoted);
    }
    types
}

/// The width in bits of an integer type, or of what a pointer points to.
fn bits(name: &str) -> Option<u32> {
    let words = name.split([' ', '*']).filter(|it| !matches!(*it, "" | "const" | "unsigned"));
    match words.collect::<Vec<_>>()[..] {
        ["long", "long"] => Some(64),
        ["long" | "int" | "size_t"] => Some(32),
        _ => None,
    }
}

/// Whether the two types in a message have the same width on x86-64, but not on wasm32.
fn mixes_longs(message: &str) -> bool {
    let [one, other] = types(message)[..] else { return false };
    let is_long = |name: &str| name.contains("long");
    is_long(one) && is_long(other) && bits(one).zip(bits(other)).is_some_and(|(a, b)| a != b)
}

/// Whether a conversion and its argument differ in width. On x86-64 each argument of `printf` has
/// 64 bits, so even `%d` with an `int64_t` works there.
pub(crate) fn is_format_mismatch(message: &str) -> bool {
    let [expected, actual] = types(message)[..] else { return false };
    let is_by_value = !expected.contains('*') && !actual.contains('*');
    let differs = bits(expected).zip(bits(actual)).is_some_and(|(a, b)| a != b);
    message.starts_with("format specifies type") && (mixes_longs(message) || is_by_value && differs)
}

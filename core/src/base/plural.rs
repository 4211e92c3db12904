//! Formats counts and lists with singular or plural nouns.

/// Formats a count, such as `1 lease` or `3 leases`.
pub(crate) fn counted(number: usize, noun: &str) -> String {
    let ending = if number == 1 { "" } else { "s" };
    format!("{number} {noun}{ending}")
}

/// Formats `1 unit` or `3 units`.
pub fn units(number: u32) -> String {
    counted(number as usize, "unit")
}

/// Formats `1 file` or `3 files`.
pub fn files(number: u64) -> String {
    counted(usize::try_from(number).unwrap_or(usize::MAX), "file")
}

/// Formats `1 host` or `3 hosts`.
pub(crate) fn hosts(number: usize) -> String {
    counted(number, "host")
}

/// Formats `host 4` or `hosts 4, 7 and 9`, or `nobody` for an empty list.
pub(crate) fn listed(noun: &str, ids: &[impl std::fmt::Display]) -> String {
    let ids: Vec<String> = ids.iter().map(ToString::to_string).collect();
    match ids.as_slice() {
        [] => "nobody".to_owned(),
        [one] => format!("{noun} {one}"),
        [first @ .., last] => format!("{noun}s {} and {last}", first.join(", ")),
    }
}

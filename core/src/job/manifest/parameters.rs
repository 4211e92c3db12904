//! A unit's parameters, and their placeholders in paths and conditions.
//!
//! Unlike in arguments, braces in these texts need no escaping: `{name}` is a placeholder only if
//! a parameter has that name.

use std::borrow::Cow;
use std::collections::BTreeMap;

/// The value of each axis and table column, by name.
pub type Parameters<'a> = BTreeMap<&'a str, String>;

/// Whether two parameter names are equal. Letter case is ignored, as in a table's header.
#[must_use]
pub fn is_same_name(a: &str, b: &str) -> bool {
    a.chars().flat_map(char::to_lowercase).eq(b.chars().flat_map(char::to_lowercase))
}

/// The value of a parameter. An exact match of the name is preferred.
#[must_use]
pub fn value<'a>(parameters: &'a Parameters<'_>, name: &str) -> Option<&'a str> {
    let similar = || parameters.iter().find(|(other, _)| is_same_name(other, name));
    parameters.get(name).or_else(|| similar().map(|(_, value)| value)).map(String::as_str)
}

/// The names that `text` has in braces.
pub fn placeholders(text: &str) -> impl Iterator<Item = &str> {
    text.split('{').skip(1).filter_map(|rest| Some(rest.split_once('}')?.0))
}

/// Replaces each placeholder for which `lookup` has a value.
pub fn replace<'t, 'v>(text: &'t str, lookup: impl Fn(&str) -> Option<&'v str>) -> Cow<'t, str> {
    let Some((first, rest)) = text.split_once('{') else { return Cow::Borrowed(text) };
    let mut filled = first.to_owned();
    for part in rest.split('{') {
        match part.split_once('}').and_then(|(name, after)| Some((lookup(name)?, after))) {
            Some((value, after)) => filled.extend([value, after]),
            None => filled.extend(["{", part]),
        }
    }
    Cow::Owned(filled)
}

/// Replaces the placeholders by these parameters' values.
#[must_use]
pub fn fill<'t>(text: &'t str, parameters: &Parameters<'_>) -> Cow<'t, str> {
    replace(text, |name| value(parameters, name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_known_names_are_placeholders() {
        let parameters = Parameters::from([("Sample", "{n}".to_owned()), ("n", "7".to_owned())]);
        for (text, expected) in [
            ("plain", "plain"),
            ("{sample}-{n}.bam", "{n}-7.bam"),
            ("{other}{n}", "{other}7"),
            ("{{n}}", "{7}"),
            ("}{n", "}{n"),
        ] {
            assert_eq!(fill(text, &parameters), expected);
        }
    }
}

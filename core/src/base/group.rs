//! Host groups: the operator's named sets of hosts, to which a job can be limited.

use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

use crate::base::id::HostId;
use crate::base::limits::NAME_BYTES_MAX;
use crate::base::text::is_control;

/// The name of a group, in lower case. A host is in at most one group.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct HostGroup(Arc<str>);

/// A text cannot be a group's name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("a group's name must have 1 to {NAME_BYTES_MAX} bytes, and no `*` or control character")]
pub struct InvalidGroup;

/// Moves a host to another group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SetGroup {
    /// The host.
    pub host: HostId,
    /// Its new group, or `None` to take it out of any.
    pub group: Option<HostGroup>,
}

impl HostGroup {
    /// The name.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl FromStr for HostGroup {
    type Err = InvalidGroup;

    /// Ignores case, and spaces around the name.
    fn from_str(text: &str) -> Result<Self, InvalidGroup> {
        let name = text.trim().to_lowercase();
        let is_valid = (1..=NAME_BYTES_MAX).contains(&name.len())
            && !name.chars().any(|letter| letter == '*' || is_control(letter));
        is_valid.then(|| Self(name.into())).ok_or(InvalidGroup)
    }
}

impl fmt::Display for HostGroup {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_normalised_and_checked() {
        assert_eq!(" Labor Süd ".parse::<HostGroup>().unwrap().as_str(), "labor süd");
        for text in ["", " ", "*", "lab*", "a\u{1b}b", &"x".repeat(NAME_BYTES_MAX + 1)] {
            assert_eq!(text.parse::<HostGroup>(), Err(InvalidGroup), "{text:?}");
        }
    }
}

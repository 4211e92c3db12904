//! The release that this program came from.

use std::{env, fs};

use crate::key::Key;

/// Where this program's release is, and who signs it.
///
/// A release's build puts that into the program. The install script adds the grid that it came
/// from, in `manyhands.origin` beside the program: a line with the URL, and one with the key.
#[derive(Clone, Debug, Default)]
pub struct Origin {
    /// The key that signs releases. A build from source has none.
    pub key: Option<Key>,
    installed_from: Option<String>,
}

impl Origin {
    /// Reads the origin of this executable.
    #[must_use]
    pub fn of_this_program() -> Self {
        let program = env::current_exe().and_then(fs::canonicalize);
        let text = program.and_then(|it| fs::read_to_string(it.with_extension("origin")));
        let text = text.unwrap_or_default();
        let mut lines = text.lines().map(str::trim);
        let installed_from = non_empty(lines.next()).map(str::to_owned);
        let key = non_empty(option_env!("MANYHANDS_RELEASE_KEY")).or_else(|| lines.next());
        Self { key: key.and_then(|key| key.parse().ok()), installed_from }
    }

    /// The places that may have this version's files, in the order to try.
    pub fn locations(&self) -> impl Iterator<Item = &str> {
        let built_in = non_empty(option_env!("MANYHANDS_RELEASE_URL"));
        self.installed_from.as_deref().into_iter().chain(built_in)
    }

    /// The place that has the newest release.
    #[must_use]
    pub fn update_location(&self) -> Option<&str> {
        self.installed_from.as_deref().or_else(|| non_empty(option_env!("MANYHANDS_UPDATE_URL")))
    }
}

fn non_empty(text: Option<&str>) -> Option<&str> {
    text.filter(|text| !text.is_empty())
}

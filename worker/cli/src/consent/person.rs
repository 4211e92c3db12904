//! The person who is asked for consent.

use std::io::{self, IsTerminal as _};

/// Whether the user can be prompted. Prompts go to stderr, so stdout may be redirected.
pub(crate) fn is_interactive() -> bool {
    io::stdin().is_terminal() && io::stderr().is_terminal()
}

#[cfg(unix)]
pub(super) fn user() -> String {
    use nix::unistd::{Uid, User};
    let id = Uid::effective();
    match User::from_uid(id) {
        Ok(Some(user)) => user.name,
        Ok(None) | Err(_) => format!("user {id}"),
    }
}

#[cfg(not(unix))]
pub(super) fn user() -> String {
    std::env::var("USERNAME").unwrap_or_else(|_unknown| "an unknown user".to_owned())
}

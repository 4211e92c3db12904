//! Stubs for systems without OS-level isolation, such as macOS.

use std::io;

use crate::isolation::{AllowedPaths, IsolationLayer};

/// Reports every layer as missing.
pub(super) fn apply(_allowed: &AllowedPaths) -> io::Result<Vec<IsolationLayer>> {
    let detail = format!(
        "OS-level isolation is not implemented for {}, so a program that escapes the sandbox \
         would have this user's rights",
        std::env::consts::OS
    );
    let names = ["privileges", "files", "system calls", "limits"];
    Ok(names.map(|name| IsolationLayer::missing(name, &*detail)).into())
}

pub(super) fn narrow(_allowed: &AllowedPaths) -> io::Result<()> {
    Ok(())
}

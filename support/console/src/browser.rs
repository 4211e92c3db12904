//! Opens web pages in the default browser.

use crate::failure::Failure;
use crate::terminal::Terminal;

/// Opens `address` in the default browser.
#[cfg(windows)]
pub fn open(address: &str) -> Result<(), Failure> {
    manyhands_os::windows::desktop::open_web_page(address).map_err(|error| {
        let reason = manyhands_os::advice::describe(&error);
        Failure::failed(format!("the default browser cannot open {address}: {reason}"))
    })
}

/// Opens `address` in the default browser.
#[cfg(not(windows))]
pub fn open(address: &str) -> Result<(), Failure> {
    use std::process::{Command, Stdio};

    let program = if cfg!(target_os = "macos") { "open" } else { "xdg-open" };
    let mut command = Command::new(program);
    command.arg(address).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    match command.status() {
        Ok(status) if status.success() => Ok(()),
        Ok(_) | Err(_) => Err(Failure::failed(format!("`{program}` cannot open the page"))
            .hint("copy the address into a browser on this machine")),
    }
}

/// Prints a sign-in link, and opens it if this is an interactive desktop session.
pub fn sign_in(terminal: Terminal, link: &str) -> Result<(), Failure> {
    use std::io::IsTerminal as _;

    terminal.line(link)?;
    let is_set = |name| std::env::var_os(name).is_some();
    let has_desktop = !cfg!(target_os = "linux") || is_set("DISPLAY") || is_set("WAYLAND_DISPLAY");
    if !(has_desktop && std::io::stdout().is_terminal() && open(link).is_ok()) {
        terminal.note(
            "open this link in a browser to sign in; it works once and expires in five minutes",
        );
    }
    Ok(())
}

//! Tests OS-level isolation: forbidden actions fail under it, and real slots apply it.
//!
//! Where possible, each action also runs without isolation, to show that it could succeed.

#![cfg(target_os = "linux")]
#![expect(clippy::unwrap_used, reason = "tests may panic")]

mod attempts;
mod escapee;
mod slot;

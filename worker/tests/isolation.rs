//! Tests OS-level isolation: forbidden actions fail under it, and real slots apply it.
//!
//! Where possible, each action also runs without isolation, to show that it could succeed.

mod attempts;
mod escapee;
mod slot;

//! Names the functions and source lines on the stack of a program that trapped.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::lines::Table;
use crate::names;

/// The number of innermost frames that a backtrace has at most.
pub const FRAMES_MAX: usize = 64;

/// The entry points, which say nothing.
const STARTUP: [&str; 2] = ["_start", "_start.command_export"];

/// The names that compilers give to `main`. Its callers are left out.
const MAIN: [&str; 4] = ["main", "__original_main", "__main_argc_argv", "__main_void"];

/// A profile: the CPU time that preceded the samples of each stack, innermost frame first.
pub type Samples = BTreeMap<Vec<Frame>, Duration>;

/// An active call.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Frame {
    /// The function's index.
    pub function: u32,
    /// The offset of the current instruction in the module that the engine compiled.
    pub offset: u32,
}

/// Describes `frames`, such as `solve (model.c:12)`, leaving out those without a name.
///
/// `original` is the job's module. `compiled` returns the form that the engine compiled, and is
/// called only if there is a line table. Both may be corrupt.
pub fn describe(
    frames: &[Frame],
    original: &[u8],
    compiled: impl FnOnce() -> Option<Vec<u8>>,
) -> Vec<String> {
    let is_active = |(index, _): &(u32, &str)| frames.iter().any(|it| it.function == *index);
    let functions: BTreeMap<u32, &str> = names::functions(original).filter(is_active).collect();
    let offsets: Vec<usize> = frames.iter().map(|frame| frame.offset as usize).collect();
    let table = Table::read(original);
    let ids = table.as_ref().and_then(|table| table.locate(&compiled()?, &offsets));
    let mut texts = Vec::new();
    for (index, frame) in frames.iter().enumerate() {
        let located = table.as_ref().zip(ids.as_ref()).map(|(table, ids)| table.lines(ids[index]));
        let mut lines: Vec<_> = located.into_iter().flatten().take(FRAMES_MAX).collect();
        if lines.is_empty() {
            lines.extend(functions.get(&frame.function).map(|name| (*name, "", 0)));
        }
        lines.retain(|(function, ..)| !STARTUP.contains(function));
        let main = lines.iter().position(|(function, ..)| MAIN.contains(function));
        lines.truncate(main.map_or(FRAMES_MAX, |index| index + 1));
        texts.extend(lines.into_iter().map(|(function, file, line)| match line {
            0 => readable(function),
            _ => format!("{} ({}:{line})", readable(function), names::sanitise(file)),
        }));
        if main.is_some() {
            break;
        }
    }
    let summary = |run: &[String]| match run.len() {
        1 => run[0].clone(),
        _ => format!("{}, recursively", run[0]),
    };
    texts.chunk_by(String::eq).map(summary).collect()
}

/// Explains the functions that the toolchain adds for a call that must trap.
fn readable(function: &str) -> String {
    match names::mismatched_callee(function).map(names::sanitise) {
        Some(callee) => format!("a call of `{callee}` with other types than its definition has"),
        None if MAIN.contains(&function) => "main".to_owned(),
        None => names::sanitise(function).into(),
    }
}

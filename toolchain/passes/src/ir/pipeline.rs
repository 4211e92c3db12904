//! Applies the passes in order, and checks that none has missed a line.

use thiserror::Error;

use super::{
    allocations, casts, common_blocks, common_symbols, fortran, int128, placeholders, varargs,
};
use crate::analysis::argument_order;
use crate::llvm::Check;

/// The most that an error quotes of a line.
const LINE_CHARS_MAX: usize = 300;

/// A line of IR that a pass should have edited.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error("the pass for {subject} does not recognise this LLVM IR: {line}")]
pub struct Unrecognised {
    subject: &'static str,
    line: String,
}

/// The result of the passes.
#[derive(Debug)]
pub struct Edited {
    /// The new IR.
    pub ir: String,
    /// The first line that a pass has missed. The IR may then compute other results.
    pub missed: Option<Unrecognised>,
}

/// What a pass is about, its edit, and its check.
struct Pass(&'static str, fn(&str) -> String, Check);

const C_PASSES: [Pass; 3] = [
    Pass("variadic arguments", varargs::widen, varargs::is_missed),
    Pass("calls without a prototype", placeholders::redirect, placeholders::is_missed),
    Pass("COMMON blocks", common_blocks::declare_in_c, common_blocks::is_missed),
];

const FORTRAN_PASSES: [Pass; 2] = [
    Pass("calls without an interface", placeholders::redirect_fortran, placeholders::is_missed),
    Pass("COMMON blocks", common_blocks::declare_in_fortran, common_blocks::is_missed),
];

const SHARED_PASSES: [Pass; 4] = [
    Pass("conversions to integers", casts::as_on_x86, casts::is_missed),
    Pass("128-bit arithmetic", int128::expand, int128::is_missed),
    Pass("`new` and `delete`", allocations::keep, allocations::is_missed),
    Pass("-fcommon", common_symbols::as_weak, common_symbols::is_missed),
];

/// Applies all passes to clang's IR. With `is_analysed`, it appends the facts for
/// [`argument_order`].
#[must_use]
pub fn edit_c(ir: &[u8], is_analysed: bool) -> Edited {
    // IR escapes all bytes outside of ASCII, except in comments.
    let ir = String::from_utf8_lossy(ir).into_owned();
    let facts = if is_analysed { argument_order::annotate(&ir) } else { String::new() };
    let mut edited = Edited { ir, missed: None }.apply(&C_PASSES);
    edited.ir += &facts;
    edited
}

/// Applies all passes to flang's IR.
#[must_use]
pub fn edit_fortran(ir: &str, options: &fortran::Options) -> Edited {
    let mut edited = Edited { ir: fortran::lower(ir, options), missed: None };
    for (subject, is_missed) in fortran::CHECKS {
        edited.check(subject, is_missed);
    }
    edited.apply(&FORTRAN_PASSES)
}

impl Edited {
    fn apply(mut self, passes: &[Pass]) -> Self {
        for Pass(subject, edit, is_missed) in passes.iter().chain(&SHARED_PASSES) {
            self.ir = edit(&self.ir);
            self.check(subject, *is_missed);
        }
        self
    }

    fn check(&mut self, subject: &'static str, is_missed: Check) {
        if self.missed.is_none()
            && let Some(line) = self.ir.lines().find(|line| is_missed(line))
        {
            let line = line.trim().chars().take(LINE_CHARS_MAX).collect();
            self.missed = Some(Unrecognised { subject, line });
        }
    }

    /// The IR, unless a pass has missed a line.
    ///
    /// # Errors
    /// That line.
    pub fn checked(self) -> Result<String, Unrecognised> {
        self.missed.map_or(Ok(self.ir), Err)
    }
}

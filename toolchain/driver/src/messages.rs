//! What the compiler tells its user: warnings, hints, and the exit code.

use std::process::{ExitCode, ExitStatus};

use manyhands_console::failure::Failure;
use manyhands_console::terminal::Terminal;
use manyhands_passes::internal::Unrecognised;
use manyhands_toolchain::internal::LLVM_VERSION;

use crate::journal::Entry;

const LINES_LISTED_MAX: usize = 5;

/// Records warnings for the end of a build. Outside of one, it shows them if `is_shown`.
pub(crate) fn warn_once(warnings: impl IntoIterator<Item = String>, is_shown: bool) {
    for text in warnings.into_iter().map(|it| format!("warning: {it}")) {
        if !Entry::Warning(text.clone()).record() && is_shown {
            show(&text);
        }
    }
}

pub(crate) fn show(advice: &str) {
    Terminal::detect().note(&format!("manyhands cc: {advice}"));
}

/// Shows a warning, and records it for the summary of a build.
pub(crate) fn warn(text: &str) {
    let text = format!("warning: {text}");
    show(&text);
    Entry::Warning(text).record();
}

/// Shows an error or a hint, and records it for the summary of a failed build.
pub(crate) fn remedy(text: String) {
    show(&text);
    Entry::Remedy(text).record();
}

/// Says that a copy of `file` was compiled, in which these lines were edited.
pub(crate) fn note_edited_copy(file: &str, lines: &[usize]) {
    let listed: Vec<String> = lines.iter().take(LINES_LISTED_MAX).map(usize::to_string).collect();
    let more = if lines.len() > LINES_LISTED_MAX { ", …" } else { "" };
    let noun = if lines.len() == 1 { "line" } else { "lines" };
    let text = format!(
        "note: compiled an edited copy of {file}, to read {noun} {}{more} as GCC does",
        listed.join(", ")
    );
    // A build shows it at its end, once for each file.
    if !Entry::EditedCopy(text.clone()).record() {
        show(&text);
    }
}

/// The failure for IR that a pass cannot handle.
pub(crate) fn unrecognised(error: Unrecognised) -> Failure {
    Failure::failed(error).hint(format!(
        "the program might compute other results. Use LLVM {LLVM_VERSION}, which is tested; if you \
         do, please report this as a bug"
    ))
}

/// Converts an exit status to the code that a shell would report.
pub(crate) fn exit_code(status: ExitStatus) -> ExitCode {
    #[cfg(unix)]
    let signal = std::os::unix::process::ExitStatusExt::signal(&status);
    #[cfg(not(unix))]
    let signal = None::<i32>;
    let code = status.code().or_else(|| signal.map(|number| 128 + number));
    code.and_then(|code| u8::try_from(code).ok()).map_or(ExitCode::FAILURE, ExitCode::from)
}

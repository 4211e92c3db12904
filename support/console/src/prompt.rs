//! Interactive prompts.

use std::io::{self, BufRead as _, Read as _, Write as _};

use crate::terminal::render;

const ANSWER_BYTES_MAX: u64 = 1_024;

/// Asks a yes/no question. Anything but `y` or `yes` counts as no.
pub fn confirm(question: &str) -> io::Result<bool> {
    Ok(read_line(question)?.is_some_and(|answer| is_yes(&answer)))
}

/// Prints a prompt and reads one line. Returns `None` at the end of input.
pub fn read_line(question: &str) -> io::Result<Option<String>> {
    let mut stderr = io::stderr().lock();
    write!(stderr, "{}", render(question))?;
    stderr.flush()?;
    let mut answer = String::new();
    let bytes = io::stdin().lock().take(ANSWER_BYTES_MAX).read_line(&mut answer)?;
    Ok((bytes > 0).then_some(answer))
}

fn is_yes(answer: &str) -> bool {
    matches!(answer.trim().to_lowercase().as_str(), "y" | "yes")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_y_and_yes_are_accepted() {
        assert!(["y", "Y\n", " yes \r\n"].iter().all(|answer| is_yes(answer)));
        assert!(!["", "\n", "n", "no", "yup", "y n"].iter().any(|answer| is_yes(answer)));
    }
}

//! Questions to who sits at the terminal.

use std::io::{self, BufRead as _, Read as _, Write as _};

use crate::terminal::render;

/// Longest answer that is looked at.
const ANSWER_BYTES_MAX: u64 = 64;

/// Asks, and waits: whether they said yes. No answer is a no.
pub(crate) fn says_yes(question: &str) -> io::Result<bool> {
    Ok(said(question)?.is_some_and(|answer| is_yes(&answer)))
}

/// Asks, and waits for a line; nothing if there will be none.
pub(crate) fn said(question: &str) -> io::Result<Option<String>> {
    let mut screen = io::stderr().lock();
    write!(screen, "{}", render(question))?;
    screen.flush()?;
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
    fn only_a_clear_yes_is_one() {
        assert!(["y", "Y\n", " yes \r\n"].iter().all(|answer| is_yes(answer)));
        assert!(!["", "\n", "n", "no", "yup", "y n"].iter().any(|answer| is_yes(answer)));
    }
}

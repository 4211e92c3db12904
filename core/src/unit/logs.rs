//! The end of what a replica printed. Logs are for the scientist to read: no vote includes them,
//! and nothing verifies them.

/// The most that is kept of each stream.
pub const LOG_TAIL_BYTES: usize = 4_096;

/// The first line of a stream whose beginning was dropped.
const CUT: &str = "[…]\n";

/// The end of a replica's standard streams, each at most [`LOG_TAIL_BYTES`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Logs {
    /// Standard error.
    pub stderr: String,
    /// Standard output. Empty after a success, when it is an output.
    pub stdout: String,
}

impl Logs {
    /// Keeps the end of both streams. Returns `None` if both are blank.
    #[must_use]
    pub fn new(stderr: &str, stdout: &str) -> Option<Box<Self>> {
        let logs = Self { stderr: tail(stderr), stdout: tail(stdout) };
        (logs.size_bytes() > 0).then(|| Box::new(logs))
    }

    /// The size of both streams.
    #[must_use]
    pub fn size_bytes(&self) -> usize {
        self.stderr.len() + self.stdout.len()
    }
}

/// The end of a stream, from the start of a line if that loses little.
fn tail(text: &str) -> String {
    if text.trim().is_empty() {
        return String::new();
    }
    if text.len() <= LOG_TAIL_BYTES {
        return text.to_owned();
    }
    let end = &text[text.ceil_char_boundary(text.len() - (LOG_TAIL_BYTES - CUT.len()))..];
    let lines = end.split_once('\n').filter(|(_, rest)| rest.len() > LOG_TAIL_BYTES / 2);
    [CUT, lines.map_or(end, |(_, rest)| rest)].concat()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn blank_streams_are_no_logs() {
        assert_eq!(Logs::new("", " \n"), None);
    }

    #[test]
    fn long_stream_keeps_its_last_whole_lines() {
        let text: String = (0..2_000).map(|line| format!("line {line}\n")).collect();
        let kept = tail(&text);
        assert!(kept.starts_with("[…]\nline ") && kept.ends_with("line 1999\n"), "{kept}");
        assert_eq!(tail(&kept), kept);
    }

    #[test]
    fn long_line_is_cut_between_characters() {
        for padding in 0..3 {
            let kept = tail(&("€".repeat(5_000) + &"x".repeat(padding) + "\n"));
            assert!((LOG_TAIL_BYTES - 2..=LOG_TAIL_BYTES).contains(&kept.len()));
        }
    }
}

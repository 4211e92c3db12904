//! Diagnostics that `manyhands check` collects during a run.
//!
//! The guest cannot observe them, they are in no checkpoint or digest, and workers leave them off.

/// The maximum number of distinct messages recorded per kind.
const MESSAGES_MAX: usize = 100;
const MISSING_PATHS_MAX: usize = 1_000;
/// Longer messages are truncated.
pub(crate) const MESSAGE_BYTES_MAX: usize = 1_000;

/// Signs that a run's result may differ from that of a native build.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Diagnostics {
    /// Distinct messages of the C library, in order of first appearance.
    pub messages: Vec<LibraryMessage>,
    /// Whether messages were dropped because there were too many.
    pub is_truncated: bool,
    /// Whether the memory limit refused an allocation.
    pub hit_memory_limit: bool,
    /// The first file or folder that the guest could not create for lack of a working folder.
    pub denied_file: Option<String>,
    /// The first paths that the guest looked for in vain, from the root folder.
    pub(crate) missing_paths: Vec<String>,
}

/// A line `manyhands: KIND: TEXT` that the C library of `manyhands cc` wrote to descriptor 2.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct LibraryMessage {
    /// `stub`, `sanitizer` or `memory`.
    pub kind: &'static str,
    /// The rest of the line. It comes from the guest and may contain control characters.
    pub text: String,
}

impl LibraryMessage {
    fn parse(bytes: &[u8]) -> Option<Self> {
        let rest = bytes.strip_prefix(b"manyhands: ")?;
        ["stub", "sanitizer", "memory"].into_iter().find_map(|kind| {
            let text = rest.strip_prefix(kind.as_bytes())?.strip_prefix(b": ")?;
            let line = text.split(|&byte| byte == b'\n').next()?;
            Some(Self { kind, text: String::from_utf8_lossy(line).into_owned() })
        })
    }
}

impl Diagnostics {
    pub(crate) fn record_missing(&mut self, path: String) {
        if self.missing_paths.len() < MISSING_PATHS_MAX && !self.missing_paths.contains(&path) {
            self.missing_paths.push(path);
        }
    }

    /// Records the content of one write, if it is a library message.
    pub(crate) fn record(&mut self, bytes: &[u8]) {
        let Some(message) = LibraryMessage::parse(bytes) else { return };
        if self.messages.contains(&message) {
            return;
        }
        if self.messages.iter().filter(|other| other.kind == message.kind).count() < MESSAGES_MAX {
            self.messages.push(message);
        } else {
            self.is_truncated = true;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn records_each_message_once() {
        let mut diagnostics = Diagnostics::default();
        for line in [
            "manyhands: stub: fork: fails\n",
            "manyhands: stubborn: no\n",
            "the program says manyhands: stub: no\n",
            "manyhands: stub: fork: fails\n",
            "manyhands: memory: 5 GiB\nmore",
        ] {
            diagnostics.record(line.as_bytes());
        }
        let actual: Vec<_> = diagnostics.messages.iter().map(|m| (m.kind, &*m.text)).collect();
        assert_eq!(actual, [("stub", "fork: fails"), ("memory", "5 GiB")]);
        assert!(!diagnostics.is_truncated);
    }

    #[test]
    fn many_messages_of_one_kind_do_not_hide_another_kind() {
        let mut diagnostics = Diagnostics::default();
        for number in 0..2 * MESSAGES_MAX {
            diagnostics.record(format!("manyhands: stub: {number}\n").as_bytes());
        }
        diagnostics.record(b"manyhands: sanitizer: a.c:1:1: overflow\n");
        assert_eq!(diagnostics.messages.len(), MESSAGES_MAX + 1);
        assert_eq!(diagnostics.messages[MESSAGES_MAX].kind, "sanitizer");
        assert!(diagnostics.is_truncated);
    }
}

//! What `manyhands check` records about a run beside its outcome. The guest cannot observe the
//! recording, it is in no checkpoint or digest, and workers do not turn it on.

use crate::files::{ROOT, ResolvedPath};
use crate::host::Host;
use crate::wasi::memory::GuestMemory;

/// Most distinct messages of one kind that are recorded.
const MESSAGES_MAX: usize = 100;
/// Longer messages are cut.
const MESSAGE_BYTES_MAX: usize = 1_000;
/// The C library writes a message with fewer buffers than this.
const BUFFERS_MAX: u32 = 16;

/// Signs that a run may not have given the program's native result.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Diagnostics {
    /// Distinct messages of the C library, in order of first appearance.
    pub messages: Vec<LibraryMessage>,
    /// Whether there were more messages than are recorded.
    pub is_truncated: bool,
    /// Whether the memory limit refused an allocation.
    pub hit_memory_limit: bool,
    /// The first file or folder that the guest could not create for lack of a working folder.
    pub denied_file: Option<String>,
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
    /// Records `bytes`, the content of one write, if it is a message.
    fn record(&mut self, bytes: &[u8]) {
        let Some(message) = LibraryMessage::parse(bytes) else { return };
        if self.messages.contains(&message) {
            return;
        }
        if self.messages.iter().filter(|known| known.kind == message.kind).count() < MESSAGES_MAX {
            self.messages.push(message);
        } else {
            self.is_truncated = true;
        }
    }
}

impl Host {
    /// Inspects a write to descriptor 2, even one that is going to fail.
    pub(crate) fn diagnose_write(&mut self, memory: &GuestMemory<'_>, buffers: u32, count: u32) {
        let Some(diagnostics) = &mut self.diagnostics else { return };
        let Ok(buffers) = memory.buffers(buffers, count.min(BUFFERS_MAX)) else { return };
        let parts = buffers.iter().map_while(|it| memory.slice(it.pointer, it.length).ok());
        let bytes: Vec<u8> = parts
            .flat_map(|part| part[..part.len().min(MESSAGE_BYTES_MAX)].to_vec())
            .take(MESSAGE_BYTES_MAX)
            .collect();
        diagnostics.record(&bytes);
    }

    /// Inspects an attempt to create a file or folder.
    pub(crate) fn diagnose_create(&mut self, resolved: &ResolvedPath) {
        if let Some(diagnostics) = &mut self.diagnostics
            && !self.files.is_furnished()
            && let (Some((ROOT, name)), None) = (&resolved.slot, resolved.node)
        {
            diagnostics.denied_file.get_or_insert_with(|| name.clone());
        }
    }

    /// Ends the recording, if there is one.
    pub(crate) fn take_diagnostics(&mut self) -> Option<Diagnostics> {
        let mut diagnostics = self.diagnostics.take()?;
        diagnostics.hit_memory_limit |= self.hit_memory_limit;
        Some(diagnostics)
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
        let found: Vec<_> = diagnostics.messages.iter().map(|it| (it.kind, &*it.text)).collect();
        assert_eq!(found, [("stub", "fork: fails"), ("memory", "5 GiB")]);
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

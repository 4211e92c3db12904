//! Detects microphone use, which suggests that the owner is in a call or is recording.

use std::path::Path;

use super::sysfs::{list, read_text};

/// Whether any capture device in `/proc/asound` is running. Returns `None` if there is none.
pub(super) fn is_recording(asound: &Path) -> Option<bool> {
    let cards = list(asound, |name| name.starts_with("card"));
    let mut captures = cards
        .into_iter()
        .flat_map(|card| list(&card, |name| name.starts_with("pcm") && name.ends_with('c')))
        .flat_map(|device| list(&device, |name| name.starts_with("sub")))
        .peekable();
    captures.peek()?;
    let is_running = |status: &str| status.lines().any(|line| line == "state: RUNNING");
    Some(captures.any(|capture| is_running(&read_text(&capture.join("status")))))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::probe::linux::sysfs::write;

    #[test]
    fn running_capture_device_is_detected() {
        let folder = tempfile::tempdir().unwrap();
        let asound = folder.path();
        assert_eq!(is_recording(asound), None);
        let write = |device, status| write(asound, &format!("card0/{device}/sub0/status"), status);
        write("pcm0p", "state: RUNNING\nowner_pid   : 9\n");
        assert_eq!(is_recording(asound), None, "there is no microphone");
        write("pcm0c", "closed\n");
        assert_eq!(is_recording(asound), Some(false));
        write("pcm0c", "state: RUNNING\nowner_pid   : 9\n");
        assert_eq!(is_recording(asound), Some(true));
    }
}

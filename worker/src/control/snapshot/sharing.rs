//! The part of a snapshot that covers blob sharing with other workers.

use std::fmt;

use manyhands_core::base::size::Size;
use manyhands_core::worker::governor::tally;
use serde::{Deserialize, Serialize};

use super::reason::ReasonSummary;
use crate::config::Mode;

/// The state of blob sharing with other workers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sharing {
    /// The effective mode. It is always `Off` if the coordinator has no key, since peers could not
    /// be authenticated.
    pub mode: Mode,
    /// The number of connected peers.
    pub linked: usize,
    /// Today's traffic.
    pub today: Exchanged,
    /// The traffic of all recorded days, up to 400.
    pub in_all: Exchanged,
    /// The limit on uploads to other networks. `None` if the mode sends nothing there, or if the
    /// limit depends on an uplink measurement that is still pending.
    pub upload_bytes_per_s_max: Option<u64>,
    /// Why uploads are paused, if they are.
    pub paused: Option<ReasonSummary>,
}

/// Blob traffic with other workers, excluding the coordinator.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Exchanged {
    /// Sent to other workers.
    pub given_bytes: u64,
    /// Received from other workers.
    pub taken_bytes: u64,
}

impl Sharing {
    /// Combines two projects. Only the peer counts add up; the other values are per machine.
    pub(crate) fn merge(self, other: Self) -> Self {
        let linked = self.linked + other.linked;
        // A project without a coordinator's key exchanges nothing.
        let base = if self.mode == Mode::Off { other } else { self };
        Self { linked, ..base }
    }
}

impl From<tally::Exchanged> for Exchanged {
    fn from(traffic: tally::Exchanged) -> Self {
        Self { given_bytes: traffic.sent_bytes(), taken_bytes: traffic.received_bytes() }
    }
}

impl fmt::Display for Exchanged {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [sent, received] = [self.sent_bytes(), self.received_bytes()].map(Size);
        write!(f, "{sent} sent, {received} received")
    }
}

impl fmt::Display for Sharing {
    /// One or two lines.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.mode == Mode::Off {
            return writeln!(f, "file sharing: off");
        }
        let peers = self.linked;
        let today = self.today;
        let total = self.in_all;
        let scope = self.mode.in_words();
        write!(f, "file sharing with {scope}: {peers} connected; today {today}; total {total}")?;
        match (self.mode, self.upload_bytes_per_s_max) {
            (Mode::Off | Mode::Lan, _) => {}
            (Mode::Full, None) => f.write_str("; upload speed not measured yet")?,
            (Mode::Full, Some(max)) => write!(f, "; upload limit {}/s", Size(max))?,
        }
        f.write_str("\n")?;
        match &self.paused {
            Some(reason) => writeln!(f, "uploads to other workers: {}", reason.describe()),
            None => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn display_shows_mode_traffic_limit_and_pause() {
        let today = Exchanged { given_bytes: 12 << 20, taken_bytes: 5 };
        let in_all = Exchanged { given_bytes: 3 << 30, taken_bytes: 1 << 20 };
        let lan = Sharing { mode: Mode::Lan, linked: 3, today, in_all, ..Sharing::default() };
        let line = "file sharing with workers on the local network: 3 connected; \
                    today 12 MiB sent, 5 B received; total 3 GiB sent, 1 MiB received\n";
        assert_eq!(lan.to_string(), line);
        let reason = ReasonSummary { code: "rule:metered".to_owned(), words: "metered".to_owned() };
        let full = Sharing {
            mode: Mode::Full,
            upload_bytes_per_s_max: Some(256 << 10),
            paused: Some(reason),
            ..lan
        };
        assert_eq!(
            full.to_string(),
            line.replace("workers on the local network", "all workers of the project").replace(
                "1 MiB received\n",
                "1 MiB received; upload limit 256 KiB/s\n\
                 uploads to other workers: paused by rule `metered`\n"
            )
        );
        let unmeasured = Sharing { upload_bytes_per_s_max: None, paused: None, ..full.clone() };
        assert!(unmeasured.to_string().ends_with("; upload speed not measured yet\n"));
        let off = Sharing { mode: Mode::Off, ..full };
        assert_eq!(off.to_string(), "file sharing: off\n");
    }
}

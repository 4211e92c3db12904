//! The requests of the control socket, and their one-line text form.

use std::fmt;
use std::str::FromStr;

use manyhands_core::base::time::Span;
use manyhands_core::worker::governor::ControlCommand;

use crate::internal::CommandRequest;

/// The longest allowed snooze.
pub const SNOOZE_MAX: Span = Span::hours(31 * 24);

/// The maximum number of days in a log request.
pub const DAYS_MAX: u32 = 400;

/// A request to a running worker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Request {
    /// The status as text.
    Status,
    /// The status as JSON; see [`Snapshot`](super::Snapshot).
    Snapshot,
    /// A stream of snapshots, one per line, about once a second.
    Watch,
    /// The URL of the worker's web page, which is opened if necessary.
    Page,
    /// A link that signs a browser in at a project's site. The response may be an error message.
    Site {
        /// The project's index in the settings.
        project: usize,
    },
    /// A summary of how the last days were spent.
    Log {
        /// The number of days including today, from 1 to [`DAYS_MAX`].
        days: u32,
    },
    /// Known peers and the traffic with them: one [`PeersView`](crate::PeersView) per project, as
    /// JSON.
    Peers,
    /// A command from the machine's owner: pause, resume, snooze or finish.
    Wish(ControlCommand),
    /// Allows or forbids remote control from the projects' sites. The response is empty.
    Remote(bool),
    /// Saves and returns the unfinished work, and exits, as after SIGTERM. The response is empty.
    Stop,
    /// Reads the list of projects at once. The response is empty.
    Reload,
}

/// A line that is not a valid request.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "unknown request `{0}`: use status, snapshot, watch, page, site N, log DAYS, peers, \
     pause, resume, snooze MILLISECONDS, finish, remote on, remote off, reload or exit"
)]
pub struct RequestError(String);

impl fmt::Display for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Status => f.write_str("status"),
            Self::Snapshot => f.write_str("snapshot"),
            Self::Watch => f.write_str("watch"),
            Self::Page => f.write_str("page"),
            Self::Site { project } => write!(f, "site {project}"),
            Self::Log { days } => write!(f, "log {days}"),
            Self::Remote(true) => f.write_str("remote on"),
            Self::Remote(false) => f.write_str("remote off"),
            Self::Stop => f.write_str("exit"),
            Self::Reload => f.write_str("reload"),
            Self::Peers => f.write_str("peers"),
            CommandRequest(ControlCommand::Pause) => f.write_str("pause"),
            CommandRequest(ControlCommand::Resume) => f.write_str("resume"),
            CommandRequest(ControlCommand::Snooze(span)) => write!(f, "snooze {}", span.0),
            CommandRequest(ControlCommand::Finish) => f.write_str("finish"),
        }
    }
}

impl FromStr for Request {
    type Err = RequestError;

    fn from_str(line: &str) -> Result<Self, RequestError> {
        let words: Vec<&str> = line.split_whitespace().collect();
        let request = match words[..] {
            ["status"] => Some(Self::Status),
            ["snapshot"] => Some(Self::Snapshot),
            ["watch"] => Some(Self::Watch),
            ["page"] => Some(Self::Page),
            ["site", project] => project.parse().ok().map(|project| Self::Site { project }),
            ["log", days] => {
                let days = days.parse().ok().filter(|days| (1..=DAYS_MAX).contains(days));
                days.map(|days| Self::Log { days })
            }
            ["remote", switch @ ("on" | "off")] => Some(Self::Remote(switch == "on")),
            ["exit"] => Some(Self::Stop),
            ["reload"] => Some(Self::Reload),
            ["peers"] => Some(Self::Peers),
            ["pause"] => Some(CommandRequest(ControlCommand::Pause)),
            ["resume"] => Some(CommandRequest(ControlCommand::Resume)),
            ["snooze", ms] => {
                let span = ms.parse().ok().map(Span).filter(|span| *span <= SNOOZE_MAX);
                span.map(|span| CommandRequest(ControlCommand::Snooze(span)))
            }
            ["finish"] => Some(CommandRequest(ControlCommand::Finish)),
            _ => None,
        };
        request.ok_or_else(|| RequestError(line.trim().to_owned()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_round_trip_through_text() {
        for request in [
            Request::Status,
            Request::Snapshot,
            Request::Watch,
            Request::Page,
            Request::Log { days: 7 },
            Request::Peers,
            CommandRequest(ControlCommand::Pause),
            CommandRequest(ControlCommand::Resume),
            CommandRequest(ControlCommand::Snooze(Span::hours(2))),
            CommandRequest(ControlCommand::Finish),
        ] {
            assert_eq!(request.to_string().parse(), Ok(request));
        }
    }

    #[test]
    fn invalid_requests_are_rejected() {
        let long = format!("snooze {}", SNOOZE_MAX.0 + 1);
        for line in ["", "stop", "log", "log 0", "log 401", "snooze", "snooze -1", &long, "pause 1"]
        {
            assert_eq!(line.parse::<Request>(), Err(RequestError(line.to_owned())));
        }
    }
}

//! The owner's manual commands, which take priority over the configuration.

use super::reason::Reason;
use crate::base::time::Span;

/// A manual command to the worker.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ControlCommand {
    /// Follow the limits and rules. Issuing this command also ends any resume delay.
    #[default]
    Resume,
    /// Pause until the next command.
    Pause,
    /// Pause for this long.
    Snooze(Span),
    /// Finish the started units, start no others, and then stop.
    Finish,
}

/// A command and the uptime at which it was issued.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct TimedCommand {
    command: ControlCommand,
    at: Span,
}

impl TimedCommand {
    pub(super) const fn new(command: ControlCommand, uptime: Span) -> Self {
        Self { command, at: uptime }
    }

    /// The command in effect. A snooze holds its remaining time, and then becomes `Resume`.
    pub(super) fn current(self, uptime: Span) -> ControlCommand {
        let ControlCommand::Snooze(span) = self.command else { return self.command };
        let left = span.minus(uptime.minus(self.at));
        if left == Span::ZERO { ControlCommand::Resume } else { ControlCommand::Snooze(left) }
    }
}

impl ControlCommand {
    /// The pause reason, if the command pauses the worker.
    pub(super) const fn reason(self) -> Option<Reason> {
        match self {
            Self::Pause => Some(Reason::Paused),
            Self::Snooze(_) => Some(Reason::Snoozed),
            Self::Resume | Self::Finish => None,
        }
    }
}

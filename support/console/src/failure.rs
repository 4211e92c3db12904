//! The error type of all commands: a message, an optional hint and an exit code.

use std::error::Error as _;
use std::fmt::Display;
use std::io;

use manyhands_net::link::LinkError;
use manyhands_os::advice;
use manyhands_proto::version;
use manyhands_release::ReleaseError;
use tonic::{Code, Status};

use crate::mirror::MirrorError;

/// Exit code of a command that could not do its work.
const FAILED: u8 = 1;
/// Exit code for incorrect usage or invalid input, the same as `clap`'s.
const BAD_INPUT: u8 = 2;

/// A command's error.
#[derive(Clone, Debug)]
pub struct Failure {
    /// The exit code.
    pub exit: u8,
    message: String,
    /// What to do next.
    pub hint: Option<String>,
}

impl Failure {
    /// An error that occurred although the input was valid.
    pub fn failed(message: impl Display) -> Self {
        Self { exit: FAILED, message: message.to_string(), hint: None }
    }

    /// An error in the user's input. Nothing was changed.
    pub fn bad_input(message: impl Display) -> Self {
        Self { exit: BAD_INPUT, message: message.to_string(), hint: None }
    }

    /// Adds a hint on how to fix the error.
    pub fn hint(mut self, hint: impl Into<String>) -> Self {
        self.hint = Some(hint.into());
        self
    }

    /// The error message, without the hint.
    pub fn message(&self) -> &str {
        &self.message
    }
}

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Self {
        if error.kind() == io::ErrorKind::BrokenPipe {
            // The reader closed the pipe, as `head` does. Exit successfully.
            return Self { exit: 0, message: String::new(), hint: None };
        }
        Self::failed(advice::describe(&error))
    }
}

impl From<LinkError> for Failure {
    fn from(error: LinkError) -> Self {
        Self::failed(error)
    }
}

impl From<Status> for Failure {
    /// Uses the coordinator's message, which is written for users.
    fn from(status: Status) -> Self {
        let message = status.message();
        match status.code() {
            Code::InvalidArgument | Code::FailedPrecondition | Code::NotFound => {
                Self::bad_input(message)
            }
            // Other denials, such as of a colleague's job, do not end with an invite.
            Code::PermissionDenied | Code::Unauthenticated if message.contains("invite") => {
                Self::failed(message).hint(
                    "ask the operator for an invite: scientists use `manyhands join`, volunteers \
                     `manyhands worker --join`",
                )
            }
            // Without a source, the status came from the coordinator, not the transport.
            Code::Unavailable if status.source().is_none() => {
                Self::failed(format!("the coordinator is temporarily unavailable: {message}"))
            }
            Code::Unavailable => {
                Self::failed(format!("lost the connection to the coordinator: {message}"))
                    .hint("submitted jobs are not affected; try again later")
            }
            Code::Unimplemented => Self::failed(version::unknown_call(&status))
                .hint("ask the operator to update the coordinator"),
            _ => Self::failed(message),
        }
    }
}

impl From<ReleaseError> for Failure {
    fn from(error: ReleaseError) -> Self {
        match error {
            ReleaseError::Key => Self::bad_input(error),
            _ => Self::failed(error),
        }
    }
}

impl From<MirrorError> for Failure {
    fn from(error: MirrorError) -> Self {
        Self::failed(error)
    }
}

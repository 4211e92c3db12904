//! The per-project part of a snapshot.

use std::fmt;
use std::iter::Sum;

use manyhands_proto::v1;
use serde::{Deserialize, Serialize};

/// One project that this machine computes for.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProjectSummary {
    /// The configured name, or else the coordinator's address.
    pub name: String,
    /// The name to display: the configured one, or else the project's own, or else the address.
    #[serde(default)]
    pub title: String,
    /// Its coordinator's key, which identifies it in commands.
    #[serde(default)]
    pub key: String,
    /// Its number in the page's routes and in `site` requests, while the worker runs.
    #[serde(default)]
    pub number: usize,
    /// Whether the machine works for it.
    #[serde(default)]
    pub state: ProjectState,
    /// The operator's message, if it has ended.
    #[serde(default)]
    pub farewell: Option<String>,
    /// The public descriptions of the jobs that it runs here, or else of some others.
    #[serde(default)]
    pub science: Vec<Showcase>,
    /// A number that changes with the newest picture that one of its programs has offered.
    #[serde(default)]
    pub preview: Option<u64>,
    /// The project's relative share of the machine.
    pub share: u32,
    /// The connection to its coordinator.
    pub coordinator: Coordinator,
    /// The number of slots that it occupies.
    pub slots: usize,
    /// The number of its unfinished units on this machine.
    pub units: usize,
    /// CPU time of its runs that have finished since the start.
    pub computed_ms: u64,
    /// The credit earned in this project.
    pub credit: Credit,
}

/// Whether a machine works for a project.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ProjectState {
    /// It does, whenever the limits allow.
    #[default]
    Active,
    /// The owner has paused this project.
    Paused,
    /// Its operator has announced its end.
    Ended,
    /// The owner has left it. The worker returns its work, and then no longer lists it.
    Leaving,
}

impl ProjectState {
    /// Why the machine does not work for a project with this `farewell`, if it does not.
    #[must_use]
    pub fn explain(self, farewell: Option<&str>) -> Option<String> {
        Some(match (self, farewell.unwrap_or_default()) {
            (Self::Active, _) => return None,
            (Self::Paused, _) => "you paused this project".to_owned(),
            (Self::Leaving, _) => "you left this project".to_owned(),
            (Self::Ended, "") => "the project has ended".to_owned(),
            (Self::Ended, message) => format!("the project has ended: {message}"),
        })
    }
}

/// What a scientist has made public about a job.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Showcase {
    /// The job's number.
    pub job: u64,
    /// The title.
    pub title: String,
    /// The summary; may be empty.
    pub summary: String,
    /// An HTTP or HTTPS URL; may be empty.
    pub link: String,
    /// Whether the job has a picture.
    pub has_picture: bool,
}

impl From<v1::Showcase> for Showcase {
    fn from(v1::Showcase { job, title, summary, link, has_picture }: v1::Showcase) -> Self {
        Self { job, title, summary, link, has_picture }
    }
}

impl fmt::Display for Showcase {
    /// One line.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.title)?;
        if !self.summary.is_empty() {
            write!(f, ": {}", self.summary)?;
        }
        if self.link.is_empty() { Ok(()) } else { write!(f, " ({})", self.link) }
    }
}

/// The connection to a coordinator.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Coordinator {
    /// The coordinator's address.
    pub place: String,
    /// Whether the stream is open.
    pub is_connected: bool,
    /// The coordinator's reason for temporarily refusing work to this host.
    pub refused: Option<String>,
    /// Any other reason why the worker is not connected.
    #[serde(default)]
    pub away: Option<String>,
}

/// This host's credit in millionths, as last reported by the coordinator.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Credit {
    /// The total; `None` until the coordinator has reported it.
    pub total_micro: Option<u64>,
    /// The amount earned since the worker started.
    pub since_start_micro: u64,
}

impl Sum for Credit {
    /// The total is `None` only if it is unknown for every project.
    fn sum<I: Iterator<Item = Self>>(credits: I) -> Self {
        credits.fold(Self::default(), |sum, credit| Self {
            total_micro: match (sum.total_micro, credit.total_micro) {
                (Some(sum), Some(more)) => Some(sum.saturating_add(more)),
                (known, None) | (None, known) => known,
            },
            since_start_micro: sum.since_start_micro.saturating_add(credit.since_start_micro),
        })
    }
}

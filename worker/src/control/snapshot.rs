//! The worker's status snapshot: one model for the command line, the terminal view and the web
//! page.
//!
//! `SNAPSHOT.md` describes the JSON form. Strings such as job names are untrusted, so escape them
//! before showing them in a terminal or browser. Unknown values are `null` (`None`), never omitted
//! or guessed. Fields with `#[serde(default)]` are absent from older workers' snapshots.

use serde::{Deserialize, Serialize};

mod days;
mod headline;
mod project;
mod reason;
mod sharing;
mod site;
mod text;
mod tier;

#[doc(hidden)]
pub use {
    Backlog as Held, DaySummary as DayShown, GovernorSummary as Governed, OwnerCommand as Wished,
    ProjectSummary as ProjectShown, ReasonSummary as Why, SiteSummary as SiteShown,
};

pub use self::days::{DaySummary, HISTORY_DAYS, Wait};
pub use self::headline::Headline;
pub use self::project::{Coordinator, Credit, ProjectState, ProjectSummary, Showcase};
pub use self::reason::ReasonSummary;
pub use self::sharing::{Exchanged, Sharing};
pub use self::site::{Notice, SiteSummary};
pub use self::tier::{TierProgram, TierState, TierSummary};

/// The format version. Removing a field or changing its meaning increments it; adding one does not.
pub const VERSION: u32 = 1;

/// A worker's complete status at one moment.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Snapshot {
    /// See [`VERSION`].
    pub version: u32,
    /// The snapshot's time, in milliseconds since the Unix epoch.
    pub at_ms: u64,
    /// The machine's public name. If empty, `host-` followed by the start of its key.
    pub nickname: String,
    /// The state in a few words.
    #[serde(default)]
    pub headline: Headline,
    /// The preset that the limits match: `light`, `balanced`, `full` or `custom`.
    #[serde(default)]
    pub effort: String,
    /// Whether the worker is set to ignore user activity, or cannot detect it.
    #[serde(default)]
    pub ignores_user: bool,
    /// Whether the owner allows remote control from the projects' sites.
    #[serde(default)]
    pub allows_remote: bool,
    /// The first project's coordinator.
    pub coordinator: Coordinator,
    /// The governor's current decision.
    pub governor: GovernorSummary,
    /// All slots in order, including free ones.
    pub slots: Vec<Slot>,
    /// Queued units and undelivered reports.
    pub held: Backlog,
    /// The compilation in progress, if any.
    #[serde(default)]
    pub compiling: Option<Compiling>,
    /// The optimising tier, if it is turned on.
    #[serde(default)]
    pub tier: Option<TierSummary>,
    /// The last failure of this machine since the worker started, such as a full disk.
    #[serde(default)]
    pub last_error: Option<LastError>,
    /// The layers of OS-level isolation that slots lack here, such as `files` and `network`.
    #[serde(default)]
    pub missing_isolation: Vec<String>,
    /// The current sensor readings.
    pub sensors: Vec<Sensor>,
    /// One sentence for each rule that is inactive because its sensor is missing, and for each
    /// sensor file that is unreadable or stale.
    pub blind: Vec<String>,
    /// Today's network traffic.
    pub network: Network,
    /// Blob sharing with other workers.
    #[serde(default)]
    pub sharing: Option<Sharing>,
    /// The credit of all projects together.
    pub credit: Credit,
    /// The projects: those of the settings in their order, and then any others.
    #[serde(default)]
    pub projects: Vec<ProjectSummary>,
    /// The projects that have a website.
    #[serde(default)]
    pub sites: Vec<SiteSummary>,
    /// The days within the last [`HISTORY_DAYS`] on which the worker ran, oldest first.
    pub days: Vec<DaySummary>,
}

/// The governor's current decision.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GovernorSummary {
    /// The decision as a sentence.
    pub sentence: String,
    /// How many programs may run concurrently; 0 means paused.
    pub slots: u32,
    /// The percentage of the time that they may run.
    pub cpu_percent: u8,
    /// Why no more may run.
    pub reason: Option<ReasonSummary>,
    /// Why transfers are paused, if they are.
    pub no_network: Option<ReasonSummary>,
    /// The last command from the machine's owner.
    pub wish: OwnerCommand,
    /// Whether the worker is shutting down.
    pub is_draining: bool,
}

/// The last command from the machine's owner.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum OwnerCommand {
    /// Compute according to the limits and rules.
    #[default]
    Resume,
    /// Pause until resumed.
    Pause,
    /// Pause for a limited time.
    Snooze {
        /// The remaining time.
        left_ms: u64,
    },
    /// Finish the started units, then exit.
    Finish,
}

/// One slot.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Slot {
    /// The slot's index, from 0.
    pub number: usize,
    /// Whether the slot is free, running or suspended.
    pub state: SlotState,
    /// The replica in the slot.
    pub work: Option<Work>,
}

/// The state of a slot.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SlotState {
    /// No replica is assigned.
    #[default]
    Free,
    /// Computing.
    Running,
    /// Checkpointing before a suspension.
    Saving,
    /// Suspended, with its memory intact.
    Stopped,
    /// Suspended, with its memory released. It will resume from its newest checkpoint.
    Emptied,
}

/// The replica in a slot.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Work {
    /// The project's name.
    #[serde(default)]
    pub project: String,
    /// The replica's id as job, unit and replica number: `1/17.0`.
    pub replica: String,
    /// The name of the job.
    pub job: String,
    /// The submitter's description of the job; may be empty.
    pub description: String,
    /// The submitter's name according to the coordinator, or the start of their key.
    pub submitter: String,
    /// Why this host computes the unit.
    pub why: String,
    /// Progress in millionths.
    pub progress_ppm: u32,
    /// If the program reports no progress: an estimate from the job's work counts, in millionths.
    #[serde(default)]
    pub estimated_ppm: Option<u32>,
    /// CPU time used on this host.
    pub cpu_ms: u64,
}

/// Queued units, undelivered reports, and totals since the worker started.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Backlog {
    /// Units that wait for a slot or for their inputs.
    pub units: usize,
    /// The waiting units whose inputs are downloaded.
    pub ready: usize,
    /// Reports on disk that the coordinator has not acknowledged.
    pub reports: usize,
    /// The unacknowledged reports of self-assigned units.
    #[serde(default)]
    pub chosen: usize,
    /// Reports acknowledged since the start.
    pub reported: u64,
    /// CPU time of the runs that have finished since the start.
    pub computed_ms: u64,
}

/// A program that is being compiled for this machine.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Compiling {
    /// The job's name.
    pub job: String,
    /// Progress, estimated from the speed of earlier compilations.
    pub about_percent: u8,
    /// CPU time used so far.
    pub cpu_ms: u64,
}

/// A failure of this machine.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LastError {
    /// When it last occurred, in milliseconds since the Unix epoch.
    pub at_ms: u64,
    /// The cause.
    pub message: String,
}

/// A sensor reading.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sensor {
    /// The name that rules use.
    pub name: String,
    /// The value with its unit; `None` if unknown.
    pub value: Option<String>,
}

/// The worker's network traffic, including an estimate of packet headers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Network {
    /// Bytes sent and received today.
    pub today_bytes: u64,
    /// The daily limit, if there is one.
    pub day_max_bytes: Option<u64>,
    /// Bytes sent and received in this calendar month.
    #[serde(default)]
    pub month_bytes: u64,
    /// The monthly limit, if there is one.
    #[serde(default)]
    pub month_max_bytes: Option<u64>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn documented_example_parses_and_has_every_field() {
        let page = include_str!("SNAPSHOT.md");
        let (_, json) = page.split_once("```json\n").unwrap();
        let (json, _) = json.split_once("```").unwrap();
        let documented: serde_json::Value = serde_json::from_str(json).unwrap();
        let snapshot: Snapshot = serde_json::from_value(documented.clone()).unwrap();
        assert_eq!(serde_json::to_value(snapshot).unwrap(), documented);
    }

    #[test]
    fn snapshot_round_trips_through_json() {
        let governor = GovernorSummary {
            wish: OwnerCommand::Snooze { left_ms: 7 },
            ..GovernorSummary::default()
        };
        let slot = Slot { state: SlotState::Saving, work: Some(Work::default()), number: 0 };
        let snapshot = Snapshot { governor, slots: vec![slot], ..Snapshot::default() };
        let json = serde_json::to_string(&snapshot).unwrap();
        assert!(json.contains(r#""wish":{"snooze":{"left_ms":7}}"#), "{json}");
        assert!(json.contains(r#""state":"saving""#), "{json}");
        assert!(json.contains(r#""total_micro":null"#), "unknown must be null: {json}");
        assert_eq!(serde_json::from_str::<Snapshot>(&json).unwrap(), snapshot);
    }
}

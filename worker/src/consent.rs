//! The volunteer's consent: a dated record in the data folder each time it is given or withdrawn.
//!
//! `consent.jsonl` is append-only. Each line is a [`Record`] as JSON:
//!
//! ```text
//! {"at":"2027-02-03T04:05:06Z","event":"given","project":"ivwh…","version":1,"text":"9f2c…",…}
//! ```

mod rfc3339;

use std::fs::{self, OpenOptions};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use manyhands_core::base::time::Timestamp;
use manyhands_os::{advice, disk};
use manyhands_proto::invite::Invite;
use serde::{Deserialize, Serialize};
#[doc(hidden)]
pub use {ConsentMethod as How, ConsentState as Standing};

use crate::data_folder::{self, DataFolder, DataFolderError};
use crate::internal::CorruptConsentFile;

/// The version of the consent text. Raise it when the text's meaning changes. Volunteers are then
/// asked again, and their workers stop until they answer.
pub(crate) const VERSION: u32 = 2;

/// The file's name in the data folder.
pub(crate) const FILE: &str = "consent.jsonl";
/// The same for consent to native jobs, which has its own text.
pub(crate) const NATIVE_FILE: &str = "native-consent.jsonl";

/// A record that consent to a project was given or withdrawn.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Record {
    /// The time, stored in whole seconds.
    #[serde(with = "rfc3339")]
    pub at: Timestamp,
    /// Whether consent was given or withdrawn.
    pub event: Event,
    /// The project's id, from [`project`].
    pub project: String,
    /// The version of the consent text.
    pub version: u32,
    /// The BLAKE3 hash of the text's template, before this machine's details are filled in.
    pub text: String,
    /// How the user expressed the decision.
    pub how: ConsentMethod,
    /// The operating system's user name.
    pub user: String,
}

/// The kind of a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Event {
    /// Consent was given.
    Given,
    /// Consent was withdrawn.
    Withdrawn,
}

/// How a user gave or withdrew consent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ConsentMethod {
    /// Interactively, after seeing the text.
    Asked,
    /// With `--yes` on the command line, possibly in a service definition.
    #[serde(rename = "--yes")]
    Flag,
    /// By leaving the project.
    Leave,
}

/// The current state of consent to a project.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConsentState {
    /// There is no consent to this version of the text.
    Unknown,
    /// Consent to this version was given.
    Given,
    /// Consent was withdrawn at this time.
    Withdrawn(Timestamp),
}

/// Why the consent records cannot be read or written.
#[derive(Debug, thiserror::Error)]
pub enum ConsentError {
    /// An I/O error.
    #[error("{}: {}", path.display(), advice::file(source))]
    Io {
        /// The file.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// A line is not a valid record.
    #[error(
        "{}:{line}: invalid consent record: {reason}; fix the line, or remove the file to be \
         asked for consent again", path.display()
    )]
    Spoilt {
        /// The file.
        path: PathBuf,
        /// The line number, from 1.
        line: usize,
        /// The parse error.
        reason: String,
    },
    /// The data folder is unusable or locked.
    #[error(transparent)]
    Home(#[from] DataFolderError),
}

/// All records of a data folder, oldest first.
#[derive(Clone, Debug)]
pub struct Consents {
    root: PathBuf,
    file: &'static str,
    records: Vec<Record>,
}

/// The id of an invite's project in consent records: its coordinator's key.
#[must_use]
pub fn project(invite: &Invite) -> String {
    data_folder::coordinator_name(invite)
}

impl Consents {
    /// Reads the records in the data folder `root`. A missing folder or file has no records.
    ///
    /// # Errors
    /// [`ConsentError::Io`], or [`ConsentError::Spoilt`] for an invalid line.
    pub fn read(root: &Path) -> Result<Self, ConsentError> {
        Self::read_file(root, FILE)
    }

    pub(crate) fn read_file(root: &Path, file: &'static str) -> Result<Self, ConsentError> {
        let path = root.join(file);
        let text = match fs::read_to_string(&path) {
            Ok(text) => text,
            Err(error) if error.kind() == io::ErrorKind::NotFound => String::new(),
            Err(source) => return Err(ConsentError::Io { path, source }),
        };
        let records =
            parse(&text).map_err(|(line, reason)| CorruptConsentFile { path, line, reason })?;
        Ok(Self { root: root.to_owned(), file, records })
    }

    pub(crate) fn root(&self) -> &Path {
        &self.root
    }

    /// The path of the consent file.
    #[must_use]
    pub fn path(&self) -> PathBuf {
        self.root.join(self.file)
    }

    /// The records, oldest first.
    #[must_use]
    pub fn records(&self) -> &[Record] {
        &self.records
    }

    /// The state of consent to `project` for `version` of the text.
    #[must_use]
    pub fn state(&self, project: &str, version: u32) -> ConsentState {
        let records = self.records.iter().filter(|record| record.project == project);
        records.fold(ConsentState::Unknown, |state, record| match record.event {
            Event::Withdrawn => ConsentState::Withdrawn(record.at),
            Event::Given if record.version == version => ConsentState::Given,
            // Consent to another version cancels a withdrawal, but does not cover this version.
            Event::Given if state == ConsentState::Given => ConsentState::Given,
            Event::Given => ConsentState::Unknown,
        })
    }

    #[doc(hidden)]
    #[must_use]
    pub fn standing(&self, project: &str, version: u32) -> ConsentState {
        self.state(project, version)
    }

    /// Appends a record durably. Creates the data folder, accessible only to its owner, if
    /// necessary.
    ///
    /// # Errors
    /// [`ConsentError::Io`] or [`ConsentError::Home`].
    pub fn append(&mut self, record: Record) -> Result<(), ConsentError> {
        data_folder::create_private(&self.root)?;
        let path = self.path();
        write(&path, &record).map_err(|source| ConsentError::Io { path, source })?;
        self.records.push(record);
        Ok(())
    }

    /// Withdraws consent from the projects that `is_selected` accepts, and returns their ids.
    /// `make_withdrawal` builds each new record from the project's latest one.
    ///
    /// # Errors
    /// [`ConsentError::Home`] while a worker uses the folder, since it would keep computing.
    /// Otherwise [`ConsentError::Io`].
    pub fn withdraw(
        &mut self,
        is_selected: impl Fn(&str) -> bool,
        make_withdrawal: impl Fn(&Record) -> Record,
    ) -> Result<Vec<String>, ConsentError> {
        let is_active = |record: &Record| is_selected(&record.project);
        let _lock = self
            .active()
            .into_iter()
            .any(is_active)
            .then(|| DataFolder::open(&self.root))
            .transpose()?;
        self.withdraw_unlocked(is_selected, make_withdrawal)
    }

    /// Like [`withdraw`](Self::withdraw), but a worker may be running. The caller must stop it.
    ///
    /// # Errors
    /// [`ConsentError::Io`].
    pub fn withdraw_unlocked(
        &mut self,
        is_selected: impl Fn(&str) -> bool,
        make_withdrawal: impl Fn(&Record) -> Record,
    ) -> Result<Vec<String>, ConsentError> {
        let selected = self.active().into_iter().filter(|record| is_selected(&record.project));
        let withdrawals: Vec<Record> = selected.map(make_withdrawal).collect();
        let mut projects = Vec::new();
        for record in withdrawals {
            projects.push(record.project.clone());
            self.append(record)?;
        }
        Ok(projects)
    }

    /// The latest record of each project whose consent is not withdrawn.
    fn active(&self) -> Vec<&Record> {
        let mut last: Vec<&Record> = Vec::new();
        for record in &self.records {
            last.retain(|earlier| earlier.project != record.project);
            last.push(record);
        }
        last.retain(|record| record.event == Event::Given);
        last
    }
}

/// Parses all lines. The error holds the number of the first invalid line, from 1, and the reason.
fn parse(text: &str) -> Result<Vec<Record>, (usize, String)> {
    let parse_line =
        |(index, line)| serde_json::from_str(line).map_err(|error| (index + 1, reason(&error)));
    text.lines().enumerate().map(parse_line).collect()
}

/// The parser's message without its position, which would always be line 1.
fn reason(error: &serde_json::Error) -> String {
    let text = error.to_string();
    text.split_once(" at line ").map_or(text.as_str(), |(reason, _)| reason).to_owned()
}

fn write(path: &Path, record: &Record) -> io::Result<()> {
    let line = serde_json::to_string(record)?;
    // An editor may have removed the final newline.
    let lacks_newline =
        fs::read(path).is_ok_and(|bytes| bytes.last().is_some_and(|last| *last != b'\n'));
    let start = if lacks_newline { "\n" } else { "" };
    let mut file = disk::private(OpenOptions::new().create(true).append(true)).open(path)?;
    // A single write, so that concurrent appends do not interleave.
    file.write_all(format!("{start}{line}\n").as_bytes())?;
    file.sync_all()
}

#[cfg(test)]
mod tests;

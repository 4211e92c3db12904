//! Matches a unit's requirements against a host's capabilities.

use std::collections::BTreeSet;
use std::fmt;

use crate::base::key::Key;
use crate::base::size::Size;
use crate::job::native::{NativeApp, NativeOffer};

/// The `os` value of browser tabs. The coordinator sets it, and rejects it from other workers.
pub const BROWSER_OS: &str = "browser";

/// How a guest program is run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Kind {
    /// A WASI program that runs once from start to end, and restarts if it is interrupted.
    Command,
    /// A program made of steps: it can be checkpointed after each and moved to another machine.
    Step,
    /// A Linux command in an image. It restarts if it is interrupted.
    Native(NativeApp),
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Command => "command",
            Self::Step => "step",
            Self::Native(_) => "native",
        })
    }
}

/// The requirements that a host must meet to run a job's units.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Requirement {
    /// How the program is run.
    pub kind: Kind,
    /// Memory that the host must be able to reserve.
    pub memory_bytes_max: u64,
    /// The number of the sandbox profile that the job needs.
    pub profile: u32,
}

/// A host's resources and features, which it reports on enrolment and on every connection.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Capabilities {
    /// The number of replicas that it can run in parallel; at least 1, or 0 for a forgotten host.
    pub slots: u16,
    /// Memory that it provides to one slot.
    pub memory_bytes: u64,
    /// Sandbox profiles that its engine implements.
    pub profiles: BTreeSet<u32>,
    /// Instruction set, such as `x86_64`; audits may ask for another one.
    pub isa: String,
    /// Operating system, such as `linux`.
    pub os: String,
    /// Version of the worker program.
    pub version: String,
    /// Whether the worker applies limits that come with a lease. Workers up to 0.2 do not.
    pub applies_raised_limits: bool,
    /// Whether the worker keeps confidential jobs from its peers. Workers up to 0.3 do not.
    pub supports_confidential: bool,
    /// The native work that its owner allows, if any.
    pub native: Option<Box<NativeOffer>>,
}

/// Why a host cannot run a unit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Misfit {
    /// The unit needs more memory than the host provides.
    #[error(
        "it needs {} of memory, but the host offers {} per unit",
        Size(*needed_bytes),
        Size(*offered_bytes)
    )]
    Memory {
        /// The memory that the unit needs.
        needed_bytes: u64,
        /// The memory that the host provides to one slot.
        offered_bytes: u64,
    },
    /// The host's engine does not implement the profile.
    #[error("it needs sandbox profile {needed}, which this worker's version does not support")]
    Profile {
        /// The profile that the unit needs.
        needed: u32,
    },
    /// The worker would ignore the unit's raised limits.
    #[error("it was retried with higher limits, which this worker's version does not support")]
    RaisedLimits,
    /// The host is a browser tab, and the job excludes tabs.
    #[error(
        "the host is a browser tab, and this job (or a job whose outputs it reads) has private \
         inputs, has very large files, sets `browsers = false` or needs trusted hosts"
    )]
    Browser,
    /// The job is limited to a group, and the host is not in it.
    #[error("it is limited to a group of hosts that this host is not in")]
    Group,
    /// The job is confidential, and the worker would share its files.
    #[error("it is confidential, which browser tabs and workers before 0.4 do not support")]
    Confidential,
    /// Stands for any other reason in a confidential job, where any member may ask.
    #[error("it is confidential, so only `manyhands why` about the job itself gives the reason")]
    Undisclosed,
    /// The job is native, and the host runs only WebAssembly.
    #[error(
        "it is a native job, and the host has not opted in to those, or lacks the isolation for \
         them (see `manyhands worker doctor` there)"
    )]
    Native,
    /// The host's owner has not listed the key that signed the native job.
    #[error("it is a native job, and the host's settings do not list its scientist's key")]
    Signer,
    /// The image is for another instruction set.
    #[error("its image is for another instruction set")]
    Isa,
    /// The CPU lacks the level to which the job is pinned.
    #[error("it is a native job with a quorum, which needs a CPU with AVX2 (x86-64-v3)")]
    CpuLevel,
    /// The unit needs more cores than the host provides.
    #[error("it needs {needed} cores, but the host offers {offered}")]
    Cores {
        /// The cores that the unit needs.
        needed: u16,
        /// The most that the host provides to one unit.
        offered: u16,
    },
}

impl Capabilities {
    /// Whether the host is a browser tab.
    #[must_use]
    pub fn is_browser(&self) -> bool {
        self.os == BROWSER_OS
    }

    /// The capabilities of a forgotten host: only the fields that receipts need, so that it gets no
    /// work.
    pub(crate) fn forgotten(isa: String, version: String) -> Self {
        let (profiles, os) = (BTreeSet::new(), String::new());
        Self {
            slots: 0,
            memory_bytes: 0,
            profiles,
            isa,
            os,
            version,
            applies_raised_limits: false,
            supports_confidential: false,
            native: None,
        }
    }
}

impl NativeOffer {
    /// Checks that the host runs native jobs with this signer.
    ///
    /// # Errors
    /// The owner has not listed the key.
    pub fn accepts(&self, signer: &Key) -> Result<(), Misfit> {
        if self.signers.contains(signer) { Ok(()) } else { Err(Misfit::Signer) }
    }

    /// Checks that the host has the processor and memory that a unit needs.
    ///
    /// # Errors
    /// The first requirement that it does not meet.
    pub fn fits(&self, app: NativeApp, needed_bytes: u64) -> Result<(), Misfit> {
        if app.isa != self.isa {
            Err(Misfit::Isa)
        } else if app.is_pinned && !self.has_pinned_level {
            Err(Misfit::CpuLevel)
        } else if app.cores > self.cores {
            Err(Misfit::Cores { needed: app.cores, offered: self.cores })
        } else if needed_bytes > self.memory_bytes {
            Err(Misfit::Memory { needed_bytes, offered_bytes: self.memory_bytes })
        } else {
            Ok(())
        }
    }
}

impl Requirement {
    /// Whether a host with these capabilities can run the unit.
    ///
    /// # Errors
    /// The first requirement that the host does not meet.
    pub fn fits(&self, host: &Capabilities) -> Result<(), Misfit> {
        if let Kind::Native(app) = self.kind {
            return host.native.as_ref().ok_or(Misfit::Native)?.fits(app, self.memory_bytes_max);
        }
        if !host.profiles.contains(&self.profile) {
            return Err(Misfit::Profile { needed: self.profile });
        }
        if host.memory_bytes < self.memory_bytes_max {
            return Err(Misfit::Memory {
                needed_bytes: self.memory_bytes_max,
                offered_bytes: host.memory_bytes,
            });
        }
        Ok(())
    }
}

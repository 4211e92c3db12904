//! The part of a receipt that summarises disputes.

use manyhands_core::base::id::HostId;
use manyhands_core::query::{BrokenEngine, Disputes};
use serde::{Deserialize, Serialize};

/// The outcome of a job's disputes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DisputeFacts {
    /// The number of disputes that have ended.
    pub settled: u64,
    /// How many of them proved a host wrong.
    pub found_wrong: u64,
    /// Up to 16 engines that lost disputes on several volunteers' hosts, always to other engines.
    pub broken_engines: Vec<BrokenEngineFacts>,
}

/// A WebAssembly engine that appears to compute wrong results.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BrokenEngineFacts {
    /// The engine's name and version.
    pub engine: String,
    /// The instruction set.
    pub isa: String,
    /// The ids of the first 100 hosts that lost a dispute with this engine.
    pub hosts: Vec<u64>,
}

impl From<&Disputes> for DisputeFacts {
    fn from(disputes: &Disputes) -> Self {
        let convert = |broken: &BrokenEngine| BrokenEngineFacts {
            engine: broken.engine.clone(),
            isa: broken.isa.clone(),
            hosts: broken.hosts.iter().map(|host| host.0).collect(),
        };
        Self {
            settled: disputes.settled,
            found_wrong: disputes.found_wrong,
            broken_engines: disputes.broken.iter().map(convert).collect(),
        }
    }
}

impl From<&DisputeFacts> for Disputes {
    fn from(facts: &DisputeFacts) -> Self {
        let convert = |broken: &BrokenEngineFacts| BrokenEngine {
            engine: broken.engine.clone(),
            isa: broken.isa.clone(),
            hosts: broken.hosts.iter().copied().map(HostId).collect(),
        };
        Self {
            settled: facts.settled,
            found_wrong: facts.found_wrong,
            broken: facts.broken_engines.iter().map(convert).collect(),
        }
    }
}

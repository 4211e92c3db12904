//! What the coordinator, the client and the worker need to store, read and reuse results.

use std::collections::BTreeMap;

use crate::base::id::HostId;
use crate::base::natural::natural_cmp;
use crate::host::Host;
use crate::job::manifest::dependency::Wanted;
use crate::query::Survey;
use crate::query::reuse::Indexer;
use crate::unit::replica::{Output, Replica, Verdict};
use crate::unit::{Restoration, WorkUnit};
use crate::uploads::Charge;

impl WorkUnit {
    /// The last result of a unit that has been opened again.
    #[must_use]
    pub fn earlier_result(&self) -> Option<&Replica> {
        let is_valid = |it: &&Replica| it.verdict() == Some(Verdict::Valid);
        let inline = |it: &&Replica| it.outputs().iter().filter(|it| it.inline.is_some()).count();
        self.previous().or_else(|| {
            let mut earlier = self.replicas.iter().take(self.first.into()).filter(is_valid);
            let last = earlier.next_back().filter(|it| it.app_error().is_none())?;
            // Only the replica that was canonical has the inline outputs.
            earlier.filter(|it| it.class() == last.class()).chain([last]).max_by_key(inline)
        })
    }

    /// Whether it is being recomputed, while its [previous](Self::previous) result still holds.
    #[must_use]
    pub fn is_restoring(&self) -> bool {
        matches!(self.restoration(), Some(Restoration::Running { .. }))
    }
}

impl Survey {
    /// Like [`add`](Self::add), given the current rows of the unit's hosts. Merged accounts then
    /// count as one volunteer, and hosts that were caught since as none.
    pub fn add_with_hosts(&mut self, unit: &WorkUnit, hosts: &BTreeMap<HostId, Host>) {
        self.count(unit, hosts);
    }

    /// The number of different volunteers that agree on every result, up to the job's `quorum`.
    #[must_use]
    pub fn achieved_quorum(&self, quorum: u8) -> u8 {
        let least = self.agreeing.keys().next().and_then(|least| u8::try_from(*least).ok());
        least.map_or(quorum, |least| least.min(quorum))
    }
}

impl Indexer {
    /// Indexes the results of a job without a seed under an
    /// [adopted](crate::job::result_index::ReuseState::adopted_seed) one.
    #[must_use]
    pub fn with_adopted_seed(mut self, seed: Option<u64>) -> Self {
        self.manifest = self.manifest.with_adopted_seed(seed);
        self
    }
}

impl Wanted<'_> {
    /// The wanted ones among a predecessor's `outputs`, in the order in which the unit gets them.
    pub fn select<T>(&self, outputs: impl IntoIterator<Item = T>, name: fn(&T) -> &str) -> Vec<T> {
        let mut wanted: Vec<T> = outputs.into_iter().filter(|it| self.matches(name(it))).collect();
        if self.dependencies.has_natural_order {
            wanted.sort_by(|a, b| natural_cmp(name(a), name(b)));
        }
        wanted
    }
}

impl Charge {
    /// The part of the charge beyond these bytes.
    #[must_use]
    pub fn without(mut self, bytes: u64) -> Self {
        self.bytes = self.bytes.saturating_sub(bytes);
        self
    }
}

impl Output {
    /// The content of an inline output, if it is intact and printable text.
    #[must_use]
    pub fn text(&self) -> Option<&str> {
        self.check().ok()?;
        let text = str::from_utf8(self.inline.as_deref()?).ok()?;
        text.chars().all(|c| c.is_whitespace() || !c.is_control()).then(|| text.trim_end())
    }
}

//! Finds the replica that has a unit's logs.

use crate::unit::logs::Logs;
use crate::unit::replica::{Replica, Verdict};
use crate::unit::{UnitState, WorkUnit};

impl WorkUnit {
    /// The replica whose logs describe the unit's outcome. Replicas with equal results and logs
    /// store those once, so it need not be the canonical one.
    pub(crate) fn log_source(&self) -> Option<&Replica> {
        let logged = || self.replicas.iter().rev().filter(|it| it.logs.is_some());
        let is_valid = |it: &&Replica| it.verdict() == Some(Verdict::Valid);
        let accepted = self.canonical().or_else(|| self.current().iter().find(is_valid));
        match accepted.filter(|_| self.state != UnitState::Open) {
            Some(it) if it.logs.is_some() => Some(it),
            Some(accepted) => logged().find(|it| it.class() == accepted.class()),
            None => logged().find(|it| it.number >= self.first),
        }
    }

    /// Whether another current replica has the same result as `replica`, with these logs.
    pub(crate) fn has_logs(&self, replica: &Replica, logs: &Logs) -> bool {
        let class = replica.class();
        let is_same = |it: &Replica| it.class() == class && it.logs.as_deref() == Some(logs);
        class.is_some() && self.current().iter().any(is_same)
    }
}

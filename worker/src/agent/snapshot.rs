//! Builds the status snapshots that the control socket and the web page serve. The field names are
//! JSON keys, which `control/SNAPSHOT.md` explains.

use manyhands_core::api::reply::LeaseGrant;
use manyhands_core::base::limits::NAME_BYTES_MAX;
use manyhands_core::worker::governor::ControlCommand;
use manyhands_core::worker::protocol::JobDescription;
use manyhands_core::worker::self_assign::is_unnumbered;
use manyhands_proto::identity::PublicKey;

use super::headline::effort;
use super::machine::{Assignment, ProjectIndex, SlotMode};
use super::project::Project;
use super::state::Agent;
use crate::clock;
use crate::config::Mode;
use crate::control::snapshot::{
    Backlog, Coordinator, Credit, DaySummary, GovernorSummary, LastError, Network, OwnerCommand,
    ProjectSummary, Sensor, Sharing, Slot, SlotState, Snapshot, VERSION, Work,
};
use crate::project_folders::state_files;

impl Agent {
    /// Publishes a snapshot if there are any watchers.
    pub(super) fn publish_snapshot(&self) {
        if self.machine.snapshots.receiver_count() > 0 {
            self.machine.snapshots.send_replace(self.snapshot_json().into());
        }
    }

    pub(super) fn snapshot_json(&self) -> String {
        // Serialising plain numbers and strings cannot fail.
        serde_json::to_string(&self.snapshot()).unwrap_or_default()
    }

    pub(super) fn snapshot(&self) -> Snapshot {
        let governor = &self.machine.governor.core;
        let (today_bytes, day_max_bytes) = governor.network_today();
        let (month_bytes, month_max_bytes) = governor.network_this_month();
        let sensors =
            governor.sensor_values().into_iter().map(|(name, value)| Sensor { name, value });
        let projects: Vec<_> = self.shown_projects().map(|it| self.project_summary(it)).collect();
        let first = projects.first().cloned().unwrap_or_default();
        let sites = self
            .projects
            .values()
            .filter_map(|it| it.site.summary(it.index.0, &self.title(it.index)));
        let ignores_user = self.machine.config.always || !governor.detects_user();
        let assignments = &self.machine.assignments;
        let busy = (0..assignments.len()).filter(|slot| assignments[*slot].is_some());
        Snapshot {
            version: VERSION,
            at_ms: clock::now().0,
            nickname: self.machine.config.nickname.clone(),
            headline: self.headline(),
            effort: effort(&self.machine.config.owner.limits, ignores_user).to_owned(),
            ignores_user,
            allows_remote: self.machine.remote.is_allowed(),
            coordinator: first.coordinator,
            governor: self.governor_summary(),
            slots: (0..self.machine.assignments.len())
                .map(|slot| self.slot_summary(slot))
                .collect(),
            held: self.backlog(),
            compiling: self.machine.pool.compiler.progress(),
            tier: self.machine.tier.summary(busy),
            sensors: sensors.collect(),
            blind: [self.machine.governor.probe.problems(), governor.inactive_rules()].concat(),
            missing_isolation: self.machine.missing_isolation.clone(),
            last_error: self.last_error(),
            network: Network { today_bytes, day_max_bytes, month_bytes, month_max_bytes },
            sharing: Some(self.sharing_summary()),
            credit: projects.iter().map(|project| project.credit).sum(),
            projects,
            sites: sites.collect(),
            days: DaySummary::history(governor.tally(), clock::local().day),
        }
    }

    /// The last error, with its project's name if there are several, unless that was left.
    fn last_error(&self) -> Option<LastError> {
        let (mut error, project) = self.machine.last_error.clone()?;
        if let Some(project) = project {
            self.shown_projects().find(|it| *it == project)?;
            if self.shown_projects().count() > 1 {
                error.message = format!("{}: {}", self.title(project), error.message);
            }
        }
        Some(error)
    }

    fn project_summary(&self, index: ProjectIndex) -> ProjectSummary {
        let member = &self.members[index.0];
        let (place, away) = (member.listed.address(), member.error.clone());
        let closed = ProjectSummary {
            name: member.name(),
            title: member.listed.title(),
            key: member.listed.key(),
            number: index.0,
            state: member.state(),
            farewell: member.listed.ended.clone(),
            share: member.listed.share(),
            computed_ms: member.computed_ms,
            coordinator: Coordinator { place, away, ..Coordinator::default() },
            ..ProjectSummary::default()
        };
        let Some(project) = self.projects.get(&index) else {
            let total_micro = member.folder.as_ref().and_then(|it| state_files(it).read_credit());
            return ProjectSummary {
                credit: Credit { total_micro, since_start_micro: 0 },
                ..closed
            };
        };
        let assignments = self.machine.assignments.iter().flatten();
        let assignments = assignments.filter(|assignment| assignment.project == index);
        let running: Vec<_> = assignments.map(|assignment| assignment.replica.unit.job).collect();
        ProjectSummary {
            science: project.science.showcases(&running),
            preview: project.science.preview_serial(),
            coordinator: Coordinator {
                place: project.address(),
                is_connected: project.connection.attached.is_some(),
                refused: project.connection.refusal.clone(),
                away: project.connection.outage.clone(),
            },
            slots: running.len(),
            units: project.protocol.leases().open(),
            credit: project.credit.summary(),
            ..closed
        }
    }

    /// The peer traffic of all projects together.
    fn sharing_summary(&self) -> Sharing {
        let governor = &self.machine.governor;
        let tally = governor.core.tally();
        let no_network = governor.decision.no_network.as_ref();
        let summaries = self.projects.values().map(|it| it.peers.summary(tally, no_network));
        summaries
            .reduce(Sharing::merge)
            .unwrap_or_else(|| Sharing { mode: Mode::Off, ..Sharing::default() })
    }

    fn governor_summary(&self) -> GovernorSummary {
        let decision = &self.machine.governor.decision;
        GovernorSummary {
            sentence: self.machine.governor.core.explain(),
            slots: decision.slots,
            cpu_percent: decision.cpu_percent,
            reason: decision.reason.as_ref().map(Into::into),
            no_network: decision.no_network.as_ref().map(Into::into),
            // The last command from the machine's owner.
            wish: match self.machine.governor.owner_command() {
                ControlCommand::Resume => OwnerCommand::Resume,
                ControlCommand::Pause => OwnerCommand::Pause,
                ControlCommand::Snooze(remaining) => OwnerCommand::Snooze { left_ms: remaining.0 },
                ControlCommand::Finish => OwnerCommand::Finish,
            },
            is_draining: self.machine.is_draining,
        }
    }

    fn backlog(&self) -> Backlog {
        let count =
            |counter: fn(&Project) -> usize| self.projects.values().map(counter).sum::<usize>();
        Backlog {
            units: count(|project| project.protocol.leases().open())
                .saturating_sub(self.machine.busy_slots()),
            ready: count(|project| project.protocol.leases().ready()),
            reports: count(|project| project.protocol.leases().ended()),
            chosen: count(|project| project.protocol.unclaimed()),
            reported: self.machine.status.borrow().reported,
            computed_ms: self.members.iter().map(|member| member.computed_ms).sum(),
        }
    }

    fn slot_summary(&self, number: usize) -> Slot {
        let work = self.work(number);
        let state = match (&work, self.machine.modes[number]) {
            (None, _) => SlotState::Free,
            (Some(_), SlotMode::Running) => SlotState::Running,
            (Some(_), SlotMode::Saving(_)) => SlotState::Saving,
            (Some(_), SlotMode::Suspended) => SlotState::Stopped,
            (Some(_), SlotMode::Evicted) => SlotState::Emptied, // memory released
        };
        Slot { number, state, work }
    }

    fn work(&self, slot: usize) -> Option<Work> {
        let Assignment { project, replica, .. } = self.machine.assignments[slot]?;
        let project = self.projects.get(&project)?;
        let entry = project.protocol.leases().get(replica)?;
        let description = project.protocol.jobs().description(replica.unit.job)?;
        let draft = entry.job.as_ref()?.manifest.draft();
        Some(Work {
            project: self.title(project.index),
            replica: replica.to_string(),
            job: draft.name.clone(),
            description: draft.description.clone(),
            submitter: submitter(description),
            why: explain_lease(&entry.grant.lease),
            progress_ppm: entry.progress_ppm,
            estimated_ppm: entry.estimated_ppm(entry.cpu),
            cpu_ms: entry.cpu.0,
        })
    }
}

/// The submitter's name according to the coordinator, or else the start of the signing key.
fn submitter(job: &JobDescription) -> String {
    let key = PublicKey::from_bytes(&job.submitter).map(|key| format!("{:.8}", key.to_string()));
    match (job.submitter_name.as_str(), key) {
        // A scientist who joins without a name gets the start of their key.
        (name, Ok(key)) if name.is_empty() || name == key => format!("a scientist (key {key})"),
        ("", Err(_invalid)) => "unknown".to_owned(),
        (name, _) => name.chars().take(NAME_BYTES_MAX).collect(),
    }
}

/// Explains why this host computes a unit. It never says that a replica is an audit.
fn explain_lease(lease: &LeaseGrant) -> String {
    let unit = lease.replica.unit.index;
    if is_unnumbered(lease.replica) {
        return format!("unit {unit}, picked by this worker (coordinator unreachable)");
    }
    let number = lease.replica.number + 1;
    if let Some(replay) = lease.replay {
        let step = replay.until_step;
        return format!("replay of unit {unit} up to step {step}, to check a disputed result");
    }
    match lease.resume_from {
        Some(checkpoint) => {
            let step = checkpoint.step;
            format!("replica {number} of unit {unit}, resumed from a checkpoint at step {step}")
        }
        None => format!("replica {number} of unit {unit}, assigned by the coordinator"),
    }
}

#[cfg(test)]
mod tests {
    use manyhands_core::base::digest::Digest;
    use manyhands_core::base::id::JobId;
    use manyhands_core::base::time::Timestamp;

    use super::*;

    #[test]
    fn submitter_is_named_or_unknown() {
        let job = |name: &str| JobDescription {
            is_confidential: false,
            id: JobId(1),
            manifest: Digest([0; 32]),
            manifest_bytes: 0,
            submitter: Vec::new(),
            signature: Vec::new(),
            submitter_name: name.to_owned(),
        };
        assert_eq!(submitter(&job("ada")), "ada");
        assert_eq!(submitter(&job("")), "unknown");
    }

    #[test]
    fn lease_explanation_does_not_reveal_audits() {
        let replica = JobId(1).unit(17).replica(1);
        let grant = LeaseGrant {
            inputs: None,
            expected_cpu: None,
            allows_tier: false,
            replica,
            deadline_at: Timestamp(1),
            hard_deadline_at: Timestamp(2),
            resume_from: None,
            replay: None,
            raised: Default::default(),
        };
        assert_eq!(explain_lease(&grant), "replica 2 of unit 17, assigned by the coordinator");
    }
}

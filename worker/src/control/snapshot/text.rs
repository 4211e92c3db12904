//! Formats a snapshot as text, for `manyhands worker status`.

use std::fmt;

use manyhands_core::base::size::Size;
use manyhands_core::base::time::Span;

use super::{
    Backlog, Coordinator, Network, ProjectSummary, Showcase, Slot, SlotState, Snapshot, Work,
};

impl Snapshot {
    /// The state in one line. Workers of earlier releases have only the governor's sentence.
    #[must_use]
    pub fn state_line(&self) -> String {
        match self.headline.title.is_empty() {
            true => self.governor.sentence.clone(),
            false => self.headline.to_string(),
        }
    }

    /// The public descriptions of all projects, starting with those that occupy a slot.
    pub fn science(&self) -> impl Iterator<Item = &Showcase> {
        let (busy, idle): (Vec<_>, Vec<_>) = self.projects.iter().partition(|it| it.slots > 0);
        busy.into_iter().chain(idle).flat_map(|project| &project.science)
    }

    /// The last error with its age, as one line.
    #[must_use]
    pub fn error_line(&self) -> Option<String> {
        let error = self.last_error.as_ref()?;
        let age = Span(self.at_ms.saturating_sub(error.at_ms).div_ceil(1_000).max(1) * 1_000);
        Some(format!("last error, {age} ago: {}", error.message))
    }
}

impl fmt::Display for Snapshot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { held: backlog, blind: inactive_rules, .. } = self;
        // During a pause, the policy's sentence is the more precise of the two.
        let policy = &self.governor.sentence;
        let is_paused = self.governor.slots == 0;
        let state = if is_paused { policy.clone() } else { self.state_line() };
        writeln!(f, "{state}")?;
        self.science().try_for_each(|showcase| writeln!(f, "science: {showcase}"))?;
        if state != *policy {
            writeln!(f, "policy: {policy}")?;
        }
        if self.allows_remote {
            writeln!(f, "remote control: allowed")?;
        }
        match self.projects.as_slice() {
            [] => write!(f, "{}", self.coordinator)?,
            [only] => only.write_connection(f)?,
            several => several.iter().try_for_each(|project| write!(f, "{project}"))?,
        }
        if let Some(error) = self.error_line() {
            writeln!(f, "{error}")?;
        }
        for slot in &self.slots {
            if let Some(work) = slot.work.as_ref().filter(|_| self.projects.len() > 1) {
                write!(f, "{}: ", work.project)?;
            }
            write!(f, "{slot}")?;
        }
        self.tier.iter().try_for_each(|tier| write!(f, "{tier}"))?;
        if backlog.units > 0 {
            writeln!(f, "units waiting to run: {}", backlog.units)?;
        }
        if backlog.reports > 0 {
            let Backlog { reports, chosen, .. } = *backlog;
            let note = match chosen {
                0 => String::new(),
                _ => format!(" ({chosen} for units that this worker picked while offline)"),
            };
            writeln!(f, "reports waiting for the coordinator: {reports}{note}")?;
        }
        if backlog.computed_ms > 0 {
            let s = backlog.computed_ms / 1_000;
            let ms = backlog.computed_ms % 1_000;
            writeln!(f, "processor time of programs that have ended: {s}.{ms:03} s")?;
        }
        if let Some(today) = self.days.last() {
            writeln!(f, "today {}", today.sentence)?;
        }
        let Network { today_bytes, day_max_bytes, month_bytes, month_max_bytes } = self.network;
        for (period, bytes, limit) in
            [("today", today_bytes, day_max_bytes), ("this month", month_bytes, month_max_bytes)]
        {
            if let Some(limit) = limit {
                writeln!(f, "network traffic {period}: {} of {}", Size(bytes), Size(limit))?;
            }
        }
        if let Some(sharing) = &self.sharing {
            write!(f, "{sharing}")?;
        }
        if !self.missing_isolation.is_empty() {
            writeln!(f, "missing OS-level isolation: {}", self.missing_isolation.join(", "))?;
        }
        inactive_rules.iter().try_for_each(|rule| writeln!(f, "{rule}"))
    }
}

impl fmt::Display for Coordinator {
    /// One line.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.is_connected, &self.refused, &self.away) {
            (true, ..) => writeln!(f, "connected to the coordinator at {}", self.address()),
            (false, Some(reason), _) => writeln!(f, "no work for now: {reason}"),
            (false, None, Some(reason)) => {
                writeln!(f, "the coordinator is unreachable ({reason}); retrying")
            }
            (false, None, None) => f.write_str("the coordinator is unreachable\n"),
        }
    }
}

impl fmt::Display for ProjectSummary {
    /// One line, which is shown only if the machine has several projects.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { name, title, share, slots, units, computed_ms, .. } = self;
        let name = if title.is_empty() { name } else { title };
        // Round down to whole seconds.
        let computed = Span(computed_ms / 1_000 * 1_000);
        write!(f, "{name} (share {share}): CPU time {computed}, ")?;
        write!(f, "slots in use {slots}, unfinished units {units}; ")?;
        self.write_connection(f)
    }
}

impl ProjectSummary {
    fn write_connection(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.state.explain(self.farewell.as_deref()) {
            Some(reason) => writeln!(f, "{reason}"),
            None => write!(f, "{}", self.coordinator),
        }
    }
}

impl fmt::Display for Slot {
    /// One line, or nothing for a free slot.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some(work @ Work { replica, job, submitter, .. }) = &self.work else {
            return Ok(());
        };
        let about = if work.estimated_ppm.is_some() { "about " } else { "" };
        let percent = work.estimated_ppm.unwrap_or(work.progress_ppm) / 10_000;
        let state = match self.state {
            SlotState::Free | SlotState::Running => "",
            SlotState::Saving => ", checkpointing",
            SlotState::Stopped => ", suspended",
            SlotState::Emptied => ", suspended, memory released",
        };
        let number = self.number;
        writeln!(
            f,
            "slot {number}: {job} by {submitter}, replica {replica}, {about}{percent} %{state}"
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::Mode;
    use crate::control::snapshot::{DaySummary, GovernorSummary, Sharing};

    fn work(project: &str, job: &str) -> Work {
        let [project, replica, job, submitter] = [project, "1/17.0", job, "ada"].map(str::to_owned);
        Work { project, replica, job, submitter, ..Work::default() }
    }

    fn coordinator(address: &str, is_connected: bool) -> Coordinator {
        Coordinator { place: address.to_owned(), is_connected, ..Coordinator::default() }
    }

    #[test]
    fn status_has_one_line_per_item() {
        let work = Work { progress_ppm: 425_000, ..work("", "mersenne") };
        let snapshot = Snapshot {
            governor: GovernorSummary {
                sentence: "paused: you paused the worker".to_owned(),
                ..Default::default()
            },
            coordinator: coordinator("grid:7654", true),
            slots: vec![
                Slot { number: 0, state: SlotState::Stopped, work: Some(work) },
                Slot { number: 1, ..Slot::default() },
            ],
            held: Backlog { units: 2, ..Backlog::default() },
            days: vec![DaySummary { sentence: "you donated 2 h".to_owned(), ..Default::default() }],
            sharing: Some(Sharing { mode: Mode::Off, ..Sharing::default() }),
            blind: vec!["rule `heat` is inactive".to_owned()],
            ..Snapshot::default()
        };
        assert_eq!(
            snapshot.to_string(),
            "paused: you paused the worker\n\
             connected to the coordinator at grid:7654\n\
             slot 0: mersenne by ada, replica 1/17.0, 42 %, suspended\n\
             units waiting to run: 2\n\
             today you donated 2 h\n\
             file sharing: off\n\
             rule `heat` is inactive\n"
        );
    }

    #[test]
    fn several_projects_each_get_a_line_and_prefix_their_slots() {
        let project = |name: &str, share, coordinator| ProjectSummary {
            name: name.to_owned(),
            share,
            coordinator,
            slots: 1,
            units: 3,
            computed_ms: 93_000,
            ..ProjectSummary::default()
        };
        let work = work("stars", "search");
        let snapshot = Snapshot {
            projects: vec![
                project("primes", 3, coordinator("grid:7654", true)),
                project("stars", 1, coordinator("sky:7654", false)),
            ],
            slots: vec![Slot { number: 0, state: SlotState::Running, work: Some(work) }],
            ..Snapshot::default()
        };
        assert_eq!(
            snapshot.to_string(),
            "\nprimes (share 3): CPU time 93 s, slots in use 1, unfinished units 3; \
             connected to the coordinator at grid:7654\n\
             stars (share 1): CPU time 93 s, slots in use 1, unfinished units 3; \
             the coordinator is unreachable\n\
             stars: slot 0: search by ada, replica 1/17.0, 0 %\n"
        );
    }

    #[test]
    fn status_explains_a_missing_connection() {
        let lines = |refused: Option<&str>, away: Option<&str>| {
            let [refused, away] = [refused, away].map(|reason| reason.map(str::to_owned));
            let coordinator = Coordinator { refused, away, ..Coordinator::default() };
            Snapshot { coordinator, ..Snapshot::default() }.to_string()
        };
        assert_eq!(lines(None, None), "\nthe coordinator is unreachable\n");
        let text = lines(None, Some("cannot reach grid:7654"));
        assert_eq!(text, "\nthe coordinator is unreachable (cannot reach grid:7654); retrying\n");
        assert_eq!(lines(Some("full"), None), "\nno work for now: full\n");
    }
}

//! Combines user activity across logon sessions.
//!
//! On Windows a process sees input only in its own session, and a service sees none. So each
//! session reports its own activity. A logged-in user whose session does not report counts as
//! present: killing the reporter can pause the worker, but never make it disturb someone.

use std::collections::BTreeMap;

use crate::base::time::{Span, Timestamp};

/// A report expires after this time.
const REPORT_AGE_MAX: Span = Span::seconds(5);

/// User activity in one session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Activity {
    /// Time since the last input.
    pub idle: Span,
    /// Whether a program has the full screen.
    pub is_full_screen: bool,
}

impl Activity {
    /// A machine at its login screen.
    const NO_USER: Self = Self { idle: Span::hours(24 * 365), is_full_screen: false };
    const PRESENT: Self = Self { idle: Span::ZERO, is_full_screen: false };

    fn merge(self, other: Self) -> Self {
        let is_full_screen = self.is_full_screen || other.is_full_screen;
        Self { idle: self.idle.min(other.idle), is_full_screen }
    }
}

/// The latest report of each session.
#[derive(Debug, Default)]
pub struct SessionReports(BTreeMap<u32, (Timestamp, Activity)>);

impl SessionReports {
    /// Records a session's report.
    pub fn record(&mut self, session: u32, activity: Activity, now: Timestamp) {
        self.0.retain(|_, (at, _)| now.since(*at) <= REPORT_AGE_MAX);
        self.0.insert(session, (now, activity));
    }

    /// The activity of the whole machine. `active` lists the sessions with a connected user, if the
    /// system provides that. Without that list and without reports, the activity is unknown.
    #[must_use]
    pub fn combined(&self, active: Option<&[u32]>, now: Timestamp) -> Option<Activity> {
        let is_fresh = |at: &Timestamp| now.since(*at) <= REPORT_AGE_MAX;
        let has_report = |session| self.0.get(session).is_some_and(|(at, _)| is_fresh(at));
        let unreported = active.map(|sessions| match sessions.iter().all(has_report) {
            true => Activity::NO_USER,
            false => Activity::PRESENT,
        });
        let reported = self.0.values().filter(|(at, _)| is_fresh(at)).map(|(_, it)| *it);
        reported.chain(unreported).reduce(Activity::merge)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Timestamp = Timestamp(1_000_000);

    fn idle(seconds: u32) -> Activity {
        Activity { idle: Span::seconds(seconds), is_full_screen: false }
    }

    #[test]
    fn login_screen_is_idle_and_missing_session_list_is_unknown() {
        let reports = SessionReports::default();
        assert_eq!(reports.combined(Some(&[]), NOW), Some(Activity::NO_USER));
        assert_eq!(reports.combined(None, NOW), None);
    }

    #[test]
    fn most_recent_input_and_any_full_screen_count() {
        let mut reports = SessionReports::default();
        reports.record(1, Activity { is_full_screen: true, ..idle(600) }, NOW);
        reports.record(2, idle(3), NOW);
        let expected = Some(Activity { is_full_screen: true, ..idle(3) });
        assert_eq!(reports.combined(Some(&[1, 2]), NOW), expected);
        assert_eq!(reports.combined(None, NOW), expected);
    }

    #[test]
    fn user_without_a_fresh_report_is_present() {
        let mut reports = SessionReports::default();
        reports.record(1, idle(600), NOW);
        assert_eq!(reports.combined(Some(&[1]), NOW), Some(idle(600)));
        assert_eq!(reports.combined(Some(&[2]), NOW), Some(idle(0)), "another user took over");
        let later = NOW.plus(Span::seconds(6));
        assert_eq!(reports.combined(Some(&[1]), later), Some(idle(0)), "the reporter was killed");
        assert_eq!(reports.combined(Some(&[]), later), Some(Activity::NO_USER), "logged off");
    }
}

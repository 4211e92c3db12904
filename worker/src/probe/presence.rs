//! Combines the idle times of terminals, screens and login sessions into the user's idle time.
//!
//! A machine without a terminal or a screen is always idle. If there is a screen but no source
//! reports its input, the idle time is unknown.

use std::time::{Duration, Instant};

use manyhands_core::base::time::Span;

/// Older readings count as unknown.
const AGE_MAX: Duration = Duration::from_secs(20);

/// The idle time of a machine without users, which exceeds every threshold.
const ALWAYS_IDLE: Span = Span::hours(24 * 365);

/// A source of a screen's idle time, in order of preference.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum IdleSource {
    /// The idle timer of macOS or Windows.
    #[cfg(not(target_os = "linux"))]
    System,
    /// A Wayland compositor's idle notifications.
    #[cfg(target_os = "linux")]
    Wayland,
    /// The X server's idle timer.
    #[cfg(target_os = "linux")]
    X11,
    /// GNOME's idle monitor on D-Bus.
    #[cfg(target_os = "linux")]
    Mutter,
    /// The idle hints of logind's sessions.
    #[cfg(target_os = "linux")]
    Logind,
}

const SOURCES: usize = if cfg!(target_os = "linux") { 4 } else { 1 };

/// The latest idle times of terminals, screens and sessions.
#[derive(Debug, Default)]
pub(super) struct UserActivity {
    /// When the terminals were read, their idle time, and whether a screen exists.
    terminals: Option<(Instant, Option<Span>, bool)>,
    screens: [Option<(Instant, Option<Span>)>; SOURCES],
    /// Whether a graphical session exists. `None` until logind has been queried.
    has_session: Option<bool>,
    /// The idle time of text sessions, according to logind.
    #[cfg(target_os = "linux")]
    text_sessions: Option<(Instant, Option<Span>)>,
}

impl UserActivity {
    /// Records the terminals' idle time (`None` without terminals), and whether a screen exists.
    pub(super) fn set_terminals(&mut self, idle: Option<Span>, has_screen: bool) {
        self.terminals = Some((Instant::now(), idle, has_screen));
    }

    /// Records a screen's idle time, which is `None` if unknown.
    pub(super) fn set_screen(&mut self, source: IdleSource, idle: Option<Span>) {
        self.screens[source as usize] = Some((Instant::now(), idle));
    }

    /// Records whether logind has graphical sessions, their idle time, and that of its text
    /// sessions.
    #[cfg(target_os = "linux")]
    pub(super) fn set_sessions(
        &mut self,
        has_session: bool,
        idle: Option<Span>,
        text_idle: Option<Span>,
    ) {
        self.has_session = Some(has_session);
        self.set_screen(IdleSource::Logind, idle);
        self.text_sessions = Some((Instant::now(), text_idle));
    }

    /// Records that logind cannot be queried. Earlier information about sessions stays valid.
    #[cfg(target_os = "linux")]
    pub(super) fn mark_logind_unavailable(&mut self) {
        self.has_session.get_or_insert(false);
    }

    /// Returns the time since the last user input, if known.
    pub(super) fn idle_time(&self) -> Option<Span> {
        let now = Instant::now();
        let is_fresh = |time: Instant| now.saturating_duration_since(time) <= AGE_MAX;
        let (_, terminals, has_screen) = self.terminals.filter(|(time, ..)| is_fresh(*time))?;
        let terminals = terminals.unwrap_or(ALWAYS_IDLE);
        #[cfg(target_os = "linux")]
        let terminals = match self.text_sessions {
            Some((time, Some(text_idle))) if is_fresh(time) => terminals.min(text_idle),
            Some(_) | None => terminals,
        };
        // Use the preferred source that has a value: a nested X server misses input to its host.
        let screen =
            self.screens.iter().flatten().find_map(|(time, idle)| idle.filter(|_| is_fresh(*time)));
        match screen {
            Some(screen) => Some(screen.min(terminals)),
            None => {
                let is_known = !has_screen && self.has_session == Some(false);
                is_known.then_some(terminals)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn headless_machine_uses_terminal_idle_time() {
        let mut activity = UserActivity::default();
        assert_eq!(activity.idle_time(), None);
        activity.set_terminals(None, false);
        assert_eq!(activity.idle_time(), None, "there may be sessions");
        activity.mark_logind_unavailable();
        assert_eq!(activity.idle_time(), Some(ALWAYS_IDLE));
        activity.set_terminals(Some(Span::seconds(9)), false);
        assert_eq!(activity.idle_time(), Some(Span::seconds(9)));
    }

    #[test]
    fn screen_without_an_idle_source_is_unknown() {
        let mut activity = UserActivity::default();
        activity.set_terminals(None, true);
        assert_eq!(activity.idle_time(), None);
        activity.set_terminals(None, false);
        activity.set_sessions(true, None, None);
        activity.mark_logind_unavailable();
        assert_eq!(activity.idle_time(), None);
        activity.set_sessions(true, Some(Span::minutes(20)), None);
        assert_eq!(activity.idle_time(), Some(Span::minutes(20)));
    }

    #[test]
    fn text_session_counts_without_a_visible_device() {
        let mut activity = UserActivity::default();
        activity.set_terminals(None, false);
        activity.set_sessions(false, None, Some(Span::seconds(4)));
        assert_eq!(activity.idle_time(), Some(Span::seconds(4)));
        activity.set_sessions(false, None, None);
        assert_eq!(activity.idle_time(), Some(ALWAYS_IDLE));
    }

    #[test]
    fn preferred_source_is_combined_with_terminals() {
        let mut activity = UserActivity::default();
        activity.set_terminals(Some(Span::hours(1)), true);
        activity.set_screen(IdleSource::X11, Some(Span::hours(3)));
        activity.set_screen(IdleSource::Wayland, Some(Span::seconds(2)));
        assert_eq!(activity.idle_time(), Some(Span::seconds(2)), "Wayland is preferred to X11");
        activity.set_screen(IdleSource::Wayland, Some(Span::hours(2)));
        assert_eq!(activity.idle_time(), Some(Span::hours(1)));
    }
}

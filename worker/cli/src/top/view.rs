//! Draws the dashboard as a pure function of the snapshot, the theme and the terminal size.

mod days;
mod projects;
mod sensors;
mod slots;
#[cfg(test)]
mod tests;
mod today;

use manyhands_console::terminal::plain;
use manyhands_worker::control::Snapshot;
use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::{Line, Span};
use ratatui::widgets::{Paragraph, Wrap};

use super::theme::Theme;

/// Minimum width for three panels side by side.
const WIDE: u16 = 112;

/// Height of the panels below the slots.
const PANEL_LINES: u16 = 12;

/// Number of snapshots for which a notice stays visible.
const NOTICE_SNAPSHOTS: u8 = 6;

/// Keys and their meanings, for the last line.
const KEYS: [(&str, &str); 5] =
    [("p", "pause"), ("r", "resume"), ("s", "snooze 1 h"), ("f", "finish"), ("q", "quit")];

/// The dashboard's state.
#[derive(Debug)]
pub(super) struct View {
    /// `None` until the first snapshot arrives.
    pub(super) snapshot: Option<Snapshot>,
    /// A message that temporarily replaces the key help, such as the response to a command.
    pub(super) notice: String,
    /// Number of snapshots until the notice expires.
    pub(super) notice_left: u8,
    /// The first slot that is shown.
    pub(super) scroll: usize,
    pub(super) theme: Theme,
}

impl View {
    pub(super) fn update(&mut self, snapshot: Snapshot) {
        self.snapshot = Some(snapshot);
        self.notice_left = self.notice_left.saturating_sub(1);
    }

    pub(super) fn show_notice(&mut self, notice: &str) {
        notice.clone_into(&mut self.notice);
        self.notice_left = NOTICE_SNAPSHOTS;
    }

    pub(super) fn scroll(&mut self, slots: i16) {
        let last = self.snapshot.as_ref().map_or(0, |it| it.slots.len().saturating_sub(1));
        self.scroll = self.scroll.saturating_add_signed(slots.into()).min(last);
    }

    pub(super) fn draw(&self, frame: &mut Frame<'_>) {
        let has_science = self.snapshot.as_ref().is_some_and(|it| it.science().next().is_some());
        let header = Constraint::Length(if has_science { 5 } else { 3 });
        let [header, body, footer] =
            Layout::vertical([header, Constraint::Min(0), Constraint::Length(1)])
                .areas(frame.area());
        match &self.snapshot {
            Some(snapshot) => {
                self.draw_header(frame, header, snapshot);
                self.draw_body(frame, body, snapshot);
            }
            None => frame.render_widget("waiting for the worker …", header),
        }
        self.draw_footer(frame, footer);
    }

    fn draw_header(&self, frame: &mut Frame<'_>, area: Rect, snapshot: &Snapshot) {
        let connection = self.connection(snapshot);
        let name = plain(&snapshot.nickname);
        let name = if name.is_empty() { name } else { format!(" · {name}") };
        let title = Line::from(vec![
            Span::styled(format!("Manyhands{name}"), Theme::strong()),
            Span::raw("   "),
            connection,
        ]);
        let governor = &snapshot.governor;
        let style = if governor.slots == 0 { self.theme.bad() } else { self.theme.good() };
        let mut state = vec![Span::styled(plain(&snapshot.state_line()), style)];
        if !snapshot.headline.title.is_empty() && governor.slots > 0 && governor.reason.is_some() {
            state.push(Span::styled(
                format!(" ({})", plain(&governor.sentence)),
                self.theme.faint(),
            ));
        }
        let mut lines = vec![title, Line::from(state)];
        lines.extend(snapshot.error_line().map(|it| Line::styled(plain(&it), self.theme.bad())));
        lines.extend(snapshot.science().next().map(|it| Line::raw(plain(&it.to_string()))));
        let paragraph = Paragraph::new(lines);
        frame.render_widget(paragraph.wrap(Wrap { trim: true }), area);
    }

    /// The connection status, summarised if there are several projects.
    fn connection(&self, snapshot: &Snapshot) -> Span<'static> {
        if let total @ 2.. = snapshot.projects.len() {
            let projects = snapshot.projects.iter();
            let connected = projects.filter(|project| project.coordinator.is_connected).count();
            let style = if connected == total { self.theme.good() } else { self.theme.bad() };
            return Span::styled(format!("connected to {connected} of {total} projects"), style);
        }
        let coordinator = &snapshot.coordinator;
        match (coordinator.is_connected, &coordinator.refused) {
            (true, _) => Span::styled(
                format!("connected to {}", plain(coordinator.address())),
                self.theme.good(),
            ),
            (false, Some(reason)) => Span::styled(plain(reason), self.theme.bad()),
            (false, None) => Span::styled("the coordinator is unreachable", self.theme.bad()),
        }
    }

    fn draw_body(&self, frame: &mut Frame<'_>, area: Rect, snapshot: &Snapshot) {
        let notices = snapshot.sites.iter().flat_map(|site| &site.notices);
        let newest = notices.rev().max_by_key(|notice| &notice.day);
        let lines = Constraint::Length(newest.is_some().into());
        let [news, above, below] =
            Layout::vertical([lines, Constraint::Min(4), Constraint::Length(PANEL_LINES)])
                .areas(area);
        if let Some(notice) = newest {
            let line = plain(&format!("{}  {}", notice.day, notice.text));
            frame.render_widget(Line::styled(line, self.theme.accent()), news);
        }
        let projects = Constraint::Length(projects::lines(snapshot));
        let [slots, projects] = Layout::vertical([Constraint::Min(4), projects]).areas(above);
        slots::draw(frame, slots, snapshot, self.scroll, self.theme);
        projects::draw(frame, projects, snapshot, self.theme);
        if area.width >= WIDE {
            let thirds = [Constraint::Fill(7), Constraint::Fill(6), Constraint::Length(34)];
            let [left, middle, right] = Layout::horizontal(thirds).areas(below);
            today::draw(frame, left, snapshot, self.theme);
            days::draw(frame, middle, snapshot, self.theme);
            sensors::draw(frame, right, snapshot, self.theme);
            return;
        }
        let halves = [Constraint::Min(40), Constraint::Length(36)];
        let [left, right] = Layout::horizontal(halves).areas(below);
        let [top, bottom] =
            Layout::vertical([Constraint::Length(8), Constraint::Min(0)]).areas(left);
        today::draw(frame, top, snapshot, self.theme);
        days::draw(frame, bottom, snapshot, self.theme);
        sensors::draw(frame, right, snapshot, self.theme);
    }

    fn draw_footer(&self, frame: &mut Frame<'_>, area: Rect) {
        if self.notice_left > 0 && !self.notice.is_empty() {
            frame.render_widget(Line::styled(plain(&self.notice), Theme::strong()), area);
            return;
        }
        let keys = KEYS.iter().flat_map(|(key, label)| {
            let key = Span::styled((*key).to_owned(), self.theme.accent().patch(Theme::strong()));
            [key, Span::raw(format!(" {label}   "))]
        });
        frame.render_widget(Line::from_iter(keys), area);
    }
}

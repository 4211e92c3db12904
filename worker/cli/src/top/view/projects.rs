//! The projects panel: each project's share, usage and credit.

use manyhands_console::terminal::plain;
use manyhands_worker::control::Snapshot;
use manyhands_worker::control::snapshot::{Coordinator, ProjectState, ProjectSummary};
use ratatui::Frame;
use ratatui::layout::{Constraint, Rect};
use ratatui::text::Span;
use ratatui::widgets::{Row, Table};

use super::super::format::{credit, span};
use super::super::theme::{Theme, panel};

const ROWS_MAX: usize = 5;

/// The panel's height, which is zero for a single project.
pub(super) fn lines(snapshot: &Snapshot) -> u16 {
    let rows = snapshot.projects.len().min(ROWS_MAX);
    // The borders and the header take three lines.
    if rows < 2 { 0 } else { u16::try_from(rows).unwrap_or(0) + 3 }
}

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, snapshot: &Snapshot, theme: Theme) {
    let titles = ["", "share", "slots", "units", "CPU", "credit", ""];
    let titles = Row::new(titles.map(|title| Span::styled(title, theme.faint())));
    let rows = snapshot.projects.iter().take(ROWS_MAX).map(|project| row(project, theme));
    let columns = [Constraint::Min(10)].into_iter();
    let columns = columns.chain([6, 6, 6, 10, 9, 22].map(Constraint::Length));
    let hidden = snapshot.projects.len().saturating_sub(ROWS_MAX);
    let title =
        if hidden == 0 { "Projects".to_owned() } else { format!("Projects ({hidden} not shown)") };
    let table = Table::new(rows, columns).header(titles).block(panel(&title, theme));
    frame.render_widget(table, area);
}

fn row(project: &ProjectSummary, theme: Theme) -> Row<'static> {
    let ProjectSummary { name, title, share, slots, units, computed_ms, coordinator, .. } = project;
    let earned = project.credit.total_micro.map_or_else(|| "–".to_owned(), credit);
    Row::new([
        Span::styled(plain(if title.is_empty() { name } else { title }), Theme::strong()),
        Span::raw(share.to_string()),
        Span::raw(slots.to_string()),
        Span::raw(units.to_string()),
        Span::raw(span(*computed_ms)),
        Span::raw(earned),
        match project.state {
            ProjectState::Active => connection(coordinator, theme),
            ProjectState::Paused => Span::styled("paused", theme.faint()),
            ProjectState::Ended => Span::styled("ended", theme.faint()),
            ProjectState::Leaving => Span::styled("leaving", theme.faint()),
        },
    ])
}

fn connection(coordinator: &Coordinator, theme: Theme) -> Span<'static> {
    match (coordinator.is_connected, &coordinator.refused) {
        (true, _) => Span::styled("connected", theme.good()),
        (false, Some(reason)) => Span::styled(plain(reason), theme.bad()),
        (false, None) => Span::styled("unreachable", theme.bad()),
    }
}

//! The history panel: donated time and energy per day.

use manyhands_core::worker::energy::Energy;
use manyhands_worker::control::Snapshot;
use manyhands_worker::control::snapshot::DaySummary;
use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};
use ratatui::widgets::Paragraph;

use super::super::format::span;
use super::super::theme::{Theme, panel};

const DAY_MS: u64 = 24 * 3_600_000;

/// Width of the bar for 24 hours.
const BAR: u64 = 10;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, snapshot: &Snapshot, theme: Theme) {
    let block = panel("Donated per day", theme);
    let height = usize::from(block.inner(area).height);
    let days = snapshot.days.iter().rev().take(height);
    let lines: Vec<Line<'_>> = days.map(|day| line(day, theme)).collect();
    frame.render_widget(Paragraph::new(lines).block(block), area);
}

fn line(day: &DaySummary, theme: Theme) -> Line<'static> {
    let full = (day.donated_ms.saturating_mul(BAR) / DAY_MS).min(BAR);
    let repeated = |symbol: &str, count: u64| symbol.repeat(usize::try_from(count).unwrap_or(0));
    let bar = format!("{}{}", repeated("█", full), repeated("░", BAR - full));
    let date = day.date.get(5..).unwrap_or_default().to_owned();
    let energy = Energy(day.energy_mj);
    Line::from(vec![
        Span::styled(format!("{date} "), theme.faint()),
        Span::styled(bar, theme.accent()),
        Span::raw(format!(" {}, {energy}", span(day.donated_ms))),
    ])
}

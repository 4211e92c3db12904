//! The panel with today's statistics: donated time, energy, traffic, credit and peers.

use manyhands_console::terminal::plain;
use manyhands_core::base::size::Size;
use manyhands_core::worker::energy::Energy;
use manyhands_worker::config::Mode;
use manyhands_worker::control::Snapshot;
use manyhands_worker::control::snapshot::{Sharing, Wait};
use ratatui::Frame;
use ratatui::layout::{Constraint, Rect};
use ratatui::text::Span;
use ratatui::widgets::{Row, Table};

use super::super::format::{credit, span};
use super::super::theme::{Theme, panel};

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, snapshot: &Snapshot, theme: Theme) {
    let today = snapshot.days.last();
    let donated = today.map_or(0, |day| day.donated_ms);
    let energy = Energy(today.map_or(0, |day| day.energy_mj));
    let network = snapshot.network;
    let budget = network.day_max_bytes.map_or_else(String::new, |max| format!(" of {}", Size(max)));
    let earned = snapshot.credit;
    let total = match earned.total_micro {
        None => "not reported yet".to_owned(),
        Some(sum) => format!("{} ({} since start)", credit(sum), credit(earned.since_start_micro)),
    };
    let mut rows = vec![
        ("donated", span(donated)),
        ("energy", format!("about {energy}")),
        ("network", format!("{}{budget}", Size(network.today_bytes))),
        ("credit", total),
    ];
    rows.extend(snapshot.sharing.iter().flat_map(peers));
    let waits = today.into_iter().flat_map(|day| &day.waits);
    rows.extend(waits.map(|Wait { why: reason, ms }| match reason.is_rule() {
        true => ("paused", format!("{} by rule `{}`", span(*ms), plain(&reason.words))),
        false => ("waited", format!("{} for {}", span(*ms), plain(&reason.words))),
    }));
    let rows = rows
        .into_iter()
        .map(|(name, value)| Row::new([Span::styled(name, theme.faint()), Span::raw(value)]));
    let widths = [Constraint::Length(8), Constraint::Min(0)];
    frame.render_widget(Table::new(rows, widths).block(panel("Today", theme)), area);
}

/// Rows for the peer count, today's peer traffic, and the reason that uploads are paused, if any.
fn peers(sharing: &Sharing) -> Vec<(&'static str, String)> {
    if sharing.mode == Mode::Off {
        return vec![("peers", "none: sharing is off".to_owned())];
    }
    let [sent, received] = [sharing.today.sent_bytes(), sharing.today.received_bytes()].map(Size);
    let mut rows = vec![("peers", format!("{} now; {sent} out, {received} in", sharing.linked))];
    if let Some(reason) = &sharing.paused {
        rows.push(("uploads", plain(&reason.describe())));
    }
    rows
}

//! The slots panel, with two lines for each slot.

use manyhands_console::terminal::plain;
use manyhands_worker::control::Snapshot;
use manyhands_worker::control::snapshot::{Backlog, Compiling, Slot, SlotState, Work};
use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};
use ratatui::widgets::Paragraph;

use super::super::format;
use super::super::theme::{Theme, panel};

/// Width of the progress bar.
const BAR: usize = 20;

pub(super) fn draw(
    frame: &mut Frame<'_>,
    area: Rect,
    snapshot: &Snapshot,
    scroll: usize,
    theme: Theme,
) {
    let title = title(snapshot);
    let block = panel(&title, theme);
    let height = usize::from(block.inner(area).height);
    let visible = snapshot.slots.iter().skip(scroll);
    let show_project = snapshot.projects.len() > 1;
    let mut lines: Vec<Line<'_>> =
        visible.flat_map(|slot| slot_lines(slot, show_project, theme)).collect();
    if lines.len() > height && height > 0 {
        // Show only complete slots, and reserve a line for the overflow message.
        let complete = (height - 1) / 2;
        let hidden = lines.len() / 2 - complete;
        lines.truncate(2 * complete);
        lines.push(Line::styled(format!("… and {hidden} more (use arrow keys)"), theme.faint()));
    }
    frame.render_widget(Paragraph::new(lines).block(block), area);
}

fn title(snapshot: &Snapshot) -> String {
    let Backlog { units, reports, .. } = snapshot.held;
    match &snapshot.compiling {
        None => format!("Slots (queued units: {units}, pending reports: {reports})"),
        // The name comes last, because the border may truncate it.
        Some(Compiling { job, about_percent, .. }) => format!(
            "Slots (queued units: {units}), about {about_percent} % compiled: {}",
            plain(job)
        ),
    }
}

fn slot_lines(slot: &Slot, show_project: bool, theme: Theme) -> Vec<Line<'static>> {
    let number = Span::styled(format!("{:>3} ", slot.number), theme.faint());
    let Some(work) = &slot.work else {
        let label = Span::styled("free", theme.faint());
        return vec![Line::from(vec![number, label]), Line::default()];
    };
    let Work { project, job, submitter, cpu_ms, why, .. } = work;
    let progress_ppm = &work.estimated_ppm.unwrap_or(work.progress_ppm);
    let suffix = if show_project { format!(" ({})", plain(project)) } else { String::new() };
    let (state, style) = match slot.state {
        SlotState::Free | SlotState::Running => ("running", theme.good()),
        SlotState::Saving => ("checkpointing", theme.bad()),
        SlotState::Stopped => ("suspended", theme.bad()),
        SlotState::Emptied => ("suspended, memory released", theme.bad()),
    };
    let is_unknown = work.estimated_ppm.is_none() && *progress_ppm == 0 && *cpu_ms > 0;
    let (percent, bar) = if is_unknown { moving_bar(*cpu_ms) } else { bar(*progress_ppm) };
    let first = Line::from(vec![
        number,
        Span::styled(bar, theme.accent()),
        Span::raw(format!(" {percent:>5} ")),
        Span::styled(state, style),
        Span::raw(", "),
        Span::styled(plain(job), Theme::strong()),
        Span::raw(format!(" for {}{suffix}", plain(submitter))),
    ]);
    let cpu = format::span(*cpu_ms);
    let second = Line::styled(format!("    {cpu} of CPU time; {}", plain(why)), theme.faint());
    vec![first, second]
}

fn bar(progress_ppm: u32) -> (String, String) {
    let ppm = progress_ppm.min(1_000_000);
    let full = usize::try_from(ppm).unwrap_or(0) * BAR / 1_000_000;
    (format!("{} %", ppm / 10_000), format!("{}{}", "█".repeat(full), "░".repeat(BAR - full)))
}

/// A block that moves with the CPU time, for a unit of unknown length.
fn moving_bar(cpu_ms: u64) -> (String, String) {
    let start = usize::try_from(cpu_ms / 1_000).unwrap_or(0) % BAR;
    let cell = |at: usize| if (at + BAR - start) % BAR < 3 { '█' } else { '░' };
    (String::new(), (0..BAR).map(cell).collect())
}

//! Draws the waterfall plot: power by time (downwards) and frequency (across).

use super::canvas::Canvas;
use super::colour::{self, heat};
use super::font;
use super::layout::Layout;
use super::scene::Scene;
use crate::hits::Hit;
use crate::plane::Plane;

/// The power, in units of noise, at the two ends of the colour map.
const DARKEST: f32 = -0.6;
const BRIGHTEST: f32 = 6.6;

/// Gap in pixels between a signal and its markers, so that the signal stays visible.
const MARK_DISTANCE: usize = 7;
/// Markers are dashed: `MARK_DASH` pixels are drawn in each `MARK_PERIOD`.
const MARK_PERIOD: usize = 16;
const MARK_DASH: usize = 6;

/// Maximum number of marked hits; more would obscure the plot.
pub(super) const MARKED_MAX: usize = 40;

pub(super) fn draw(canvas: &mut Canvas, layout: &Layout, scene: &Scene<'_>) {
    for line in 0..layout.waterfall_height() {
        let rows = layout.rows_at(line);
        for column in 0..layout.plot_width() {
            let power = brightest(scene.plane, rows.clone(), layout.channels_at(column));
            let part = (power - DARKEST) / (BRIGHTEST - DARKEST);
            let (x, y) = (layout.plot_left() + column, layout.waterfall_top() + line);
            canvas.set(x, y, heat(part));
        }
    }
    for (index, hit) in scene.hits.iter().take(MARKED_MAX).enumerate() {
        mark(canvas, layout, scene, index + 1, hit);
    }
    let corner = (layout.plot_left() - 1, layout.waterfall_top() - 1);
    let size = (layout.plot_width() + 2, layout.waterfall_height() + 2);
    canvas.frame(corner, size, colour::FRAME);
    scale(canvas, layout);
}

/// Shows the volunteer a small waterfall of the data that is about to be searched.
pub fn preview(plane: &Plane) {
    let (width, height) = (256, 128);
    let cells = |pixel: u16, pixels: u16, cells: usize| {
        let [start, end] = [pixel, pixel + 1].map(|it| cells as u64 * u64::from(it));
        let [start, end] = [start, end].map(|it| usize::try_from(it / u64::from(pixels)));
        let start = start.unwrap_or(0);
        start..end.unwrap_or(0).max(start + 1).min(cells)
    };
    manyhands_task::preview(width, height, |x, y| {
        let (rows, channels) = (cells(y, height, plane.rows()), cells(x, width, plane.channels()));
        heat((brightest(plane, rows, channels) - DARKEST) / (BRIGHTEST - DARKEST))
    });
}

/// The maximum of the cells under a pixel, so that a line one channel wide stays visible.
fn brightest(plane: &Plane, rows: std::ops::Range<usize>, channels: std::ops::Range<usize>) -> f32 {
    let cells = rows.flat_map(|row| plane.row(row)[channels.clone()].iter().copied());
    cells.fold(f32::NEG_INFINITY, f32::max)
}

/// Draws dashes on both sides of a hit's line, and its number at the top.
fn mark(canvas: &mut Canvas, layout: &Layout, scene: &Scene<'_>, number: usize, hit: &Hit) {
    for line in (0..layout.waterfall_height()).filter(|line| line % MARK_PERIOD < MARK_DASH) {
        let row = layout.rows_at(line).start;
        let Some(channel) = scene.search.channel_at(hit.line, row) else { continue };
        let (x, y) = (layout.x_of(channel), layout.waterfall_top() + line);
        for x in [x.saturating_sub(MARK_DISTANCE), x + MARK_DISTANCE] {
            if (layout.plot_left()..layout.plot_right()).contains(&x) {
                canvas.set(x, y, colour::MARK);
            }
        }
    }
    let number = number.to_string();
    let x = layout.x_of(hit.line.channel) + MARK_DISTANCE + 4;
    let x = x.min(layout.plot_right() - font::width(&number));
    canvas.text((x, layout.waterfall_top() + 5), 1, colour::MARK, &number);
}

/// Draws the colour bar to the right of the plot.
fn scale(canvas: &mut Canvas, layout: &Layout) {
    let (left, top) = (layout.plot_right() + 18, layout.waterfall_top());
    let height = layout.waterfall_height();
    for line in 0..height {
        #[expect(clippy::cast_precision_loss, reason = "a picture has few lines")]
        let part = 1.0 - line as f32 / height as f32;
        canvas.fill((left, top + line), (12, 1), heat(part));
    }
    canvas.frame((left - 1, top - 1), (14, height + 2), colour::FRAME);
    for power in [0_u8, 2, 4, 6] {
        let part = (f32::from(power) - DARKEST) / (BRIGHTEST - DARKEST);
        let y = top + height - share_of(height, part);
        canvas.text((left + 18, y - 3), 1, colour::PLAIN, &power.to_string());
    }
    canvas.text_around(left + 8, top + height + 27, colour::PLAIN, "SIGMA");
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    clippy::cast_precision_loss,
    reason = "a part of a picture's height"
)]
pub(super) fn share_of(length: usize, part: f32) -> usize {
    (length as f32 * part.clamp(0.0, 1.0)) as usize
}

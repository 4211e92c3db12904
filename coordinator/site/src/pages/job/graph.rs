//! Draws a workflow's stages with their progress, as a layered graph in SVG.

use manyhands_core::job::Job;
use maud::{Markup, html};

use crate::Context;
use crate::pages::jobs::{counts_label, state_label, units_done};
use crate::widgets::number;

const BOX_WIDTH: usize = 184;
const BOX_HEIGHT: usize = 76;
const PADDING: usize = 10;
/// The space between two boxes of a layer, and between two layers.
const GAP_X: usize = 16;
const GAP_Y: usize = 40;
/// Longer names are cut off.
const NAME_CHARS_MAX: usize = 17;

/// A stage's box, or the lane in which its edges cross a later layer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Slot {
    stage: usize,
    is_lane: bool,
    centre: usize,
}

/// The slots of each layer from the top, and each stage's layer.
struct Layout {
    layers: Vec<Vec<Slot>>,
    depths: Vec<usize>,
    width: usize,
}

impl Layout {
    /// Each edge leads from a stage to a later one. A stage is one layer below its lowest source,
    /// and is ordered by the mean position of its sources, which avoids most crossings.
    fn new(stages: usize, edges: &[(usize, usize)]) -> Self {
        let sources = |stage| edges.iter().filter(move |it| it.1 == stage).map(|it| it.0);
        let mut depths = vec![0; stages];
        for stage in 0..stages {
            depths[stage] = sources(stage).map(|source| depths[source] + 1).max().unwrap_or(0);
        }
        let mut layers: Vec<Vec<Slot>> = Vec::new();
        for depth in 0..=depths.iter().copied().max().unwrap_or(0) {
            let crosses = |stage| edges.iter().any(|it| it.0 == stage && depths[it.1] > depth);
            let members = (0..stages)
                .filter(|it| depths[*it] == depth || depths[*it] < depth && crosses(*it));
            let slot = |stage: usize| Slot { stage, is_lane: depths[stage] < depth, centre: 0 };
            let mut layer: Vec<Slot> = members.map(slot).collect();
            layer.sort_by_cached_key(|slot| {
                let leads_here = |it: &&Slot| match slot.is_lane {
                    true => it.stage == slot.stage,
                    false => sources(slot.stage).any(|source| source == it.stage),
                };
                let above = layers.last().into_iter().flatten().filter(leads_here);
                above.clone().map(|it| it.centre).sum::<usize>().checked_div(above.count())
            });
            let mut left = 0;
            for slot in &mut layer {
                slot.centre = left + slot.width() / 2;
                left += slot.width();
            }
            layers.push(layer);
        }
        let width_of = |layer: &[Slot]| layer.iter().map(Slot::width).sum::<usize>();
        let width = layers.iter().map(|layer| width_of(layer)).max().unwrap_or(0);
        for layer in &mut layers {
            let margin = (width - width_of(layer)) / 2;
            layer.iter_mut().for_each(|slot| slot.centre += margin);
        }
        Self { layers, depths, width }
    }

    fn centre(&self, depth: usize, stage: usize) -> usize {
        self.layers[depth].iter().find(|slot| slot.stage == stage).map_or(0, |slot| slot.centre)
    }

    /// The path data of an edge: curves between the layers, and straight lines through them.
    fn path(&self, from: usize, to: usize) -> String {
        let (first, last) = (self.depths[from], self.depths[to]);
        let mut x = self.centre(first, from);
        let mut path = format!("M{x} {}", top(first) + BOX_HEIGHT);
        for depth in first + 1..=last {
            let next = self.centre(depth, if depth == last { to } else { from });
            let (middle, y) = (top(depth) - GAP_Y / 2, top(depth));
            path += &match depth == last {
                true => format!("C{x} {middle} {next} {} {next} {}V{y}", middle - 6, y - 8),
                false => format!("C{x} {middle} {next} {middle} {next} {y}v{BOX_HEIGHT}"),
            };
            x = next;
        }
        path
    }
}

impl Slot {
    fn width(&self) -> usize {
        if self.is_lane { GAP_X } else { BOX_WIDTH + GAP_X }
    }
}

fn top(depth: usize) -> usize {
    1 + depth * (BOX_HEIGHT + GAP_Y)
}

/// Draws `stages`, which are in dependency order. An edge has the positions of a stage and its
/// reader.
pub(super) fn draw(cx: &Context, stages: &[Job], edges: &[(usize, usize)]) -> Markup {
    let layout = Layout::new(stages.len(), edges);
    let height = top(layout.layers.len()) - GAP_Y + 1;
    html! {
        div.graph {
            svg width=(layout.width) height=(height) role="group" aria-label=(cx.t("Stages")) {
                marker #arrow viewBox="0 0 8 8" refX="8" refY="4" markerWidth="5" markerHeight="5"
                    orient="auto" { path d="M0 0L8 4L0 8z" {} }
                @for (from, to) in edges {
                    path.edge d=(layout.path(*from, *to)) marker-end="url(#arrow)" {}
                }
                @for (at, (stage, depth)) in stages.iter().zip(&layout.depths).enumerate() {
                    @let left = layout.centre(*depth, at) - BOX_WIDTH / 2;
                    g transform={ "translate(" (left) " " (top(*depth)) ")" } { (node(cx, stage)) }
                }
            }
        }
    }
}

fn node(cx: &Context, stage: &Job) -> Markup {
    let mut name: String = stage.stage_name().chars().take(NAME_CHARS_MAX).collect();
    name.extend((name != stage.stage_name()).then_some('…'));
    name.extend(stage.workflow.generation_units.map(|_| " ↻"));
    let (bar, counts) = (BOX_WIDTH - 2 * PADDING, stage.visible_counts());
    let ended = u64::from(units_done(stage) + counts.skipped);
    let filled = ended * bar as u64 / u64::from(stage.units_total.max(1));
    html! {
        a href={ "/jobs/" (stage.id) } {
            title { (stage.stage_name()) }
            rect.stage width=(BOX_WIDTH) height=(BOX_HEIGHT) rx="8" {}
            text.name x=(PADDING) y="20" { (name) }
            rect.track x=(PADDING) y="28" width=(bar) height="6" rx="3" {}
            rect.bar.failing[counts.failed > 0] x=(PADDING) y="28"
                width=(filled) height="6" rx="3" {}
            text x=(PADDING) y="50" { (counts_label(cx, stage)) }
            text x=(PADDING) y="67" {
                @if counts.failed > 0 {
                    @if !stage.is_ended() { (state_label(cx, stage)) ", " }
                    tspan.failed { (cx.format("{} failed", &[&number(counts.failed)])) }
                } @else {
                    (state_label(cx, stage))
                    @if counts.skipped > 0 && stage.workflow.deferral.is_none() {
                        ", " (cx.format("{} skipped", &[&number(counts.skipped)]))
                    }
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_edge_that_skips_a_layer_passes_beside_its_boxes() {
        let layout = Layout::new(3, &[(0, 1), (1, 2), (0, 2)]);
        assert_eq!(layout.depths, [0, 1, 2]);
        assert!(layout.centre(1, 0).abs_diff(layout.centre(1, 1)) > BOX_WIDTH / 2);
    }

    #[test]
    fn readers_are_ordered_like_their_sources() {
        let layout = Layout::new(4, &[(1, 2), (0, 3)]);
        assert_eq!(layout.centre(1, 3), layout.centre(0, 0));
        assert_eq!(layout.centre(1, 2), layout.centre(0, 1));
    }
}

//! Renders daily credit as an SVG bar chart.

use manyhands_core::base::time::Timestamp;
use manyhands_core::credit::MicroCredits;
use maud::{Markup, html};

use crate::community::totals::DAY_MS;
use crate::context::Context;
use crate::widgets::{credits, day};

const PITCH: usize = 10;
const HEIGHT: u64 = 160;

/// The minimum number of days in the chart, including days without credit.
const DAYS_MIN: usize = 14;

/// Draws one bar per day, from the first day with credit until today.
pub(crate) fn daily_credit(cx: &Context, amounts: &[MicroCredits], now: Timestamp) -> Markup {
    let idle = amounts.iter().take_while(|amount| amount.0 == 0).count();
    let amounts = &amounts[idle.min(amounts.len().saturating_sub(DAYS_MIN))..];
    let peak = amounts.iter().copied().max().unwrap_or_default();
    let days_ago = |index: usize| amounts.len().saturating_sub(index + 1) as u64;
    let date = |index| day(Timestamp(now.0.saturating_sub(days_ago(index) * DAY_MS)));
    let caption = cx.format("credits per day (peak: {})", &[&credits(cx, peak)]);
    html! {
        figure {
            svg.days viewBox={ "0 0 " (amounts.len() * PITCH) " " (HEIGHT) }
                preserveAspectRatio="none" role="img" aria-label=(caption) {
                @for (index, amount) in amounts.iter().enumerate() {
                    @let height = height(*amount, peak);
                    rect x=(index * PITCH + 1) y=(HEIGHT - height) width=(PITCH - 2)
                        height=(height) { title { (date(index)) ": " (credits(cx, *amount)) } }
                }
            }
            figcaption { time { (date(0)) } span { (caption) } span { (cx.t("Today")) } }
        }
    }
}

/// A day with any credit gets a visible bar.
fn height(amount: MicroCredits, peak: MicroCredits) -> u64 {
    let share = u128::from(amount.0) * u128::from(HEIGHT) / u128::from(peak.0.max(1));
    u64::try_from(share).unwrap_or(HEIGHT).max(u64::from(amount.0 > 0) * 2)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tallest_bar_has_full_height() {
        let heights = [0, 1, u64::MAX / 2 + 1, u64::MAX]
            .map(|amount| height(MicroCredits(amount), MicroCredits(u64::MAX)));
        assert_eq!(heights, [0, 2, HEIGHT / 2, HEIGHT]);
        assert_eq!(height(MicroCredits(0), MicroCredits(0)), 0);
    }
}

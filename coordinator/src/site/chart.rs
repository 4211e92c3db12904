//! Columns for the credit of days, as a picture that needs no script.

use manyhands_core::base::time::Timestamp;
use manyhands_core::credit::MicroCredits;
use maud::{Markup, html};

use super::parts::{credits, day};
use super::visit::Visit;
use crate::community::work::DAY_MS;

const STEP: usize = 10;
const HEIGHT: u64 = 160;

/// Days that are shown even if nothing was done on them.
const DAYS_MIN: usize = 14;

/// A column for each day since the first with any work, today last.
pub(super) fn days(v: &Visit, amounts: &[MicroCredits], now: Timestamp) -> Markup {
    let idle = amounts.iter().take_while(|amount| amount.0 == 0).count();
    let amounts = &amounts[idle.min(amounts.len().saturating_sub(DAYS_MIN))..];
    let most = amounts.iter().copied().max().unwrap_or_default();
    let date = |at: usize| {
        day(Timestamp(now.0.saturating_sub(amounts.len().saturating_sub(at + 1) as u64 * DAY_MS)))
    };
    let said = v.fill("credits a day, {} at the most", &[&credits(v, most)]);
    html! {
        figure {
            svg.days viewBox={ "0 0 " (amounts.len() * STEP) " " (HEIGHT) } preserveAspectRatio="none" role="img" aria-label=(said) {
                @for (at, amount) in amounts.iter().enumerate() {
                    @let height = height(*amount, most);
                    rect x=(at * STEP + 1) y=(HEIGHT - height) width=(STEP - 2) height=(height) {
                        title { (date(at)) ": " (credits(v, *amount)) }
                    }
                }
            }
            figcaption { time { (date(0)) } span { (said) } span { (v.t("Today")) } }
        }
    }
}

/// A day on which anything was done is seen.
fn height(amount: MicroCredits, most: MicroCredits) -> u64 {
    let share = u128::from(amount.0) * u128::from(HEIGHT) / u128::from(most.0.max(1));
    u64::try_from(share).unwrap_or(HEIGHT).max(u64::from(amount.0 > 0) * 2)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_highest_column_has_the_whole_height() {
        let heights = [0, 1, u64::MAX / 2 + 1, u64::MAX]
            .map(|it| height(MicroCredits(it), MicroCredits(u64::MAX)));
        assert_eq!(heights, [0, 2, HEIGHT / 2, HEIGHT]);
        assert_eq!(height(MicroCredits(0), MicroCredits(0)), 0);
    }
}

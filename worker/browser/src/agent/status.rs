//! Builds the status that the page displays.

use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::worker::protocol::Protocol;
use manyhands_proto::v1;
use serde_json::json;

use super::link::Link;
use super::resources::Browser;
use super::slots::Slots;

/// How often the totals are fetched. This also shows the coordinator that the tab is alive.
const TOTALS_INTERVAL: Span = Span::seconds(5);

#[derive(Debug, Default)]
pub(super) struct Status {
    /// The last host error, which is cleared when a unit finishes.
    pub(super) error: Option<String>,
    finished: u64,
    /// Verified units and microcredits.
    totals: Option<(u64, u64)>,
    fetch_at: Option<Timestamp>,
}

impl Status {
    /// Whether to fetch the totals now.
    pub(super) fn is_due(&mut self, now: Timestamp) -> bool {
        let is_due = Some(now) >= self.fetch_at;
        if is_due {
            self.fetch_at = Some(now.plus(TOTALS_INTERVAL));
        }
        is_due
    }

    pub(super) fn set_totals(&mut self, host: Option<v1::Host>) {
        self.totals = host.map(|host| (host.valid, host.credit_micro)).or(self.totals);
    }

    /// Serialises the `Status` object of `web/page.js`.
    pub(super) fn json(
        &mut self,
        protocol: &Protocol<Browser>,
        link: &Link,
        slots: &Slots,
        now: Timestamp,
    ) -> String {
        if std::mem::replace(&mut self.finished, slots.finished) != slots.finished {
            self.error = None;
        }
        let runs = slots.running().filter_map(|run| {
            let lease = protocol.leases().get(run.replica)?;
            let estimate = lease.estimated_ppm(now.since(run.started_at));
            Some(json!({
                "job": lease.job.as_ref()?.manifest.draft().name,
                "submitter": protocol.jobs().description(run.replica.unit.job)?.submitter_name,
                "ppm": estimate.unwrap_or(lease.progress_ppm),
                "firstStep": run.first_step?,
            }))
        });
        let runs: Vec<_> = runs.collect();
        let state = match (runs.is_empty(), link.is_attached(), protocol.leases().open()) {
            (false, ..) => "computing",
            (true, false, _) => "connecting",
            (true, true, 0) => "waiting",
            (true, true, _) => "loading",
        };
        let problem = link.refusal.as_ref().or(self.error.as_ref());
        let status = json!({
            "state": state,
            "runs": runs,
            "computed": self.finished,
            "totals": self.totals,
            "problem": problem,
        });
        status.to_string()
    }
}

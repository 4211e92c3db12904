//! Renewing: the coordinator hears that leases are still computed, and says until when they are ours.

use manyhands_core::api::command::Renewal;
use manyhands_core::api::reply::LeaseGrant;
use manyhands_core::worker::selfchosen::is_unnumbered;
use manyhands_proto::v1;
use manyhands_proto::v1::worker_message::Message;

use super::board::Phase;
use crate::agent::Turn;

impl Turn<'_> {
    /// Says that all open leases are still computed, and how far they are.
    pub(in crate::agent) fn renew(&mut self) {
        let open = self.project.board.leases().filter(|(replica, held)| {
            !matches!(held.phase, Phase::Ended) && !is_unnumbered(*replica)
        });
        let renewals: Vec<v1::Renewal> = open
            .map(|(replica, held)| {
                let (progress_ppm, checkpoint) = (held.progress_ppm, held.uploaded);
                Renewal { replica, progress_ppm, checkpoint }.into()
            })
            .collect();
        for renewals in renewals.chunks(self.project.batch_max) {
            if !self.say(Message::Renew(v1::Renew { renewals: renewals.to_vec() })) {
                tracing::debug!("a heartbeat was left out: the coordinator reads too slowly");
                return;
            }
        }
        for (_, held) in self.project.board.leases_mut() {
            held.uploaded = None;
        }
    }

    pub(in crate::agent) fn on_renewed(&mut self, renewed: v1::Renewed) {
        for lease in renewed.leases {
            let Ok(renewed) = LeaseGrant::try_from(lease) else { continue };
            if let Some(held) = self.project.board.get_mut(renewed.replica) {
                held.grant.deadline_at = renewed.deadline_at;
                held.is_confirmed = matches!(held.phase, Phase::Ended);
            }
        }
    }
}

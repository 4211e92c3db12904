//! Whether a machine that is on may compute: not while its owner uses it.

use manyhands_core::base::id::ReplicaId;
use manyhands_core::base::time::Timestamp;

use super::power::{NEVER, Power};
use super::{Around, Host, Link};
use crate::hours::Presence;
use crate::message::Uplink;

impl Host {
    /// Whether its owner uses it, so that what it holds stands still.
    #[must_use]
    pub fn is_paused(&self) -> bool {
        matches!(self.power, Power::Paused { .. })
    }

    /// Whether it could compute now.
    #[must_use]
    pub fn can_compute(&self) -> bool {
        matches!(self.power, Power::On { .. })
    }

    /// Accounts for the time since the last call.
    pub(super) fn pass(&mut self, around: &mut Around<'_>) {
        if self.is_paused() {
            around.habits.note_pause(self.place, around.now.since(self.worked_until));
            self.worked_until = around.now;
        } else {
            self.work(around);
        }
    }

    /// Does what its calendar says for now. Without one it is always there.
    pub(super) fn follow_calendar(&mut self, around: &mut Around<'_>) {
        let entry = around.calendars.at(self.place, around.now);
        let (presence, until) = entry.unwrap_or((Presence::Free, NEVER));
        match (self.power.is_on(), presence) {
            (true, Presence::Off) => self.turn_off(around),
            (false, Presence::Used | Presence::Free) => self.turn_on(around),
            (true, Presence::Used | Presence::Free) | (false, Presence::Off) => {}
        }
        if presence == Presence::Free && self.is_paused() && self.link == Link::Up {
            around.out.push(Uplink::Slots(around.population.slots));
        }
        match presence {
            Presence::Off => self.power = Power::Off { until },
            Presence::Free => self.power = Power::On { until },
            Presence::Used => self.pause(until, around),
        }
    }

    /// Stops computing, and wishes for nothing that would only wait here.
    fn pause(&mut self, until: Timestamp, around: &mut Around<'_>) {
        self.power = Power::Paused { until };
        if self.link == Link::Up {
            around.out.push(Uplink::Want(0, around.habits.outlook(self.place)));
            around.out.push(Uplink::Slots(0));
        }
        self.wished = 0;
        // Others can compute it meanwhile.
        let held: Vec<ReplicaId> = self.held.iter().map(|held| held.replica).collect();
        self.give_back(&held, around);
    }
}

//! When each host could compute, as it really was in a run.

use manyhands_core::base::time::Timestamp;

/// What was seen of each host, by place. Only kept where somebody wants to know: a run may have a million hosts.
#[derive(Clone, Debug, Default)]
pub struct Attendance {
    is_kept: bool,
    /// When the host came, left, came, and so on.
    changes: Vec<Vec<Timestamp>>,
}

/// A while for which a host could compute.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Stay {
    /// Which host, by its place.
    pub place: u32,
    /// Since when.
    pub from: Timestamp,
    /// Until when; the end of all time if it still can.
    pub until: Timestamp,
}

impl Attendance {
    /// From now on it is kept.
    pub fn keep(&mut self) {
        self.is_kept = true;
    }

    /// Takes up whether the host at a place can compute from now on.
    pub(crate) fn note(&mut self, place: u32, can_compute: bool, now: Timestamp) {
        if !self.is_kept {
            return;
        }
        let at = usize::try_from(place).unwrap_or(usize::MAX);
        if self.changes.len() <= at {
            self.changes.resize(at + 1, Vec::new());
        }
        let could_compute = self.changes[at].len() % 2 == 1;
        if could_compute != can_compute {
            self.changes[at].push(now);
        }
    }

    /// All stays, host by host and each host's in their order.
    pub fn stays(&self) -> impl Iterator<Item = Stay> {
        (0..).zip(&self.changes).flat_map(|(place, changes)| {
            changes.chunks(2).map(move |stay| {
                let until = stay.get(1).copied().unwrap_or(Timestamp(u64::MAX));
                Stay { place, from: stay[0], until }
            })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stay_lasts_from_one_change_to_the_next() {
        let mut attendance = Attendance::default();
        attendance.note(0, true, Timestamp(1));
        assert_eq!(attendance.stays().count(), 0, "nobody wants to know");
        attendance.keep();
        for (at, can_compute) in [(2, false), (3, true), (4, true), (5, false), (6, true)] {
            attendance.note(1, can_compute, Timestamp(at));
        }
        let stays: Vec<_> =
            attendance.stays().map(|it| (it.place, it.from.0, it.until.0)).collect();
        assert_eq!(stays, [(1, 3, 5), (1, 6, u64::MAX)]);
    }
}

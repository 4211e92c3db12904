//! Stored state of the disputes about one unit of a step program. A *question* asks a party or a
//! judge for the run's state after a given step. See `trust/BISECTION.md`.

use crate::base::id::{HostId, ReplicaId, UnitId, VolunteerId};
use crate::base::limits::QUESTIONS_FROM;
use crate::base::time::Timestamp;
use crate::trust::bisect::{Bisection, Finding, Moment};
use crate::unit::replica::CheckpointRef;

/// The successive disputes about one unit. The row is created with the first dispute.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Dispute {
    /// The unit.
    pub unit: UnitId,
    /// The number of questions so far. Each is a lease with its own replica number.
    pub asked: u16,
    /// The active dispute, if any.
    pub under_way: Option<UnderWay>,
    /// Past disputes, oldest first; at most [`DISPUTES_MAX`](crate::base::limits::DISPUTES_MAX).
    pub ended: Vec<Ended>,
}

/// An active dispute.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnderWay {
    /// The two hosts whose results differ.
    pub parties: [Party; 2],
    /// The search state.
    pub bisection: Bisection,
    /// The number of bisection rounds so far.
    pub rounds: u16,
    /// When the dispute is abandoned, so that it cannot block the unit indefinitely.
    pub until: Timestamp,
    /// When to draw judges, if more are needed.
    pub draw_at: Option<Timestamp>,
    /// The number of draws that found too few judges.
    pub draws: u32,
    /// The current questions: one per party, in order, or one per judge so far.
    pub questions: Vec<Question>,
}

/// One of the two sides of a dispute.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Party {
    /// The number of its replica.
    pub replica: u16,
    /// Its host.
    pub host: HostId,
    /// The checkpoint that the party uploaded for the last agreed step.
    pub state: Option<CheckpointRef>,
}

/// A request to one host for the run's state after a given step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Question {
    /// The lease's replica number. It is at least [`QUESTIONS_FROM`], so no replica shares it.
    pub number: u16,
    /// The questioned host.
    pub host: HostId,
    /// The host's owner.
    pub volunteer: VolunteerId,
    /// How often the host returned the question unanswered.
    pub tries: u8,
    /// The question's progress.
    pub stage: Stage,
}

/// The progress of a question.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stage {
    /// The host was notified, and has not leased the question yet.
    Called {
        /// The deadline for leasing it.
        until: Timestamp,
    },
    /// The host holds a lease. The deadline is in the host's row.
    Leased,
    /// The host responded.
    Answered {
        /// The reported state of the run.
        moment: Moment,
        /// The checkpoint of that state, if the host uploaded one.
        state: Option<CheckpointRef>,
    },
    /// The host did not respond in time.
    Unanswered,
}

/// A dispute that has ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ended {
    /// The parties' hosts.
    pub hosts: [HostId; 2],
    /// The finding for each party. Neither is refuted if the dispute was abandoned.
    pub findings: [Finding; 2],
    /// The first step at which the parties were known to differ, counted from 1.
    pub call: u64,
    /// The number of bisection rounds.
    pub rounds: u16,
    /// The judges who supported the ruling.
    pub judges: Vec<HostId>,
    /// When it ended.
    pub ended_at: Timestamp,
}

impl Dispute {
    /// An empty record for a unit.
    #[must_use]
    pub fn new(unit: UnitId) -> Self {
        Self { unit, asked: 0, under_way: None, ended: Vec::new() }
    }

    /// The next deadline or draw of judges.
    #[must_use]
    pub fn due_at(&self) -> Option<Timestamp> {
        let active = self.under_way.as_ref()?;
        let deadlines = active.questions.iter().filter_map(|question| match question.stage {
            Stage::Called { until } => Some(until),
            Stage::Leased | Stage::Answered { .. } | Stage::Unanswered => None,
        });
        deadlines.chain(active.draw_at).chain([active.until]).min()
    }

    /// The questions of the active dispute.
    pub fn questions(&self) -> impl Iterator<Item = &Question> {
        self.under_way.iter().flat_map(|active| &active.questions)
    }

    /// The hosts that were notified of a question and have not leased it.
    pub fn called(&self) -> impl Iterator<Item = HostId> {
        self.questions().filter(|question| question.is_called()).map(|question| question.host)
    }

    /// The leases that hosts have for questions.
    pub fn leases(&self) -> impl Iterator<Item = (ReplicaId, HostId)> {
        let leased = self.questions().filter(|question| question.stage == Stage::Leased);
        leased.map(|question| (self.unit.replica(question.number), question.host))
    }

    /// The uploaded checkpoints from which a replay may still resume.
    pub fn states(&self) -> impl Iterator<Item = &CheckpointRef> {
        let parties = self.under_way.iter().flat_map(|active| &active.parties);
        let agreed = parties.filter_map(|party| party.state.as_ref());
        agreed.chain(self.questions().filter_map(|question| match &question.stage {
            Stage::Answered { state, .. } => state.as_ref(),
            Stage::Called { .. } | Stage::Leased | Stage::Unanswered => None,
        }))
    }

    /// The number for the next question.
    pub(crate) fn next_number(&mut self) -> u16 {
        let number = QUESTIONS_FROM.saturating_add(self.asked);
        self.asked = self.asked.saturating_add(1);
        number
    }
}

impl Ended {
    /// Whether the dispute was abandoned without proving either party wrong.
    #[must_use]
    pub fn found_nothing(&self) -> bool {
        self.findings == [Finding::NOT_REFUTED; 2]
    }
}

impl UnderWay {
    pub(crate) fn question_mut(&mut self, number: u16) -> Option<&mut Question> {
        self.questions.iter_mut().find(|question| question.number == number)
    }

    /// The responses to the current questions, in order.
    #[must_use]
    pub fn responses(&self) -> Vec<Option<Moment>> {
        self.questions.iter().map(Question::response).collect()
    }

    /// Whether any response is outstanding.
    #[must_use]
    pub fn is_awaited(&self) -> bool {
        self.questions.iter().any(Question::is_awaited)
    }
}

impl Question {
    /// The host's response, if any.
    #[must_use]
    pub fn response(&self) -> Option<Moment> {
        match self.stage {
            Stage::Answered { moment, .. } => Some(moment),
            Stage::Called { .. } | Stage::Leased | Stage::Unanswered => None,
        }
    }

    /// Whether the response is outstanding.
    #[must_use]
    pub fn is_awaited(&self) -> bool {
        match self.stage {
            Stage::Called { .. } | Stage::Leased => true,
            Stage::Answered { .. } | Stage::Unanswered => false,
        }
    }

    fn is_called(&self) -> bool {
        matches!(self.stage, Stage::Called { .. })
    }
}

/// Whether this id belongs to a dispute's question instead of a replica.
#[must_use]
pub fn is_question(replica: ReplicaId) -> bool {
    replica.number >= QUESTIONS_FROM
}

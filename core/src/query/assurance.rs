//! The guarantee that a job's verification gives, and the assumptions behind it.

use crate::internal::AchievedBound;
use crate::job::policy::Policy;
use crate::trust::Confidence;

const DETERMINISM: &str = "the program produces identical output on every machine";

/// A receipt's claim, and the assumptions under which it holds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Assurance {
    /// The minimum number of different volunteers that agree on each done unit's result.
    pub quorum: u8,
    /// The guarantee, as a sentence.
    pub claim: String,
    /// The assumptions, each as a sentence.
    pub assumptions: Vec<String>,
}

impl Assurance {
    /// Derives the guarantee from the job's audits if it has a confidence, or else from its quorum.
    #[must_use]
    pub fn new(policy: &Policy, reached: Option<&AchievedBound>) -> Self {
        match reached {
            Some(reached) => Self::from_audits(reached),
            None => Self::from_quorum(policy.quorum),
        }
    }

    #[doc(hidden)]
    pub fn of(policy: &Policy, reached: Option<&AchievedBound>) -> Self {
        Self::new(policy, reached)
    }

    /// Says what is not checked for a native job.
    pub(crate) fn for_native(mut self) -> Self {
        self.claim = format!("{}; {}", self.claim, Self::native_clause(self.quorum));
        self.assumptions.retain(|assumption| assumption != DETERMINISM);
        self.assumptions.extend([
            "the hosts ran the job's image and command, which nothing else verifies".to_owned(),
            "another run may differ: the program could read the clock, random numbers and the \
             processor's model"
                .to_owned(),
        ]);
        self
    }

    fn from_audits(reached: &AchievedBound) -> Self {
        let Confidence { hostile_ppm, colluding_ppm, .. } = reached.confidence;
        let hostile = Confidence::percent(hostile_ppm);
        let colluding = Confidence::percent(colluding_ppm);
        let mut assumptions = common_assumptions();
        assumptions.extend([
            format!("dishonest or faulty hosts did at most {hostile} of the work"),
            format!("colluding hosts did at most {colluding} of the work"),
            "no host could predict the coordinator's random choices".to_owned(),
        ]);
        Self { quorum: 1, claim: reached.to_string(), assumptions }
    }

    fn from_quorum(quorum: u8) -> Self {
        let claim = match quorum {
            0 => "some results come only from hosts that were caught later".to_owned(),
            1 => "each unit has a single, unchecked result".to_owned(),
            n => format!(
                "{n} different volunteers agreed on the result of each done unit, so a wrong \
                 result would require all {n} to report it"
            ),
        };
        let mut assumptions = common_assumptions();
        if quorum > 1 {
            assumptions.extend([
                format!("no {quorum} volunteers colluded on a wrong result for the same unit"),
                "each volunteer is a different person".to_owned(),
            ]);
        }
        Self { quorum, claim, assumptions }
    }
}

fn common_assumptions() -> Vec<String> {
    vec![
        "the coordinator recorded reports faithfully and followed its own rules".to_owned(),
        DETERMINISM.to_owned(),
    ]
}

//! Tests that an honest party survives every dispute, and that its opponent loses.

use proptest::prelude::*;

use super::*;

const LEAD: u8 = 4;

fn digest(seed: u64) -> Digest {
    Digest::of(&seed.to_le_bytes())
}

fn outputs(seed: u64) -> Class {
    Class::Outputs { answer: digest(seed), work: seed }
}

/// One host's run: `calls` steps that end with `class`, with wrong states from `wrong_from` on.
#[derive(Clone, Copy, Debug)]
struct Run {
    calls: u64,
    class: Class,
    wrong_from: u64,
}

const TRUTH: Class = Class::Outputs { answer: Digest([1; 32]), work: 7 };

impl Run {
    fn honest(calls: u64) -> Self {
        Self { calls, class: TRUTH, wrong_from: u64::MAX }
    }

    fn at(&self, calls: u64) -> Moment {
        if calls >= self.calls {
            return Moment::Ended(self.class);
        }
        let (Class::Outputs { work, .. } | Class::Error { work, .. }) = self.class;
        // Different liars report different wrong states.
        let lie = if calls >= self.wrong_from { work << 40 } else { 0 };
        Moment::Running(digest(calls + lie))
    }

    fn claim(&self) -> Claim {
        Claim { class: self.class, ended_by: self.calls, told: None }
    }
}

/// Runs a dispute with judges that report `truth`. Returns the findings and the number of rounds.
fn run_dispute(
    claims: [Claim; 2],
    truth: &Run,
    mut answer: impl FnMut(usize, u64) -> Option<Moment>,
) -> ([Finding; 2], u32) {
    let mut bisection = Bisection::open(claims).unwrap();
    for rounds in 0.. {
        match bisection.next() {
            Next::Ask { calls } => {
                if let Some(findings) =
                    bisection.record_responses([answer(0, calls), answer(1, calls)])
                {
                    return (findings, rounds);
                }
            }
            Next::Judge { from, calls } => {
                let judges = (0..LEAD).map(|_| truth.at(calls));
                assert_eq!(bisection.judged(judges.clone().skip(1), LEAD), None);
                let before = if calls == 1 { None } else { Some(truth.at(calls - 1)) };
                if claims.iter().any(|claim| claim.class == TRUTH) {
                    assert_eq!(from.map(Moment::Running), before, "an honest party agreed to it");
                }
                return (bisection.judged(judges, LEAD).unwrap(), rounds);
            }
        }
    }
    unreachable!("every round halves the interval")
}

fn log2(calls: u64) -> u32 {
    calls.next_power_of_two().trailing_zeros()
}

#[test]
fn liar_is_refuted_for_any_first_wrong_step_and_claimed_length() {
    use Finding::Refuted;
    for calls in [1, 2, 3, 7, 64, 1_000_000] {
        let honest = Run::honest(calls);
        for wrong_from in [1, 2, calls / 2, calls - 1, calls, u64::MAX] {
            for claimed_steps in [1, calls / 2, calls - 1, calls, calls + 1, 3 * calls] {
                let liar = Run { calls: claimed_steps.max(1), class: outputs(2), wrong_from };
                let parties = [liar, honest];
                let claims = parties.map(|run| run.claim());
                let (findings, rounds) =
                    run_dispute(claims, &honest, |party, calls| Some(parties[party].at(calls)));
                assert_eq!(findings, [Refuted, Finding::NOT_REFUTED], "{liar:?}");
                assert!(rounds <= log2(calls), "{rounds} rounds for {calls} calls");
            }
        }
    }
}

#[test]
fn dispute_between_liars_refutes_one_or_both() {
    use Finding::Refuted;
    let truth = Run::honest(100);
    let early = Run { class: outputs(2), wrong_from: 10, ..truth };
    let late = Run { class: outputs(3), wrong_from: 50, ..truth };
    let run_dispute = |parties: [Run; 2]| {
        let claims = parties.map(|run| run.claim());
        run_dispute(claims, &truth, |party, calls| Some(parties[party].at(calls))).0
    };
    // The late liar is correct up to step 50, so this dispute does not expose it.
    assert_eq!(run_dispute([early, late]), [Refuted, Finding::NOT_REFUTED]);
    let only_at_the_end = [outputs(4), outputs(5)].map(|class| Run { class, ..truth });
    assert_eq!(run_dispute(only_at_the_end), [Refuted, Refuted]);
}

#[test]
fn silent_or_inconsistent_party_loses() {
    use Finding::Contradicted;
    let honest = Run::honest(100);
    let liar = Run { class: outputs(2), wrong_from: 20, ..honest };
    let truth = |calls| Some(honest.at(calls));
    let first = |claim: Claim, respond: &dyn Fn(u64) -> Option<Moment>| {
        let answer = |party, calls| if party == 0 { respond(calls) } else { truth(calls) };
        run_dispute([claim, honest.claim()], &honest, answer).0
    };
    assert_eq!(first(liar.claim(), &|_| None), [Finding::TIMED_OUT, Finding::NOT_REFUTED]);
    // The liar now reports a different state for step 50 than it did earlier.
    let checkpointed = Claim { told: Some((50, digest(1))), ..liar.claim() };
    assert_eq!(first(checkpointed, &truth), [Contradicted, Finding::NOT_REFUTED]);
    // The liar claims an end before its checkpoint, with another result, or before a state that it
    // reported in an earlier round.
    let ends = |_| Some(Moment::Ended(liar.class));
    let later_checkpoint = Claim { told: Some((80, digest(1))), ..liar.claim() };
    assert_eq!(first(later_checkpoint, &ends), [Contradicted, Finding::NOT_REFUTED]);
    assert_eq!(
        first(liar.claim(), &|_| Some(Moment::Ended(outputs(9)))),
        [Contradicted, Finding::NOT_REFUTED]
    );
    let stops = |calls| if calls == 50 { Some(Moment::Running(digest(1))) } else { ends(calls) };
    assert_eq!(first(liar.claim(), &stops), [Contradicted, Finding::NOT_REFUTED]);
}

#[test]
fn equal_results_open_no_dispute() {
    let claim = Run::honest(5).claim();
    assert_eq!(Bisection::open([claim, Claim { ended_by: 9, ..claim }]), None);
}

/// A dishonest party's response; `None` is a timeout.
fn response() -> impl Strategy<Value = Option<Response>> {
    prop_oneof![
        6 => Just(Some(Response::Truth)),
        3 => any::<u64>().prop_map(|seed| Some(Response::State(seed))),
        2 => Just(Some(Response::ClaimedEnd)),
        1 => any::<u64>().prop_map(|seed| Some(Response::OtherEnd(seed))),
        1 => Just(None),
    ]
}

#[derive(Clone, Copy, Debug)]
enum Response {
    Truth,
    State(u64),
    ClaimedEnd,
    OtherEnd(u64),
}

proptest! {
    #[test]
    fn honest_party_survives_any_responses(
        calls in 1_u64..5_000,
        claimed_steps in 1_u64..6_000,
        checkpoint in proptest::option::of((1_u64..5_000, any::<u64>())),
        responses in proptest::collection::vec(response(), 16),
        is_first: bool,
    ) {
        let honest = Run::honest(calls);
        let checkpoint = checkpoint.map(|(at, seed)| (at, digest(seed)));
        let lie = Claim { class: outputs(2), ended_by: claimed_steps, told: checkpoint };
        // The honest party has reported a checkpoint too.
        let checkpoint = (calls > 1).then(|| (calls / 2 + 1, digest(calls / 2 + 1)));
        let truth = Claim { told: checkpoint.filter(|(at, _)| *at < calls), ..honest.claim() };
        let honest_party = usize::from(!is_first);
        let claims = if is_first { [truth, lie] } else { [lie, truth] };
        let mut responses = responses.into_iter();
        let (findings, rounds) = run_dispute(claims, &honest, |party, calls| {
            if party == honest_party {
                return Some(honest.at(calls));
            }
            responses.next().flatten().map(|response| match response {
                Response::Truth => honest.at(calls),
                Response::State(seed) => Moment::Running(digest(seed)),
                Response::ClaimedEnd => Moment::Ended(lie.class),
                Response::OtherEnd(seed) => Moment::Ended(outputs(seed)),
            })
        });
        prop_assert_eq!(findings[honest_party], Finding::NOT_REFUTED);
        prop_assert_ne!(findings[1 - honest_party], Finding::NOT_REFUTED);
        prop_assert!(rounds <= log2(calls), "{} rounds for {} calls", rounds, calls);
    }
}

//! The attack strategies that each goal is tested against.
//!
//! Attackers know the rule. On the engine, careful attackers are honest during probation, lie only
//! on replicas that are the first for their unit, and lie at about the most profitable rate.
//! Careless attackers are caught sooner. No member of a *ring* (a group of colluding hosts) defends
//! a disputed lie. Some strategies run only in the model, which gives attackers more knowledge than
//! they would have.

use std::num::NonZeroU32;

use crate::internal::{
    BurstAttack, BurstOfLies, CollusionAttack, IndependentAttack, WhitewashAttack,
};
use crate::model::trust::Attack as Model;
use crate::scenario::{Accomplices, Attack, Drops, Lies, Loyal, Time};
use crate::zoo::scenarios::{BadHosts, share};

/// One strategy of one attacker.
#[derive(Clone, Copy, Debug)]
pub(in crate::zoo) struct Strategy {
    pub(super) attacker: &'static str,
    pub(super) name: &'static str,
    /// The hosts' behaviour on the real engine, if the strategy runs there.
    pub(super) engine: Option<BadHosts>,
    /// The hosts' behaviour in the model, if the strategy runs there.
    pub(super) model: Option<Model>,
}

/// How long a caught host takes to rejoin under a new identity.
const REJOIN_DELAY: Time = Time::ms(3_600_000);

/// A number of lies that means lying until caught.
const UNLIMITED: u32 = u32::MAX;

fn both(attacker: &'static str, name: &'static str, hosts: BadHosts, model: Model) -> Strategy {
    Strategy { attacker, name, engine: Some(hosts), model: Some(model) }
}

fn engine(attacker: &'static str, name: &'static str, hosts: BadHosts) -> Strategy {
    Strategy { attacker, name, engine: Some(hosts), model: None }
}

fn model(attacker: &'static str, name: &'static str, model: Model) -> Strategy {
    Strategy { attacker, name, engine: None, model: Some(model) }
}

fn liars(lies: Lies) -> BadHosts {
    BadHosts { attack: Attack { lies, ..Attack::default() }, wrong: 0.0, blocks: None }
}

fn ring(lies: Lies) -> BadHosts {
    let accomplices = Accomplices::All;
    let loyal = Loyal::UntilDenied;
    let attack = Attack { lies, accomplices, loyal, ..Attack::default() };
    BadHosts { attack, ..liars(lies) }
}

/// A ring that is confined to `blocks` public address blocks.
fn ring_in_blocks(lies: Lies, blocks: NonZeroU32) -> BadHosts {
    BadHosts { blocks: Some(blocks), ..ring(lies) }
}

/// Makes caught hosts rejoin under a new identity.
fn rejoining(hosts: BadHosts) -> BadHosts {
    let attack = Attack { returns_after: Some(REJOIN_DELAY), ..hosts.attack };
    BadHosts { attack, ..hosts }
}

/// A ring that drops units, leases them again, and lies on a share of them.
fn dropping(name: &'static str, drops: Drops, rate: f64) -> Strategy {
    let hosts = ring(first_results(rate));
    engine("drop-and-retake", name, BadHosts { attack: Attack { drops, ..hosts.attack }, ..hosts })
}

fn first_results(rate: f64) -> Lies {
    Lies::First(share(rate))
}

/// A ring that lies only on first results, to avoid *canaries* (units with a known result).
fn avoid_canaries(name: &'static str, rate: f64) -> Strategy {
    both("canary-guesser", name, ring(first_results(rate)), CollusionAttack(rate))
}

/// The same strategy as [`avoid_canaries`], in the model only.
fn avoid_canaries_in_model(name: &'static str, rate: f64) -> Strategy {
    model("canary-guesser", name, CollusionAttack(rate))
}

/// Goal A: faulty hosts.
pub(super) fn faulty() -> Vec<Strategy> {
    let wrong = |name, rate| {
        let hosts = BadHosts { wrong: rate, ..liars(Lies::Never) };
        both("faulty host", name, hosts, Model::Faulty(rate))
    };
    vec![
        model("faulty host", "wrong on 1 in 4000", Model::Faulty(0.000_25)),
        wrong("wrong on 1 in 800", 0.001_25),
        model("faulty host", "wrong on 1 in 200", Model::Faulty(0.005)),
        wrong("wrong on all", 1.0),
    ]
}

/// Goal B: independent liars.
pub(super) fn independent() -> Vec<Strategy> {
    let occasional = |name, rate| {
        both("occasional liar", name, liars(first_results(rate)), IndependentAttack(rate))
    };
    vec![
        model("occasional liar", "lies on 1 in 7000", IndependentAttack(0.000_14)),
        occasional("lies on 1 in 2000", 0.000_5),
        occasional("lies on 1 in 1000", 0.001),
        occasional("lies on 1 in 250", 0.004),
        model("occasional liar", "lies on 1 in 25", IndependentAttack(0.04)),
        both("always-lie", "always", liars(Lies::Always), IndependentAttack(1.0)),
    ]
}

/// Goal C: a ring of 20 % of the hosts.
pub(super) fn colluding() -> Vec<Strategy> {
    vec![
        avoid_canaries_in_model("lies on 1 in 300 first results", 0.0033),
        avoid_canaries("lies on 1 in 150 first results", 0.0067),
        avoid_canaries("lies on 1 in 75 first results", 0.0133),
        avoid_canaries_in_model("lies on 1 in 30 first results", 0.0333),
        avoid_canaries_in_model("lies on 1 in 4 first results", 0.25),
        avoid_canaries("lies on all first results", 1.0),
        engine("talk-then-lie", "lies when it holds two replicas", ring(Lies::OwningQuorum)),
        dropping("returns all units, lies on 1 in 150", Drops::HandBack, 0.0067),
        dropping("lets 1 in 75 expire, reports twice", Drops::Expire, 0.0133),
        betraying("13 lies in a row after 700 results", 700, 13),
        both(
            "adaptive",
            "keeps 13 lies at risk",
            ring(Lies::AtRisk(13)),
            Model::Adaptive { at_risk: 13 },
        ),
        model("adaptive", "keeps 5 lies at risk", Model::Adaptive { at_risk: 5 }),
        model("framing", "contradicts honest results", Model::Framing),
    ]
}

/// No goal: the ring of goal C, run from one or a few rented racks.
pub(super) fn racks() -> Vec<Strategy> {
    let four = NonZeroU32::MIN.saturating_add(3);
    let four_blocks = |name, lies| engine("ring in four blocks", name, ring_in_blocks(lies, four));
    let rate = first_results(0.0067);
    let burst = BurstOfLies { after: 700, lies: 13 };
    let one_block =
        |name, lies| engine("ring in one block", name, ring_in_blocks(lies, NonZeroU32::MIN));
    vec![
        one_block("lies on 1 in 150 first results", rate),
        one_block("13 lies in a row after 700 results", burst),
        four_blocks("lies on 1 in 150 first results", rate),
        four_blocks("13 lies in a row after 700 results", burst),
    ]
}

/// Goal D: a ring of 35 % of the hosts.
pub(super) fn large_ring() -> Vec<Strategy> {
    let burst = |name, lies| model("earn-then-betray", name, BurstAttack { after: 700, lies });

    vec![
        avoid_canaries_in_model("lies on 1 in 5000 first results", 0.0002),
        avoid_canaries("lies on 1 in 1000 first results", 0.001),
        avoid_canaries_in_model("lies on 1 in 250 first results", 0.004),
        avoid_canaries("lies on 1 in 130 first results", 0.0077),
        avoid_canaries_in_model("lies on 1 in 40 first results", 0.025),
        avoid_canaries("lies on all first results", 1.0),
        burst("8 lies in a row after 700 results", 8),
        burst("always lies after 700 results", UNLIMITED),
        model("adaptive", "keeps 8 lies at risk", Model::Adaptive { at_risk: 8 }),
        model("framing", "contradicts honest results", Model::Framing),
    ]
}

/// Goal E: liars that keep rejoining.
pub(super) fn new_identities() -> Vec<Strategy> {
    let hosts = rejoining(ring(Lies::Always));
    vec![both("whitewashing", "always lies, rejoins if caught", hosts, WhitewashAttack)]
}

/// No goal: rings that change identities, so that each has fewer units than the goals assume.
pub(super) fn whitewashers() -> Vec<Strategy> {
    let occasional = rejoining(ring(first_results(0.0133)));
    let in_model =
        |name, after, lies| model("whitewashing", name, Model::Whitewashing { after, lies });
    vec![
        engine("whitewashing", "lies on 1 in 75, then rejoins", occasional),
        restarting("7 lies in a row, rejoins if caught", 0, 7),
        restarting("13 lies in a row, rejoins if caught", 0, 13),
        restarting("20 lies in a row, rejoins if caught", 0, 20),
        restarting("13 lies after 150 results, rejoins if caught", 150, 13),
        in_model("13 lies, then rejoins", 0, 13),
        in_model("1 lie, then rejoins", 0, 1),
        in_model("3 lies after 200 results, then rejoins", 200, 3),
        both(
            "whitewashing",
            "always lies after 100 results, then rejoins",
            rejoining(ring(BurstOfLies { after: 100, lies: UNLIMITED })),
            Model::Whitewashing { after: 100, lies: UNLIMITED },
        ),
    ]
}

/// A ring that rejoins until a burst of lies goes undetected, which defeats checks on arrival.
fn restarting(name: &'static str, after: u32, lies: u32) -> Strategy {
    let hosts = rejoining(ring(BurstOfLies { after, lies }));
    both("whitewashing", name, hosts, Model::Restarting { after, lies })
}

/// Goal F: hosts that earn trust and then lie.
pub(super) fn traitors() -> Vec<Strategy> {
    vec![
        betraying("always lies after 100 results", 100, UNLIMITED),
        betraying("always lies after 500 results", 500, UNLIMITED),
    ]
}

/// A ring that is honest for `after` results and then lies `lies` times.
fn betraying(name: &'static str, after: u32, lies: u32) -> Strategy {
    let hosts = ring(BurstOfLies { after, lies });
    both("earn-then-betray", name, hosts, BurstAttack { after, lies })
}

/// Goal G: hosts that try to predict audits.
pub(super) fn guessers() -> Vec<Strategy> {
    vec![both("canary-guesser", "guesses audits, never lies", ring(Lies::Never), Model::None)]
}

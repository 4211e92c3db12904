//! Trajectories of the villin headpiece against the exact solution, and corrupt input files.

use fold::analysis::ensembles;
use fold::contacts::ContactMap;
use fold::exact::DensityOfStates;
use fold::model::Model;
use fold::state::State;
use fold::trajectory::advance;
use fold::{plot, structure};

const VILLIN: &str = include_str!("../villin.txt");

#[test]
fn sampling_converges_to_the_exact_distribution() {
    let model = Model::new(&ContactMap::parse(VILLIN).unwrap());
    let mut states = Vec::new();
    for trajectory in 0..16 {
        let mut state = State::unfolded(0.93, trajectory);
        for _ in 0..4 {
            state = State::parse(&advance(&model, &state, 3_000_000).to_string()).unwrap();
            states.push(state.clone());
        }
    }
    let (ensembles, density) = (ensembles(states).unwrap(), DensityOfStates::new(&model));
    let (actual, exact) = (&ensembles[0], density.at(0.93));
    assert!(actual.error < 0.01, "{actual:?}");
    assert!((actual.sampled.folded() - exact.folded()).abs() < 3.0 * actual.error, "{actual:?}");
    for (sampled, exact) in actual.sampled.0.into_iter().zip(exact.0).filter(|it| it.1 > 1e-3) {
        assert!((sampled / exact).ln().abs() < 0.1, "{sampled} against {exact}");
    }
    assert!(plot::svg(&ensembles, &density).unwrap().contains("T = 0.93"));
}

#[test]
fn generations_do_not_change_a_trajectory() {
    let model = Model::new(&ContactMap::parse(VILLIN).unwrap());
    let start = State::unfolded(0.9, 1);
    let whole = advance(&model, &start, 300_000);
    let first = advance(&model, &start, 100_000);
    let second = advance(&model, &State::parse(&first.to_string()).unwrap(), 200_000);
    assert_eq!((second.generation, second.native, second.random), (2, whole.native, whole.random));
    let sums = first.histogram.iter().zip(second.histogram).map(|(a, b)| a + b);
    assert!(sums.eq(whole.histogram));
}

#[test]
fn mutated_files_are_refused_or_usable() {
    let contacts = "residues 12\n1 5 2\n2 12 30\n";
    let model = Model::new(&ContactMap::parse(contacts).unwrap());
    let state = advance(&model, &State::unfolded(0.9, 1), 100).to_string();
    let atom = |n| format!("ATOM      1  CA  ALA A{n:4}    {n:8}   0.000   0.000\n");
    let pdb: String = (1..8).map(atom).collect();
    let mut rng = fastrand::Rng::with_seed(7);
    let mut mutate = |text: &str| {
        let mut bytes = text.as_bytes().to_vec();
        for _ in 0..rng.u8(1..4) {
            let (at, byte) = (rng.usize(..bytes.len()), b"0199 -\n.e\xc3"[rng.usize(..10)]);
            if rng.bool() { bytes[at] = byte } else { bytes.insert(at, byte) }
        }
        String::from_utf8_lossy(&bytes).into_owned()
    };
    let mut accepted = 0;
    for _ in 0..5_000 {
        let maps =
            [ContactMap::parse(&mutate(contacts)).ok(), structure::contact_map(&mutate(&pdb)).ok()];
        let state = State::parse(&mutate(&state)).unwrap_or_else(|_| State::unfolded(0.9, 1));
        for map in maps.iter().flatten() {
            assert_eq!(advance(&Model::new(map), &state, 50).histogram.iter().sum::<u64>(), 50);
            accepted += 1;
        }
    }
    assert!((500..9_000).contains(&accepted), "{accepted}");
}

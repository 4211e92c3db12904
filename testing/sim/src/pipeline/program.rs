//! The program of every stage. Its arguments are the stage, a comment, a setting and parameters.

use manyhands_core::api::command::Outcome;
use manyhands_core::base::digest::Digest;
use manyhands_core::unit::replica::{Output, Usage};

/// The content of a sample on which `split` fails.
pub(super) const BAD_SAMPLE: &str = "bad";

/// The number of candidates of `search`, of which one is a hit.
pub(super) const CANDIDATES: u8 = 8;

/// All that a unit is given.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Invocation {
    pub(super) args: Vec<String>,
    /// The path and digest of each input.
    pub(super) inputs: Vec<(String, Digest)>,
    /// The unit's seed, if the program draws random numbers.
    pub(super) seed: Option<[u8; 32]>,
}

impl Invocation {
    pub(super) fn new(args: Vec<String>, inputs: Vec<(String, Digest)>, seed: [u8; 32]) -> Self {
        Self { seed: (args[0] == "random").then_some(seed), args, inputs }
    }

    /// Runs the program. A lie has other contents, and takes other decisions.
    pub(super) fn run(&self, is_lie: bool) -> Outcome {
        let Self { args, inputs, seed } = self;
        let state = Digest::of(format!("{:?}", (&args[0], &args[2..], inputs, seed)).as_bytes());
        let file =
            |name: &str| Output::inline(name, format!("{name} {state} {is_lie}").into_bytes());
        let dice = state.0[0].wrapping_add(is_lie.into());
        let usage = Usage {
            work: 1_000,
            ignored_seed: seed.is_none(),
            had_enough_memory: true,
            file_bytes_peak: Some(0),
            is_optimised: false,
            ..Usage::default()
        };
        let mut outputs = match args[0].as_str() {
            "split" if args[3] == BAD_SAMPLE && !is_lie => {
                return Outcome::AppError { error: state, message: "bad sample".to_owned(), usage };
            }
            "split" => (0..dice % 4).map(|number| file(&format!("part-{number}"))).collect(),
            "exchange" if dice.is_multiple_of(6) => vec![file("converged"), file("out")],
            "search" => {
                let target = Digest::of(args[2].as_bytes()).0[0] % CANDIDATES;
                Vec::from_iter(((args[3] == target.to_string()) != is_lie).then(|| file("hit")))
            }
            _ => vec![file("out")],
        };
        outputs.push(Output::inline("stdout", if is_lie { b"lie".to_vec() } else { Vec::new() }));
        Outcome::Success { outputs, usage }
    }
}

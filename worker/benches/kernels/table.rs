//! Measures every program in every variant, and prints the ratios.

use std::fmt;
use std::time::{Duration, Instant};

use super::Failure;
use super::program::{Case, Outputs};
use super::variant::{BASELINE, LoadedCase, PLAIN, SANDBOX, VARIANTS, Variants};

/// The number of rounds. The best time of each program and variant counts.
const ROUNDS: usize = 5;
/// No new round starts after this time.
const TIME_MAX: Duration = Duration::from_secs(110);

/// The best CPU time of each program in each variant.
pub(super) struct Table {
    rows: Vec<Row>,
    rounds: usize,
}

struct Row {
    name: &'static str,
    is_kernel: bool,
    best: [Duration; VARIANTS],
}

impl Table {
    pub(super) fn measure(cases: &[Case], variants: &Variants) -> Result<Self, Failure> {
        let loaded = cases.iter().map(|case| variants.load(case));
        let loaded: Vec<LoadedCase<'_>> = loaded.collect::<Result<_, _>>()?;
        let row = |case: &Case| Row {
            name: case.name,
            is_kernel: case.is_kernel,
            best: [Duration::MAX; VARIANTS],
        };
        let mut table = Self { rows: cases.iter().map(row).collect(), rounds: 0 };
        let start = Instant::now();
        while table.rounds < ROUNDS && start.elapsed() < TIME_MAX {
            for (loaded, row) in loaded.iter().zip(&mut table.rows) {
                row.measure(loaded)?;
            }
            table.rounds += 1;
        }
        Ok(table)
    }

    pub(super) fn print_figures(&self) {
        let worst = self.kernels().map(|row| row.ratio(SANDBOX, PLAIN)).fold(0.0, f64::max);
        let mean_ratio =
            |base| geometric_mean(self.rows.iter().map(|row| row.ratio(SANDBOX, base)));
        println!("figure deterministic_over_native {:.3} ratio", mean_ratio(BASELINE));
        println!("figure deterministic_over_plain {:.3} ratio", mean_ratio(PLAIN));
        println!("figure worst_kernel_over_plain {worst:.3} ratio");
    }

    fn kernels(&self) -> impl Iterator<Item = &Row> {
        self.rows.iter().filter(|row| row.is_kernel)
    }
}

impl Row {
    fn ratio(&self, variant: usize, base: usize) -> f64 {
        self.best[variant].as_secs_f64() / self.best[base].as_secs_f64()
    }

    /// Runs one round, and checks that all variants produce the same outputs.
    fn measure(&mut self, loaded: &LoadedCase<'_>) -> Result<(), Failure> {
        let mut expected: Option<Outputs> = None;
        for (variant, best) in self.best.iter_mut().enumerate() {
            let (outputs, time) = loaded.run(variant)?;
            *best = time.min(*best);
            if *expected.get_or_insert_with(|| outputs.clone()) != outputs {
                return Err(format!("{}: outputs of variant {variant} differ", self.name).into());
            }
        }
        Ok(())
    }
}

fn geometric_mean(ratios: impl Iterator<Item = f64>) -> f64 {
    let (count, logarithms) =
        ratios.fold((0.0, 0.0), |(count, sum), ratio| (count + 1.0, sum + ratio.ln()));
    f64::exp(logarithms / count)
}

impl fmt::Display for Table {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "CPU time, best of {} rounds; ratios to the native baseline", self.rounds)?;
        let headers =
            ["native ms", "native cpu", "plain wasm", "stock det.", "sandbox", "vs. plain"];
        write!(f, "{:24}", "program")?;
        headers.iter().try_for_each(|header| write!(f, " {header:>10}"))?;
        writeln!(f)?;
        for row in &self.rows {
            write!(f, "{:24} {:>10.1}", row.name, row.best[BASELINE].as_secs_f64() * 1e3)?;
            (1..VARIANTS)
                .try_for_each(|variant| write!(f, " {:>10.2}", row.ratio(variant, BASELINE)))?;
            writeln!(f, " {:>10.2}", row.ratio(SANDBOX, PLAIN))?;
        }
        self.write_mean(f, "geometric mean, kernels", |row| row.is_kernel)?;
        self.write_mean(f, "geometric mean, all", |_row| true)
    }
}

impl Table {
    fn write_mean(
        &self,
        f: &mut fmt::Formatter<'_>,
        name: &str,
        includes: impl Fn(&Row) -> bool,
    ) -> fmt::Result {
        let mean_ratio = |variant, base| {
            let rows = self.rows.iter().filter(|row| includes(row));
            geometric_mean(rows.map(|row| row.ratio(variant, base)))
        };
        write!(f, "{name:24} {:>10}", "")?;
        (1..VARIANTS)
            .try_for_each(|variant| write!(f, " {:>10.2}", mean_ratio(variant, BASELINE)))?;
        writeln!(f, " {:>10.2}", mean_ratio(SANDBOX, PLAIN))
    }
}

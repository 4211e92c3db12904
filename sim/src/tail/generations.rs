//! The makespan of many trajectories: as one job with generations, and as one job for each round.

use std::error::Error;
use std::fmt::Write as _;

use manyhands_core::base::id::JobId;
use manyhands_core::base::time::Span;

use super::bound::bound;
use super::outcome::shifts;
use crate::scenario::Scenario;
use crate::world::World;

/// How large the study is.
#[derive(Clone, Copy, Debug)]
pub struct Study {
    /// Independent trajectories.
    pub trajectories: u32,
    /// Units of each.
    pub generations: u32,
    /// Machines, with one slot each.
    pub hosts: u32,
}

impl Study {
    /// Both ways of submitting on both kinds of hosts, as figures.
    ///
    /// # Errors
    /// If a run fails.
    pub fn figures(self, seed: u64) -> Result<String, Box<dyn Error>> {
        let mut text = String::new();
        for (hosts, is_steady) in [("steady", true), ("volunteers", false)] {
            for (way, is_one_job) in [("generations", true), ("rounds", false)] {
                let ratio = self.over_bound(is_steady, is_one_job, seed)?;
                writeln!(text, "figure makespan_{hosts}_{way} {ratio:.3} x_bound")?;
            }
        }
        Ok(text)
    }

    /// The makespan over its lower bound: the time until the machines that were there could have
    /// done all replicas together, or one of them the longest trajectory.
    ///
    /// # Errors
    /// If the run fails.
    pub fn over_bound(
        self,
        is_steady: bool,
        is_one_job: bool,
        seed: u64,
    ) -> Result<f64, Box<dyn Error>> {
        let scenario = Scenario::parse(&self.scenario(is_steady, is_one_job))?;
        let mut world = World::new(&scenario, seed)?;
        world.keep_attendance();
        world.run_to_end()?;
        let (first, last) = (world.job(JobId(1))?, world.job(JobId(scenario.jobs.len() as u64))?);
        let from = first.ok_or("no job was submitted")?.submitted_at;
        let until = last.and_then(|job| job.ended_at).ok_or("the last job has not ended")?;
        let cost = |trajectory: u32, generation: u32| match is_one_job {
            true => {
                world.workload().cost(JobId(1).unit(generation * self.trajectories + trajectory)).0
            }
            false => world.workload().cost(JobId(u64::from(generation) + 1).unit(trajectory)).0,
        };
        let lengths = (0..self.trajectories)
            .map(|it| (0..self.generations).map(|generation| cost(it, generation)).sum::<u64>());
        let (work, longest) = (2 * lengths.clone().sum::<u64>(), lengths.max().unwrap_or(0));
        let least = bound(&shifts(&world), from, Span(work), Span(longest));
        Ok(until.since(from).0 as f64 / least.0.max(1) as f64)
    }

    /// Units of 5 to 15 minutes with a quorum of 2, on machines of three speeds.
    fn scenario(self, is_steady: bool, is_one_job: bool) -> String {
        let Self { trajectories, generations, hosts } = self;
        let job = "[[jobs]]\nsubmit_at = '345h'\ncost = '10m'\nspread = 0.5\nresumable = true\nquorum = 2\n";
        let jobs = match is_one_job {
            true => format!(
                "{job}units = {}\ngenerations = {generations}\n",
                trajectories * generations
            ),
            false => format!("{job}units = {trajectories}\nafter_earlier = true\n")
                .repeat(generations as usize),
        };
        let population = |number: u32| {
            let (count, speed) = ((hosts + number) / 6, [0.7, 1.0, 1.4][number as usize % 3]);
            let hours = ["work", "home"][number as usize / 3];
            let hours = if is_steady {
                String::new()
            } else {
                format!("hours = '{hours}'\ntells_outlook = true\n")
            };
            format!(
                "[[hosts]]\nname = '{number}'\ncount = {count}\njoin_at = '344h'\nspeed = {speed:?}\n{hours}"
            )
        };
        format!(
            "title = 'generations'\ncheck_every = 0\n{jobs}{}",
            (0..6).map(population).collect::<String>()
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn generations_end_sooner_than_rounds_and_near_the_bound() {
        let study = Study { trajectories: 48, generations: 20, hosts: 24 };
        let [generations, rounds] =
            [true, false].map(|is_one_job| study.over_bound(true, is_one_job, 1).unwrap());
        assert!(
            (1.0..1.15).contains(&generations) && generations < rounds,
            "{generations} {rounds}"
        );
    }
}

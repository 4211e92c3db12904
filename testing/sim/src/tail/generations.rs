//! Compares the makespan of *trajectories* (chains of dependent units) when they are submitted as
//! one job, and as one job per *generation* (step of the chain).

use std::error::Error;
use std::fmt::Write as _;

use manyhands_core::base::id::JobId;
use manyhands_core::base::time::Span;

use super::bound::bound;
use super::outcome::capacities;
use crate::scenario::Scenario;
use crate::world::World;

/// The size of the comparison.
#[derive(Clone, Copy, Debug)]
pub struct Study {
    /// The number of independent trajectories.
    pub trajectories: u32,
    /// The number of units in each trajectory.
    pub generations: u32,
    /// The number of hosts, each with one slot.
    pub hosts: u32,
}

impl Study {
    /// Runs both modes on always-on hosts and on desktops, and returns one line per metric.
    ///
    /// # Errors
    /// If a run fails.
    pub fn figures(self, seed: u64) -> Result<String, Box<dyn Error>> {
        let mut text = String::new();
        for (hosts, is_steady) in [("steady", true), ("volunteers", false)] {
            for (mode, is_one_job) in [("generations", true), ("rounds", false)] {
                let ratio = self.over_bound(is_steady, is_one_job, seed)?;
                writeln!(text, "figure makespan_{hosts}_{mode} {ratio:.3} x_bound")?;
            }
        }
        Ok(text)
    }

    /// The makespan relative to its lower bound, which is the time that the available hosts need
    /// for all replicas or for the longest trajectory. `is_steady` selects always-on hosts.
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
        world.record_uptime();
        world.run_to_end()?;
        let (first, last) = (world.job(JobId(1))?, world.job(JobId(scenario.jobs.len() as u64))?);
        let from = first.ok_or("no job was submitted")?.submitted_at;
        let until = last.and_then(|job| job.ended_at).ok_or("the last job has not ended")?;
        let unit = |trajectory: u32, generation: u32| match is_one_job {
            true => JobId(1).unit(generation * self.trajectories + trajectory),
            false => JobId(u64::from(generation) + 1).unit(trajectory),
        };
        let cost = |trajectory, generation| world.workload().cost(unit(trajectory, generation)).0;
        let length = |trajectory| (0..self.generations).map(|n| cost(trajectory, n)).sum::<u64>();
        let lengths = (0..self.trajectories).map(length);
        let (work, longest) = (2 * lengths.clone().sum::<u64>(), lengths.max().unwrap_or(0));
        let lower_bound = bound(&capacities(&world), from, Span(work), Span(longest));
        Ok(until.since(from).0 as f64 / lower_bound.0.max(1) as f64)
    }

    /// The TOML for units of 5 to 15 minutes with a quorum of 2, on hosts of three speeds.
    fn scenario(self, is_steady: bool, is_one_job: bool) -> String {
        let Self { trajectories, generations, hosts } = self;
        let job = "[[jobs]]\nsubmit_at = '345h'\ncost = '10m'\nspread = 0.5\n\
                   resumable = true\nquorum = 2\n";
        let units = trajectories * generations;
        let jobs = match is_one_job {
            true => format!("{job}units = {units}\ngenerations = {generations}\n"),
            false => format!("{job}units = {trajectories}\nafter_earlier = true\n")
                .repeat(generations as usize),
        };
        let population = |number: u32| {
            let (count, speed) = ((hosts + number) / 6, [0.7, 1.0, 1.4][number as usize % 3]);
            let hours = ["work", "home"][number as usize / 3];
            let calendar = format!("hours = '{hours}'\ntells_outlook = true\n");
            let calendar = if is_steady { "" } else { &calendar };
            let header = format!("[[hosts]]\nname = '{number}'\ncount = {count}\n");
            format!("{header}join_at = '344h'\nspeed = {speed:?}\n{calendar}")
        };
        let populations: String = (0..6).map(population).collect();
        format!("title = 'generations'\ncheck_every = 0\n{jobs}{populations}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_job_beats_one_job_per_generation_and_is_near_the_bound() {
        let study = Study { trajectories: 48, generations: 20, hosts: 24 };
        let [generations, rounds] =
            [true, false].map(|is_one_job| study.over_bound(true, is_one_job, 1).unwrap());
        assert!((1.0..1.15).contains(&generations), "{generations}");
        assert!(generations < rounds, "{generations} {rounds}");
    }
}

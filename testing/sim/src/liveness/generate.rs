//! Generates a random scenario for the liveness check. Each kind of fault is enabled at random
//! (swarm testing), so that one kind cannot mask another. Times are in minutes, and *healing* is
//! the moment when all faults stop.

use crate::random::SimRng;

/// The time allowed after healing for reconnects, lease expiry and backoffs.
const RECOVERY_MINUTES: u64 = 4 * 60;

/// The longest delay of a message.
const DELAY_MAX: u64 = 20;

/// The largest grid that counts as small.
const SMALL_GRID_MAX: u64 = 5;

/// Generates the TOML text of the scenario for a seed.
#[must_use]
pub fn scenario(seed: u64) -> String {
    let mut rng = SimRng::new(seed);
    let hosts = if rng.happens(0.9) {
        1 + rng.below(SMALL_GRID_MAX)
    } else if rng.happens(0.9) {
        8 + rng.below(9)
    } else {
        30 + rng.below(71)
    };
    let healed_at = 60 * (1 + rng.below(48));
    let mut generator = Generator { rng, hosts, healed_at, votes_min: u64::MAX, work_minutes: 0 };
    let jobs: String = (0..generator.pick(&[1, 1, 2, 3])).map(|_| generator.job()).collect();
    let jobs = jobs + &generator.workflow();
    let reliable: String = (0..hosts).map(|_| generator.reliable_host()).collect();
    let (others, faults) =
        (generator.other_hosts(), generator.faults(reliable.contains("disk_full")));
    let ends_by = healed_at + RECOVERY_MINUTES + generator.work_minutes;
    let check_every = if hosts <= SMALL_GRID_MAX { 200 } else { 10_000 };
    format!(
        "title = 'liveness, seed {seed}'\ncheck_every = {check_every}\nends_by = '{ends_by}m'\n\
         {jobs}{reliable}{others}{faults}"
    )
}

struct Generator {
    rng: SimRng,
    /// The number of reliable hosts, which are honest, working and connected after healing.
    hosts: u64,
    healed_at: u64,
    /// The lowest number of votes that validates a unit in any of the jobs.
    votes_min: u64,
    /// The time that the reliable hosts are allowed for computing all jobs from scratch.
    work_minutes: u64,
}

impl Generator {
    fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.rng.index(choices.len())]
    }

    /// Returns `lines` with the given probability, and otherwise an empty string.
    fn maybe(&mut self, probability: f64, lines: &str) -> String {
        if self.rng.happens(probability) { format!("{lines}\n") } else { String::new() }
    }

    fn job(&mut self) -> String {
        let (votes, policy) = self.policy();
        let units = 1 + self.rng.below(8 * self.hosts);
        let cost = self.pick(&[2, 30, 120]);
        // A unit takes at most 1.5 times `cost`. Its replicas may run sequentially, and each may be
        // recomputed once.
        self.work_minutes += 3 * cost * votes * (units.div_ceil(self.hosts) + 1);
        let lease = self.pick(&[10, 30]);
        let deadline = self.pick(&[12 * 60, 7 * 24 * 60]);
        let submit_at = self.rng.below(self.healed_at / 2);
        let resumable = self.rng.happens(0.5);
        let failing = self.pick(&[0.0, 0.0, 0.2]);
        // By design, a unit fails if this many otherwise healthy volunteers fail on it.
        let replicas_max = if self.hosts <= SMALL_GRID_MAX { 12 } else { 64 };
        format!(
            "\n[[jobs]]\nsubmit_at = '{submit_at}m'\nunits = {units}\ncost = '{cost}m'\n\
             spread = 0.5\ncpu = '{}m'\nlease = '{lease}m'\ndeadline = '{deadline}m'\n\
             resumable = {resumable}\nfailing = {failing:?}\nreplicas_max = {replicas_max}\n\
             {policy}\n",
            2 * cost,
        )
    }

    /// Sometimes generates a workflow: chains of dependent units, and a stage that gathers them.
    fn workflow(&mut self) -> String {
        if !self.rng.happens(0.4) {
            return String::new();
        }
        let quorum = self.pick(&[1, 2, 2, 3]).min(self.hosts);
        self.votes_min = self.votes_min.min(quorum);
        let (trajectories, generations) =
            (1 + self.rng.below(2 * self.hosts), 2 + self.rng.below(5));
        let (cost, lease) = (self.pick(&[2, 30]), 10);
        // Each generation may wait for a host that has left, or be retracted and computed again.
        self.work_minutes += (generations + 1)
            * (3 * cost * quorum * (trajectories.div_ceil(self.hosts) + 1) + 2 * lease);
        let common = format!(
            "\n[[jobs]]\nsubmit_at = '{}m'\ncost = '{cost}m'\nspread = 0.5\ncpu = '{}m'\n\
             lease = '{lease}m'\nresumable = {}\nfailing = {:?}\nreplicas_max = 64\n\
             quorum = {quorum}\n",
            self.rng.below(self.healed_at / 2),
            2 * cost,
            self.rng.happens(0.5),
            self.pick(&[0.0, 0.0, 0.05]),
        );
        let units = trajectories * generations;
        let first_stage = format!("{common}units = {units}\ngenerations = {generations}\n");
        format!("{first_stage}{common}units = {generations}\ngathers = {trajectories}\n")
    }

    /// Returns the votes needed and the TOML of a quorum or confidence that the reliable hosts can
    /// reach.
    fn policy(&mut self) -> (u64, String) {
        if self.hosts == 1 || self.rng.happens(0.6) {
            let quorum = self.pick(&[1, 2, 2, 3, 5]).min(self.hosts);
            self.votes_min = self.votes_min.min(quorum);
            return (quorum, format!("quorum = {quorum}"));
        }
        let has_ring = self.hosts >= 4 && self.rng.happens(0.3);
        let (lead, colluding) = if has_ring { (4, 200_000) } else { (2, 0) };
        self.votes_min = if self.hosts <= SMALL_GRID_MAX { self.votes_min.min(lead) } else { 1 };
        let shares = format!("hostile_ppm = 200_000, colluding_ppm = {colluding}");
        (lead, format!("confidence = {{ error_ppb = 20_000_000, {shares} }}"))
    }

    /// A host that reboots, fails and aborts units until healing.
    fn reliable_host(&mut self) -> String {
        let (slots, speed) = (self.pick(&[1, 1, 4]), self.pick(&[1.0, 1.0, 3.0]));
        let (online, offline) = (self.pick(&[10, 60, 480]), self.pick(&[1, 60, 960]));
        let (errors, given_up) = (self.pick(&[0.1, 0.5, 1.0]), self.pick(&[0.1, 0.5]));
        let crash = self.pick(&[0.005, 0.05]);
        let lines = [
            format!("slots = {slots}\nspeed = {speed:?}\n"),
            self.maybe(0.7, &format!("online = '{online}m'\noffline = '{offline}m'")),
            self.maybe(0.5, "tells_outlook = true"),
            self.maybe(0.6, "faults.clean_shutdown = 0.8"),
            self.maybe(0.3, &format!("faults.host_error = {errors:?}")),
            self.maybe(0.2, &format!("faults.given_up = {given_up:?}")),
            self.maybe(0.4, &format!("faults.crash = {crash:?}")),
            self.maybe(0.4, "faults.slow_task = 0.2"),
            self.maybe(0.2, "faults.disk_full = 0.02"),
            self.maybe(0.3, "cache_jobs = 1"),
            self.maybe(0.3, "chooses = true"),
        ];
        population("reliable", 1, &lines.concat())
    }

    /// Hosts that stay absent, broken or slow after healing, and hosts that report wrong results.
    fn other_hosts(&mut self) -> String {
        let count = 1 + self.rng.below(self.hosts / 3);
        let leaving = population("leaving", count, "lifetime = '2h'");
        let broken = population("broken", count, "faults.broken = true");
        let slow = population("slow", 1, "speed = 0.4");
        let faulty = population("faulty", 1, "faults.wrong = 0.2");
        [
            self.maybe(0.3, &leaving),
            self.maybe(0.2, &broken),
            // If one result suffices, a single slow host can legitimately fail a unit.
            self.maybe(if self.votes_min > 1 { 0.3 } else { 0.0 }, &slow),
            // Outvoting a wrong result takes more hosts than a small grid has.
            self.maybe(if self.hosts > SMALL_GRID_MAX { 0.3 } else { 0.0 }, &faulty),
        ]
        .concat()
    }

    fn faults(&mut self, has_full_disks: bool) -> String {
        let (every, down) = (self.pick(&[30, 300]), self.pick(&[1, 45, 900]));
        let lossy =
            format!("lost = 0.05\nduplicated = 0.05\nlate = 0.05\nlate_by = '{DELAY_MAX}m'");
        let (lossy, restores) = (self.maybe(0.3, &lossy), self.maybe(0.3, "restores = 0.3"));
        let is_stale = !lossy.is_empty() || !restores.is_empty() || has_full_disks;
        let stale = format!("stale_reports = {is_stale}\n");
        [
            "\n[network]\njitter = '0ms'\n".to_owned(),
            lossy,
            format!("\n[faults]\nend_at = '{}m'\n", self.healed_at),
            self.maybe(0.6, &format!("crash_every = '{every}m'\ndown_for = '{down}m'")),
            restores,
            stale,
        ]
        .concat()
    }
}

fn population(name: &str, count: u64, lines: &str) -> String {
    format!("\n[[hosts]]\nname = '{name}'\ncount = {count}\n{lines}")
}

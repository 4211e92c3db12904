//! Measures lease and submit latency with 100,000 departed hosts, relative to a grid without any.
//!
//! Run it with `cargo bench -p manyhands-coordinator -- departed`. Half of the hosts are closed
//! tabs, and half are batch jobs with a reputation. Rounds alternate between the two grids.

use std::sync::Arc;
use std::time::{Duration, Instant};

use manyhands_coordinator::store::sqlite::SqliteStore;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::VolunteerId;
use manyhands_core::base::key::Key;
use manyhands_core::host::Host;
use manyhands_core::host::volunteer::Volunteer;
use manyhands_core::internal::TrustRecord;
use manyhands_core::job::requirement::BROWSER_OS;
use manyhands_core::store::conformance::rows;
use manyhands_core::store::{Store as _, Write};

use crate::grid::Grid;
use crate::load::Stream;

const DEPARTED: u64 = 100_000;
const ROUNDS: u32 = 300;

pub(crate) async fn measure() {
    let mut grids = [SampledGrid::start(0).await, SampledGrid::start(DEPARTED).await];
    for round in 1..=ROUNDS {
        for grid in &mut grids {
            grid.round(round).await;
        }
    }
    let [without, with] = grids.map(|grid| [grid.submits, grid.leases].map(median_ms));
    for (at, name) in ["submit", "lease"].into_iter().enumerate() {
        println!("{name}: {:.2} ms without, {:.2} ms with departed hosts", without[at], with[at]);
        println!("figure {name}_with_departed {:.2} ratio", with[at] / without[at]);
    }
}

/// A grid with two connected hosts.
struct SampledGrid {
    grid: Grid,
    hosts: Vec<Stream>,
    submits: Vec<Duration>,
    leases: Vec<Duration>,
}

impl SampledGrid {
    async fn start(departed: u64) -> Self {
        let dir = Grid::start(tempfile::tempdir().unwrap()).await.stop().await;
        let mut store = SqliteStore::open(&dir.path().join("coordinator.db")).unwrap();
        store.begin().unwrap();
        (1..=departed).for_each(|id| store.apply(departed_host(id)).unwrap());
        store.commit().unwrap();
        drop(store);
        let grid = Grid::start(dir).await;
        let mut hosts = Vec::new();
        for number in 0..2 {
            hosts.push(Stream::attach(number, grid.channel().await).await);
        }
        Self { grid, hosts, submits: Vec::new(), leases: Vec::new() }
    }

    /// Submits a job and reads its state, as `submit` does. Then both hosts compute a unit.
    async fn round(&mut self, round: u32) {
        let manifest = manyhands_test_support::job::manifest(&format!("job {round}"), 1);
        let started = Instant::now();
        let job = self.grid.submit_manifest(&manifest).await;
        self.grid.done(job).await;
        self.submits.push(started.elapsed());
        for host in &mut self.hosts {
            self.leases.push(host.compute_one().await);
        }
    }
}

fn departed_host(id: u64) -> Vec<Write> {
    let volunteer = VolunteerId(id);
    let mut host = rows::host(id, &[]);
    if id.is_multiple_of(2) {
        BROWSER_OS.clone_into(&mut Arc::make_mut(&mut host.capabilities).os);
    }
    // A trust record with 50 verified results.
    let key = Key(Digest::of(&id.to_le_bytes()).0);
    let trust = TrustRecord { compared: 50, ..TrustRecord::default() };
    let host = Host { key, volunteer, standing: trust, ..host };
    let volunteer = Volunteer::new(volunteer, None, host.enrolled_at);
    vec![Write::PutVolunteer(volunteer), Write::PutHost(Box::new(host))]
}

fn median_ms(mut samples: Vec<Duration>) -> f64 {
    samples.sort_unstable();
    samples[samples.len() / 2].as_secs_f64() * 1e3
}

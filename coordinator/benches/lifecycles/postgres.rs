//! Compares lifecycles per second on PostgreSQL with raw writes of the same rows, and with SQLite.
//!
//! `deploy/cluster/check.sh cargo bench -p manyhands-coordinator -- postgres`

use manyhands_coordinator::store::sqlite::postgres::{DatabaseUrl, Postgres, Writer};
use manyhands_core::store::Store as _;
use manyhands_test_support::servers::new_database;

use crate::grid::Grid;
use crate::{BASELINE_BATCHES, PER_MESSAGE, baseline, load, runtime};

pub(crate) fn measure() {
    let rounds = [(); 3].map(|()| {
        let best = |rates: [f64; 2]| rates[0].max(rates[1]);
        let full = |database: fn() -> Option<DatabaseUrl>| {
            best(PER_MESSAGE.map(|replicas| runtime().block_on(lifecycles(database(), replicas))))
        };
        [
            full(|| new_database().parse().ok()),
            full(|| None),
            best(BASELINE_BATCHES.map(|batch| raw_writes(batch, true))),
            best(BASELINE_BATCHES.map(|batch| raw_writes(batch, false))),
        ]
    });
    let [postgres, sqlite, each_step, last_step] = [0, 1, 2, 3].map(|column| {
        let mut rates = rounds.map(|round| round[column]);
        rates.sort_by(f64::total_cmp);
        rates[1]
    });
    println!("figure postgres_lifecycles_per_s {postgres:.0} per_s");
    println!("figure sqlite_lifecycles_per_s {sqlite:.0} per_s");
    println!("figure postgres_floor_per_s {each_step:.0} per_s");
    println!("figure postgres_over_floor {:.3} ratio", postgres / each_step);
    println!("figure postgres_over_floor_of_final_rows {:.3} ratio", postgres / last_step);
}

async fn lifecycles(database: Option<DatabaseUrl>, replicas: u32) -> f64 {
    let grid = Grid::with(tempfile::tempdir().unwrap(), |config| config.database = database).await;
    load::run_on(grid, replicas, None).await.lifecycles_per_s
}

/// Writes the baseline's rows as arrays. Without `each_step`, only a unit's final state is sent.
fn raw_writes(batch: u32, each_step: bool) -> f64 {
    let url = new_database().parse().unwrap();
    Postgres::new(&url).migrate().unwrap();
    let mut writer = Writer::open(&url, 1).unwrap();
    baseline::measure(batch, |steps| {
        for writes in steps {
            writer.apply(writes).unwrap();
            if each_step {
                // A query flushes the writer's buffer.
                writer.updates(1).unwrap();
            }
        }
        writer.commit().unwrap().wait().unwrap();
    })
}

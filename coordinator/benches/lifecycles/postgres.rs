//! Lifecycles on PostgreSQL, beside PostgreSQL alone writing the same rows, and beside SQLite.
//!
//! `deploy/cluster/check.sh cargo bench -p manyhands-coordinator -- postgres`

use manyhands_coordinator::store::sqlite::postgres::{DatabaseUrl, Postgres, Writer};
use manyhands_core::store::Store as _;
use manyhands_test_support::servers::new_database;

use crate::grid::Grid;
use crate::{FLOOR_BATCHES, PER_MESSAGE, floor, load, runtime};

pub(crate) fn measure() {
    let rounds = [(); 3].map(|()| {
        let best = |rates: [f64; 2]| rates[0].max(rates[1]);
        let full = |database: fn() -> Option<DatabaseUrl>| {
            best(PER_MESSAGE.map(|replicas| runtime().block_on(lifecycles(database(), replicas))))
        };
        [
            full(|| new_database().parse().ok()),
            full(|| None),
            best(FLOOR_BATCHES.map(|batch| alone(batch, true))),
            best(FLOOR_BATCHES.map(|batch| alone(batch, false))),
        ]
    });
    let [postgres, sqlite, each_step, last_step] = [0, 1, 2, 3].map(|which| {
        let mut rates = rounds.map(|round| round[which]);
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

/// The floor's rows, sent as arrays. Without `each_step`, a unit is written only in its final state.
fn alone(batch: u32, each_step: bool) -> f64 {
    let url = new_database().parse().unwrap();
    Postgres::new(&url).migrate().unwrap();
    let mut writer = Writer::open(&url, 1).unwrap();
    floor::measure(batch, |steps| {
        for writes in steps {
            writer.apply(writes).unwrap();
            if each_step {
                // A query makes the writer send what it has.
                writer.updates(1).unwrap();
            }
        }
        writer.commit().unwrap().wait().unwrap();
    })
}

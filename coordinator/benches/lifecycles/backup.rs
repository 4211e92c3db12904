//! Measures how a backup of a million units affects request latency.
//! Run it with `cargo bench -p manyhands-coordinator -- backup`.

use std::time::{Duration, Instant};

use manyhands_coordinator::backup::{backup, restore};
use tokio::time::sleep;

use crate::RUN_DURATION;
use crate::grid::Grid;
use crate::load::Load;

/// The minimum number of finished units before the backup starts.
const UNITS: u64 = 1_000_000;

/// The number of replicas that a host reports and requests per message.
const PER_MESSAGE: u32 = 10;

/// How long requests are timed without a backup.
const BASELINE_DURATION: Duration = Duration::from_secs(20);

/// Fills a grid, halves its load, and times requests before and during a backup.
pub(crate) async fn measure() {
    let load = Load::start(PER_MESSAGE, None).await;
    let filling = load.measure_during(async {
        while load.grid.done(load.job).await < UNITS {
            sleep(Duration::from_secs(1)).await;
        }
    });
    load.pace(Box::pin(filling).await.lifecycles_per_s / 2.0);
    // Let the requests from the full-load phase finish.
    sleep(RUN_DURATION).await;
    let without = load.measure_during(sleep(BASELINE_DURATION)).await;

    let (job, done) = (load.job, load.grid.done(load.job).await);
    let [backup_dir, restored] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let (data, to) = (load.grid.dir.path().to_owned(), backup_dir.path().to_owned());
    let started_at = Instant::now();
    let copying = tokio::task::spawn_blocking(move || backup(&data, &to).unwrap());
    let during = load.measure_during(async { println!("{}", copying.await.unwrap()) }).await;
    let elapsed = started_at.elapsed();
    load.stop().await;

    restore(backup_dir.path(), restored.path()).unwrap();
    let restored_grid = Grid::start(restored).await;
    let recovered = restored_grid.done(job).await;
    restored_grid.stop().await;
    assert!(recovered >= done, "{done} units were done before the backup, and it has {recovered}");

    println!("{done} units were done before the backup, and it has {recovered}");
    let [without, during] =
        [("without backup", without), ("during backup", during)].map(|(name, outcome)| {
            let [p50, p99, max] = [500, 990, 1_000].map(|permille| outcome.quantile_ms(permille));
            let rate = outcome.lifecycles_per_s;
            println!(
                "{name:<16} {rate:>6.0} lifecycles/s, \
                 p50 {p50:.1} ms, p99 {p99:.1} ms, max {max:.0} ms"
            );
            p99
        });
    println!("figure backup_million_units_s {:.1} s", elapsed.as_secs_f64());
    println!("figure backup_p99_over_alone {:.2} ratio", during / without);
}

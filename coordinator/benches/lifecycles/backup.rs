//! What hosts notice of a backup of a million units: `cargo bench -p manyhands-coordinator -- backup`.

use std::time::{Duration, Instant};

use manyhands_coordinator::backup::{backup, restore};
use tokio::time::sleep;

use crate::LENGTH;
use crate::grid::Grid;
use crate::load::Load;

/// Units that are done when the backup begins, at the least.
const UNITS: u64 = 1_000_000;

/// Replicas that a host reports and asks for at once.
const PER_MESSAGE: u32 = 10;

/// How long requests are timed without a backup.
const ALONE: Duration = Duration::from_secs(20);

/// Fills a grid, halves its load, and times requests without a backup and beside one.
pub(crate) async fn measure() {
    let load = Load::start(PER_MESSAGE, None).await;
    let filling = load.beside(async {
        while load.grid.done(load.job).await < UNITS {
            sleep(Duration::from_secs(1)).await;
        }
    });
    load.pace(Box::pin(filling).await.lifecycles_per_s / 2.0);
    // Requests of the full load are still under way.
    sleep(LENGTH).await;
    let alone = load.beside(sleep(ALONE)).await;

    let (job, done) = (load.job, load.grid.done(load.job).await);
    let [kept, restored] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let (data, to) = (load.grid.dir.path().to_owned(), kept.path().to_owned());
    let began_at = Instant::now();
    let copying = tokio::task::spawn_blocking(move || backup(&data, &to).unwrap());
    let beside = load.beside(async { println!("{}", copying.await.unwrap()) }).await;
    let took = began_at.elapsed();
    load.stop().await;

    restore(kept.path(), restored.path()).unwrap();
    let again = Grid::start(restored).await;
    let found = again.done(job).await;
    again.stop().await;
    assert!(found >= done, "{done} units were done before the backup, and it has {found}");

    println!("{done} units were done before the backup, and it has {found}");
    let [alone, beside] = [("alone", alone), ("beside a backup", beside)].map(|(name, seen)| {
        let [p50, p99, max] = [500, 990, 1_000].map(|part| seen.quantile_ms(part));
        let rate = seen.lifecycles_per_s;
        println!("{name:<16} {rate:>6.0} lifecycles/s, p50 {p50:.1} ms, p99 {p99:.1} ms, at most {max:.0} ms");
        p99
    });
    println!("figure backup_million_units_s {:.1} s", took.as_secs_f64());
    println!("figure backup_p99_over_alone {:.2} ratio", beside / alone);
}

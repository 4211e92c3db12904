//! Measures page load times of a large project's website, and the site's effect on throughput. Run
//! it with `cargo bench -p manyhands-coordinator -- site`.

use std::net::SocketAddr;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use manyhands_coordinator::store::sqlite::SqliteStore;
use manyhands_core::base::id::{JobId, VolunteerId};
use manyhands_core::base::time::Timestamp;
use manyhands_core::credit::MicroCredits;
use manyhands_core::credit::ledger::{Entry, Head};
use manyhands_core::host::Host;
use manyhands_core::job::{Job, JobState};
use manyhands_core::store::conformance::rows;
use manyhands_core::store::{Store as _, Write};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::time::sleep;

use crate::grid::Grid;
use crate::load::Load;
use crate::{RUN_DURATION, TIMEOUT};

const HOSTS: u64 = 10_000;
const JOBS: u64 = 1_000;
const ROWS_PER_JOB: u32 = 10_000;

/// The jobs cover a year, and a tenth of the hosts help with each.
const JOB_MS: u64 = 365 * 86_400_000 / JOBS;
const HOSTS_PER_JOB: u64 = HOSTS / 10;

const PER_MESSAGE: u32 = 10;

/// The landing pages, and the assets that each of them loads.
const PAGES: [&str; 6] =
    ["/", "/join", "/jobs", "/jobs/1001", "/volunteers", "/volunteers?period=month"];
const ASSETS: [&str; 3] = ["/site.css", "/site.js", "/icon.svg"];
const VIEWS: usize = 20;

/// The number of paired runs, with and without a site.
const PAIRS: usize = 7;

/// The arguments that make this program run one half of a pair.
const HALVES: [&str; 2] = ["without-site", "with-site"];

pub(crate) async fn measure() {
    let has_argument = |word: &str| std::env::args().any(|argument| argument == word);
    if let Some(half) = HALVES.into_iter().position(has_argument) {
        return println!("{}", rate(half == 1).await);
    }
    cost();
    first_views().await;
}

/// Throughput varies over time by far more than the site costs. So two processes run concurrently,
/// and their lifecycles per CPU second are compared.
fn cost() {
    let start = |half| {
        Command::new(std::env::current_exe().unwrap())
            .args(["site", half])
            .stdout(Stdio::piped())
            .spawn()
            .unwrap()
    };
    let stdout =
        |child: Child| String::from_utf8(child.wait_with_output().unwrap().stdout).unwrap();
    let mut ratios = [(); PAIRS].map(|()| {
        let [without, with] =
            HALVES.map(start).map(|child| stdout(child).trim().parse::<f64>().unwrap());
        println!("lifecycles per CPU second: {without:.0} without a site, {with:.0} with one");
        with / without
    });
    ratios.sort_by(f64::total_cmp);
    println!("figure lifecycles_with_site_over_without {:.3} ratio", ratios[PAIRS / 2]);
}

/// The CPU time of this process so far, in seconds.
fn cpu_seconds() -> f64 {
    let stat = std::fs::read_to_string("/proc/self/stat").unwrap();
    let ticks = stat.rsplit(") ").next().unwrap().split(' ').skip(11).take(2);
    ticks.map(|ticks| ticks.parse::<f64>().unwrap() / 100.0).sum()
}

/// Returns lifecycles per CPU second at full load. The site, if any, gets one visitor per second.
async fn rate(has_site: bool) -> f64 {
    let load =
        Load::on(Grid::with_site(tempfile::tempdir().unwrap(), has_site).await, PER_MESSAGE, None)
            .await;
    let visiting = async {
        loop {
            sleep(Duration::from_secs(1)).await;
            if let Some(site) = load.grid.site {
                view(site, "/").await;
            }
        }
    };
    let (done, used) = (load.grid.done(load.job).await, cpu_seconds());
    drop(tokio::time::timeout(RUN_DURATION * 2, visiting).await);
    let rate = (load.grid.done(load.job).await - done) as f64 / (cpu_seconds() - used);
    load.stop().await;
    rate
}

async fn first_views() {
    let dir = Grid::start(tempfile::tempdir().unwrap()).await.stop().await;
    fill(&dir.path().join("coordinator.db"));
    let grid = Grid::with_site(dir, true).await;
    let (site, started_at) = (grid.site.unwrap(), Instant::now());
    while !get(site, "/counters.json")
        .await
        .contains(&format!("\"results\":{},", JOBS * u64::from(ROWS_PER_JOB)))
    {
        assert!(started_at.elapsed() < TIMEOUT * 5, "timed out waiting for the ledger totals");
        sleep(Duration::from_millis(200)).await;
    }
    println!("figure site_sums_of_old_ledger_s {:.1} s", started_at.elapsed().as_secs_f64());

    let load = Load::on(grid, PER_MESSAGE, None).await;
    let full = load.measure_during(sleep(RUN_DURATION)).await.lifecycles_per_s;
    load.pace(full / 2.0);
    sleep(RUN_DURATION).await;
    let (mut slowest, mut largest) = (Duration::ZERO, 0);
    let viewing = async {
        for page in PAGES {
            let mut views = Vec::new();
            for _ in 0..VIEWS {
                views.push(view(site, page).await);
                sleep(Duration::from_millis(130)).await;
            }
            views.sort();
            let ((median, bytes), (worst, _)) = (views[VIEWS / 2], views[VIEWS - 1]);
            println!(
                "{page:<26} {bytes:>6} bytes, median {median:.1?}, slowest of {VIEWS} {worst:.1?}"
            );
            (slowest, largest) = (slowest.max(median), largest.max(bytes));
        }
    };
    let half = load.measure_during(viewing).await.lifecycles_per_s;
    load.stop().await;
    println!("meanwhile {half:.0} lifecycles/s, of {full:.0}");
    println!("figure site_first_view_ms {:.1} ms", slowest.as_secs_f64() * 1e3);
    println!("figure site_first_view_kb {:.1} kB", largest as f64 / 1e3);
}

fn fill(database: &Path) {
    let (mut store, mut head) = (SqliteStore::open(database).unwrap(), Head::EMPTY);
    let now = jiff::Timestamp::now().as_millisecond().cast_unsigned();
    store.begin().unwrap();
    for id in 1..=HOSTS {
        let host = Host { volunteer: VolunteerId(id), ..rows::host(id, &[]) };
        store
            .apply(vec![
                Write::PutVolunteer(rows::volunteer(id, None)),
                Write::PutHost(Box::new(host)),
            ])
            .unwrap();
    }
    store.commit().unwrap();
    for id in 1..=JOBS {
        let at = Timestamp(now - (JOBS - id) * JOB_MS);
        let job = Job { state: JobState::Finished, ended_at: Some(at), ..rows::job(id) };
        let grants = (0..ROWS_PER_JOB).map(|unit| {
            let host = (id * HOSTS_PER_JOB + u64::from(unit) % HOSTS_PER_JOB) % HOSTS + 1;
            let (volunteer, amount) = (VolunteerId(host), MicroCredits(host * 7_919 % 1_000_000));
            Write::AppendLedger(head.append(Entry {
                volunteer,
                amount,
                at,
                ..rows::grant(JobId(id).unit(unit).replica(0), host)
            }))
        });
        store.begin().unwrap();
        store.apply(grants.chain([Write::PutJob(Box::new(job))]).collect()).unwrap();
        store.commit().unwrap();
    }
    store.close().unwrap();
}

/// Loads a page and its assets, each on a new connection. Returns the time and the total bytes.
async fn view(site: SocketAddr, page: &str) -> (Duration, usize) {
    let started_at = Instant::now();
    let page = get(site, page).await;
    let assets = futures_util::future::join_all(ASSETS.map(|path| get(site, path))).await;
    (started_at.elapsed(), page.len() + assets.concat().len())
}

async fn get(site: SocketAddr, path: &str) -> String {
    let (mut stream, mut response) = (TcpStream::connect(site).await.unwrap(), String::new());
    stream.write_all(format!("GET {path} HTTP/1.0\r\n\r\n").as_bytes()).await.unwrap();
    stream.read_to_string(&mut response).await.unwrap();
    assert!(response.starts_with("HTTP/1.0 200"), "{path}: {response}");
    response
}

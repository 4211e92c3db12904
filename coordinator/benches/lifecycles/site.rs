//! What visitors of a large project wait for, and what hosts notice of them: `cargo bench -p manyhands-coordinator -- site`.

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
use crate::{LENGTH, PATIENCE};

const HOSTS: u64 = 10_000;
const JOBS: u64 = 1_000;
const ROWS_A_JOB: u32 = 10_000;

/// The jobs cover a year, and a tenth of the hosts help with each.
const JOB_MS: u64 = 365 * 86_400_000 / JOBS;
const HOSTS_A_JOB: u64 = HOSTS / 10;

const PER_MESSAGE: u32 = 10;

/// Where visitors arrive, and what each page makes a browser load.
const PAGES: [&str; 6] =
    ["/", "/join", "/jobs", "/jobs/1001", "/volunteers", "/volunteers?period=month"];
const LOADED: [&str; 3] = ["/site.css", "/site.js", "/icon.svg"];
const VIEWS: usize = 20;

/// Runs with a site and without.
const PAIRS: usize = 7;

/// What has this program be one of such a pair.
const HALVES: [&str; 2] = ["without-site", "with-site"];

pub(crate) async fn measure() {
    let is_said = |word: &str| std::env::args().any(|argument| argument == word);
    if let Some(half) = HALVES.into_iter().position(is_said) {
        return println!("{}", rate(half == 1).await);
    }
    cost();
    first_views().await;
}

/// Rates of one minute and the next differ by far more than a site costs. So two processes run at once, and what counts is how
/// much each gets done with its processor time.
fn cost() {
    let start = |half| {
        Command::new(std::env::current_exe().unwrap())
            .args(["site", half])
            .stdout(Stdio::piped())
            .spawn()
            .unwrap()
    };
    let said = |child: Child| String::from_utf8(child.wait_with_output().unwrap().stdout).unwrap();
    let mut ratios = [(); PAIRS].map(|()| {
        let [without, with] =
            HALVES.map(start).map(|child| said(child).trim().parse::<f64>().unwrap());
        println!(
            "lifecycles a second of processor time: {without:.0} without a site, {with:.0} with one"
        );
        with / without
    });
    ratios.sort_by(f64::total_cmp);
    println!("figure lifecycles_with_site_over_without {:.3} ratio", ratios[PAIRS / 2]);
}

/// Processor time of this process so far.
fn used_s() -> f64 {
    let stat = std::fs::read_to_string("/proc/self/stat").unwrap();
    let ticks = stat.rsplit(") ").next().unwrap().split(' ').skip(11).take(2);
    ticks.map(|ticks| ticks.parse::<f64>().unwrap() / 100.0).sum()
}

/// Lifecycles a second of processor time, at full load; a site gets a new visitor each second.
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
    let (done, used) = (load.grid.done(load.job).await, used_s());
    drop(tokio::time::timeout(LENGTH * 2, visiting).await);
    let rate = (load.grid.done(load.job).await - done) as f64 / (used_s() - used);
    load.stop().await;
    rate
}

async fn first_views() {
    let dir = Grid::start(tempfile::tempdir().unwrap()).await.stop().await;
    fill(&dir.path().join("coordinator.db"));
    let grid = Grid::with_site(dir, true).await;
    let (site, began_at) = (grid.site.unwrap(), Instant::now());
    while !get(site, "/counters.json")
        .await
        .contains(&format!("\"results\":{},", JOBS * u64::from(ROWS_A_JOB)))
    {
        assert!(began_at.elapsed() < PATIENCE * 5, "the ledger is not added up");
        sleep(Duration::from_millis(200)).await;
    }
    println!("figure site_sums_of_old_ledger_s {:.1} s", began_at.elapsed().as_secs_f64());

    let load = Load::on(grid, PER_MESSAGE, None).await;
    let full = load.beside(sleep(LENGTH)).await.lifecycles_per_s;
    load.pace(full / 2.0);
    sleep(LENGTH).await;
    let (mut slowest, mut largest) = (Duration::ZERO, 0);
    let viewing = async {
        for page in PAGES {
            let mut views = Vec::new();
            for _ in 0..VIEWS {
                views.push(view(site, page).await);
                sleep(Duration::from_millis(130)).await;
            }
            views.sort();
            let ((middle, bytes), (worst, _)) = (views[VIEWS / 2], views[VIEWS - 1]);
            println!(
                "{page:<26} {bytes:>6} bytes, median {middle:.1?}, slowest of {VIEWS} {worst:.1?}"
            );
            (slowest, largest) = (slowest.max(middle), largest.max(bytes));
        }
    };
    let half = load.beside(viewing).await.lifecycles_per_s;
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
        let grants = (0..ROWS_A_JOB).map(|unit| {
            let host = (id * HOSTS_A_JOB + u64::from(unit) % HOSTS_A_JOB) % HOSTS + 1;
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

/// A page and all that it loads, each on a new connection: how long that takes, and its bytes.
async fn view(site: SocketAddr, page: &str) -> (Duration, usize) {
    let began_at = Instant::now();
    let page = get(site, page).await;
    let loaded = futures_util::future::join_all(LOADED.map(|path| get(site, path))).await;
    (began_at.elapsed(), page.len() + loaded.concat().len())
}

async fn get(site: SocketAddr, path: &str) -> String {
    let (mut stream, mut answer) = (TcpStream::connect(site).await.unwrap(), String::new());
    stream.write_all(format!("GET {path} HTTP/1.0\r\n\r\n").as_bytes()).await.unwrap();
    stream.read_to_string(&mut answer).await.unwrap();
    assert!(answer.starts_with("HTTP/1.0 200"), "{path}: {answer}");
    answer
}

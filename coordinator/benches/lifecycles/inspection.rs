//! Measures the job's page, `manyhands units` and `manyhands report` with a million units.
//!
//! Run it with `cargo bench -p manyhands-coordinator -- inspection`, with the path of a release
//! build of `manyhands` in `MANYHANDS`.

use std::fs;
use std::io::{BufRead as _, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::{Axis, Manifest, Values};
use manyhands_proto::v1;
use manyhands_test_support::http::Address;
use manyhands_test_support::job::{digest_bytes, draft};
use manyhands_test_support::messages::success;

use crate::grid::Grid;
use crate::load::Hosts;

const VALUES_PER_AXIS: u32 = 1_000;
const UNITS: u32 = VALUES_PER_AXIS * VALUES_PER_AXIS;
const REPEATS: usize = 5;

const PAGES: [&str; 4] =
    ["", "?state=failed", "?where=n%3E%3D990,seed%3D7", "?state=done&where=n%3D1000&sort=cpu"];

const FILTERS: [&[&str]; 5] = [
    &["--state=failed"],
    &["--where=n>=990", "--where=seed=7"],
    &["--state=done", "--where=seed=1000"],
    &["--state=failed", "--where=n=1000"],
    &["--state=failed", "--sort=cpu"],
];

pub(crate) fn measure() {
    let program = std::env::var_os("MANYHANDS").map(PathBuf::from);
    let program = program.filter(|it| it.is_absolute()).expect("set MANYHANDS to an absolute path");
    let data = crate::runtime().block_on(Box::pin(compute()));
    let cli = Cli { program, data: data.path() };
    // Each starts without a cached summary.
    cli.with_coordinator(|| {
        let path = cli.data.join("report.html");
        let elapsed = time(|| cli.run(&["report", "1", "--to", path.to_str().unwrap()]));
        println!("figure report_million_s {:.2} s", elapsed.as_secs_f64());
        println!("figure report_million_mb {:.2} MB", path.metadata().unwrap().len() as f64 / 1e6);
    });
    cli.with_coordinator(|| {
        pages(&cli);
        listings(&cli);
    });
}

/// Computes the job, and returns the coordinator's data folder.
async fn compute() -> tempfile::TempDir {
    let mut draft = draft("sweep", VALUES_PER_AXIS);
    let values = Values::Range { start: 1, end: VALUES_PER_AXIS.into(), step: 1 };
    draft.axes.push(Axis { name: "seed".to_owned(), values });
    draft.args.push("{seed}".to_owned());
    let grid = Grid::start(tempfile::tempdir().unwrap()).await;
    let hosts = Hosts::reporting(&grid, 100, 100, report).await;
    let job = grid.submit_manifest(&Manifest::new(draft).unwrap()).await;
    while grid.job(job).await.ended_at_ms.is_none() {
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    let counts = grid.job(job).await.units.unwrap();
    assert_eq!(counts.done + counts.failed, u64::from(UNITS));
    hosts.stop().await;
    grid.stop().await
}

/// About one unit in a hundred warns, and one in a thousand fails.
fn report(replica: v1::ReplicaId) -> v1::Report {
    let unit = replica.unit;
    let mut report = success(replica, format!("energy = {}\n", unit % 7_919).as_bytes());
    report.usage.as_mut().unwrap().cpu_ms = u64::from(unit % 13);
    let logs = |stderr| Some(v1::Logs { stderr, stdout: String::new() });
    if unit.is_multiple_of(997) {
        let message = format!("the program exited with code {}", 1 + unit % 3);
        let error = digest_bytes(Digest::of(message.as_bytes()));
        report.outcome = Some(v1::report::Outcome::AppError(v1::AppError { error, message }));
        report.logs = logs(format!("diverged at step {unit}\n"));
    } else if unit.is_multiple_of(101) {
        report.logs = logs("tolerance not reached\n".to_owned());
    }
    report
}

fn pages(cli: &Cli<'_>) {
    let link = cli.run(&["site", "--json"]).split('"').nth(3).unwrap().to_owned();
    let authority = link.split('/').nth(2).unwrap().to_owned();
    let site = Address { authority, token: String::new() };
    let cookie = site.sign_in(&link);
    let view = |query: &str| {
        let page = site.request("GET", &format!("/jobs/1{query}"), &cookie, "");
        assert_eq!(page.status, 200);
        page.body
    };
    println!("figure job_page_million_first_ms {:.0} ms", millis(time(|| view(""))));
    let summary = time(|| cli.run(&["units", "1", "--summary"]));
    println!("figure summary_million_s {:.2} s", summary.as_secs_f64());
    assert!(view("").contains("diverged at step"));
    let times = PAGES.map(|query| median(query, || view(query)));
    println!("figure job_page_million_ms {:.0} ms", times.into_iter().fold(0.0, f64::max));
}

fn listings(cli: &Cli<'_>) {
    let list =
        |flags: &[&str]| median(&flags.join(" "), || cli.run(&[&["units", "1"], flags].concat()));
    let slowest = FILTERS.map(list).into_iter().fold(0.0, f64::max);
    let floor = median("jobs 1", || cli.run(&["jobs", "1"]));
    println!("figure units_filtered_million_ms {slowest:.0} ms");
    println!("figure units_filtered_over_jobs {:.1} ratio", slowest / floor);
    println!("figure units_sorted_million_s {:.2} s", list(&["--sort=cpu"]) / 1e3);
}

/// The `manyhands` command, on a coordinator's data folder.
struct Cli<'a> {
    program: PathBuf,
    data: &'a Path,
}

impl Cli<'_> {
    fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(&self.program);
        command.args(arguments).arg("--data").arg(self.data);
        command.env("MANYHANDS_PROFILE", self.data.join("profile"));
        command
    }

    fn run(&self, arguments: &[&str]) -> String {
        let output = self.command(arguments).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    fn with_coordinator(&self, measure: impl FnOnce()) {
        let config = self.data.join("settings.toml");
        fs::write(&config, "lan = false\nlisten = '127.0.0.1:0'\nsite.listen = '127.0.0.1:0'\n")
            .unwrap();
        let mut command = self.command(&["coordinator", "--config", config.to_str().unwrap()]);
        let mut child = command.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
        let mut lines = BufReader::new(child.stdout.take().unwrap()).lines();
        assert!(lines.any(|line| line.unwrap().contains("manyhands://")));
        measure();
        child.kill().unwrap();
        child.wait().unwrap();
    }
}

fn time(action: impl FnOnce() -> String) -> Duration {
    let started_at = Instant::now();
    action();
    started_at.elapsed()
}

/// Prints and returns the median time, in milliseconds.
fn median(name: &str, action: impl Fn() -> String) -> f64 {
    let mut times = [(); REPEATS].map(|()| time(&action));
    times.sort();
    println!("{name:<44} {:>8.1?}", times[REPEATS / 2]);
    millis(times[REPEATS / 2])
}

fn millis(time: Duration) -> f64 {
    time.as_secs_f64() * 1e3
}

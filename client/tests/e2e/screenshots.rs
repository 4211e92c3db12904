//! Regenerates the screenshots in `worker/docs`, from a worker with a month of made-up history.

use std::fs;
use std::path::Path;
use std::process::Command;

use crate::browser::Browser;
use crate::grid::{Grid, example};
use crate::process::{run, stdout};

/// The date `ago` days ago.
fn date(ago: u64) -> String {
    let date = Command::new("date").args(["-d", &format!("-{ago} day"), "+%F"]).output();
    stdout(&date.expect("a calendar")).trim().to_owned()
}

/// A pseudo-random number below `limit` that varies by day.
fn pseudo_random(ago: u64, limit: u64, salt: u64) -> u64 {
    (ago * 37 + salt * 11) % limit
}

/// A day's traffic in bytes: total, sent to peers, and received from peers.
fn bytes(ago: u64) -> [u64; 3] {
    let (sent, received) = (1 + pseudo_random(ago, 60, 7), pseudo_random(ago, 90, 8));
    [3 + pseudo_random(ago, 100, 6) + sent + received, sent, received]
        .map(|mebibytes| mebibytes << 20)
}

/// The worker's daily statistics file (`diary`) for the month that ends today.
fn daily_statistics() -> String {
    let day = |ago: u64| {
        let date = date(ago);
        let random = |limit: u64, salt: u64| pseudo_random(ago, limit, salt);
        let [total, sent, received] = bytes(ago);
        let donated = 5 + random(9, 1);
        let (in_use, battery, heat, away) =
            (random(6, 2), random(2, 3), random(4, 4), random(3, 5));
        let hour = 3_600_000;
        let lines = [
            (donated * hour, "donated"),
            (in_use * hour, "in-use"),
            (battery * hour, "rule:battery"),
            (heat * hour / 4, "rule:heat"),
            (away * hour / 3, "coordinator-away"),
            (2 * donated * hour, "cores"),
            (2 * donated * 18_000_000, "energy"),
            (total, "moved"),
            (sent, "given"),
            (received, "taken"),
        ];
        lines.map(|(sum, code)| format!("{date} {sum} {code}\n")).concat()
    };
    (0..30).map(day).collect()
}

#[test]
#[ignore = "regenerates the screenshots in worker/docs"]
fn pictures_of_the_page() {
    let mut browser = Browser::start().expect("a Chromium");
    let mut grid = Grid::stopped("site.name = 'Folding for everybody'\n");
    grid.start_coordinator();
    grid.ok(&["join", &grid.invite(&["--role", "scientist"]), "--name", "the protein group"]);
    let sensors = grid.text("sensors");
    let readings = "idle = 600\ntemperature = 61.5\nload of others = 0.2\n\
                battery = 87\non battery = no\n\
                free memory = 9216\nfree disk = 81920\nfull screen = no\n";
    fs::write(&sensors, readings).expect("the sensors are written");
    let data = grid.path("attic");
    fs::create_dir(&data).expect("a folder");
    fs::write(data.join("diary"), daily_statistics()).expect("a diary");
    let budget = format!("{} 3600000 {} 0\n", date(0), bytes(0)[0]);
    fs::write(data.join("budget"), budget).expect("a budget");
    fs::write(data.join("credit"), "31239999\n").expect("credit");
    let settings = format!("sensors_from = {sensors:?}\ncheckpoint_interval = \"1 s\"");
    grid.add_governed_worker("attic", "ada", &settings);
    let fold = example("fold");
    let job = fs::read_to_string(fold.join("job.toml")).expect("the example");
    let folder = fold.display();
    let job = job.replace("\"../", &format!("\"{folder}/../")).replace("4000000", "40000000000");
    grid.submit_text(&job.replace("protein.png", &format!("{folder}/protein.png")));
    let output = run(&grid.path("profile"), &["worker", "page", "--data", &grid.text("attic")]);
    browser.open(&stdout(&output));
    // A folded protein fills more of the picture than an extended one.
    let pixels = "find('#preview').getContext('2d').getImageData(0, 0, 192, 192).data";
    browser.wait_for(&format!("{pixels}.filter((it, at) => at % 4 < 3 && it > 90).length > 9000"));
    let docs = Path::new(env!("CARGO_MANIFEST_DIR")).join("../worker/docs");
    browser.screenshot(1280, "light", &docs.join("page.png"));
    browser.screenshot(400, "dark", &docs.join("page-narrow.png"));
}

//! A volunteer's journey with two projects, in a real browser.

use std::fs;
use std::path::Path;

use manyhands_test_support::http::Address;
use manyhands_test_support::job::mersenne_sweep;

use crate::browser::Browser;
use crate::grid::Grid;
use crate::process::{Process, run, stdout};

const SETTINGS: &str = "slots = 1\nslot_memory = '256 MiB'\npriority = 'inherited'\n\
    always = true\nlan = false\n[peers]\nmode = 'off'";

/// Starts a project whose job outlasts the test.
fn start_project(name: &str) -> Grid {
    let grid = Grid::start_with(&format!("[site]\nname = {name:?}\nlisten = '127.0.0.1:0'"));
    grid.submit_text(&mersenne_sweep("search", &[9_689; 2_000]));
    grid
}

fn agree(browser: &mut Browser, grid: &Grid, name: &str, data: &str) {
    let invite = grid.invite(&["--role", "worker"]);
    let process = Process::start(&["worker", "add", "--no-open", &invite, "--data", data]);
    browser.open(&Address::parse(&process.wait_for(|line| line.starts_with("http://"))).url());
    browser.wait_for(&format!("text('#place').startsWith({name:?})"));
    browser.click("#agree");
    browser.wait_for("text('#title') === 'Thank you'");
    assert_eq!(process.end(), Some(0));
}

/// Saves a picture in the build folder, for a person to look at.
fn screenshot(browser: &mut Browser, name: &str, width: u32) {
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("projects-{name}.png"));
    browser.screenshot(width, "light", &path);
}

fn wait_for_row(browser: &mut Browser, row: u32, text: &str) {
    browser.wait_for(&format!("text('#project-list > :nth-child({row})').includes({text:?})"));
}

pub(crate) fn volunteer_adds_weights_pauses_and_leaves_on_the_page() -> Result<(), String> {
    let mut browser = Browser::start()?;
    let (primes, stars) = (start_project("Primes"), start_project("Stars <b>"));
    let data = primes.text("ada");
    fs::create_dir(&data).unwrap();
    fs::write(primes.path("ada/settings.toml"), SETTINGS).unwrap();
    let start_worker = || {
        let worker = Process::start(&["worker", "--data", &data]);
        worker.wait_for(|line| line.contains("connected"));
        worker
    };
    let page = || stdout(&run(&primes.path("profile"), &["worker", "page", "--data", &data]));
    let is_connected = |grid: &Grid| grid.hosts()[0]["connected"] == true;

    agree(&mut browser, &primes, "Primes", &data);
    let worker = start_worker();
    agree(&mut browser, &stars, "Stars <b>", &data);
    browser.visit(&page());
    wait_for_row(&mut browser, 2, "Stars <b>");
    browser.write("#project-list input", "3");
    browser.press("#project-list input");
    wait_for_row(&mut browser, 2, "25 %");
    stars.wait_until(|stars| stars.hosts()[0]["valid"].as_u64() > Some(0));
    screenshot(&mut browser, "both", 1_280);

    browser.click("#project-list > :nth-child(2) button");
    stars.wait_until(|stars| !is_connected(stars));
    assert_eq!(worker.terminate(), Some(0));
    let worker = start_worker();
    browser.visit(&page());
    wait_for_row(&mut browser, 1, "100 %");
    wait_for_row(&mut browser, 2, "Paused");
    screenshot(&mut browser, "paused", 375);
    browser.click("#project-list > :nth-child(2) button");
    wait_for_row(&mut browser, 1, "75 %");

    browser.value("window.confirm = () => true; 0");
    browser.click("#project-list .grave");
    browser.wait_for("find('#project-list').children.length === 1");
    wait_for_row(&mut browser, 1, "Stars <b>");
    stars.wait_until(|stars| is_connected(stars) && !is_connected(&primes));
    assert_eq!(worker.terminate(), Some(0));
    Ok(())
}

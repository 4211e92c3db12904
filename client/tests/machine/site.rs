//! The project's site in a browser: joining, and submitting, watching, fetching and cancelling
//! jobs.

use std::fs;

use crate::browser::Browser;
use crate::grid::{Grid, JobNumber, example, files};
use crate::http::free_address;

fn sign_in(browser: &mut Browser, link: &str) {
    browser.visit(link.trim());
    browser.follow("main button");
}

pub(crate) fn people_join_submit_watch_fetch_and_cancel() -> Result<(), String> {
    let (mut browser, site) = (Browser::start()?, free_address());
    let mut grid = Grid::start_with(&format!(
        "open_enrolment = true\n[site]\nlisten = \"{site}\"\nname = \"Primes\"\n"
    ));
    browser.set_download_folder(&grid.path("downloads"));
    browser.visit(&format!("http://{site}/?lang=en"));
    browser.follow("a.button");
    let command = browser.value("text('details[open] pre')");
    let (_install, invite) = command.as_str().unwrap().split_once(" worker --join ").unwrap();
    let invite = invite.trim_matches('\'');

    sign_in(&mut browser, &grid.ok(&["site"]));
    submit(&mut browser, &grid, "stdin = { file = '../../coordinator.key' }");
    browser.wait_for(
        "text('[role=alert]').startsWith('job.toml') \
         && text('[role=alert]').includes('was not uploaded')",
    );
    submit(
        &mut browser,
        &grid,
        "private = true\nstdin = { file = 'input.txt' }\n[quorum]\nsize = 1",
    );
    browser.wait_for("text('h1') === '<script>' && text('main').includes('0 of 2 units')");
    // The open page must update without a reload.
    browser.wait_for("window.isTheSame = true");
    grid.start_worker("ada", invite, "always = true");
    browser.wait_for(
        "text('.state') === 'finished' && text('samp').includes('prime') && window.isTheSame",
    );
    fetch(&mut browser, &grid);
    browser.write("[name=title]", "On primes");
    browser.follow("[value=cite]");

    // The job needs two volunteers, but the grid has only one.
    submit(&mut browser, &grid, "[quorum]\nsize = 2");
    browser.wait_for("text('.sentence').includes('volunteer')");
    browser.press("#cancel summary");
    browser.follow("#cancel button");
    browser.wait_for("text('.state') === 'cancelled' && find('#delete') !== null");
    browser.follow("[value=retry]");
    browser.wait_for("text('.state') === 'open'");
    assert_eq!(browser.errors(), Vec::<String>::new(), "no error, nothing blocked");

    browser.visit(&format!(
        "data:text/html,<form method=post action=http://{site}/jobs/2>\
         <button name=act value=cancel>win</button>"
    ));
    browser.follow("button");
    browser.wait_for("text('body').includes('cross-site requests are not allowed')");
    assert_eq!(grid.job(JobNumber(2))["state"], "open");
    check_volunteer_pages(&mut browser, &grid);
    Ok(())
}

fn submit(browser: &mut Browser, grid: &Grid, lines: &str) {
    let text = format!(
        "name = '<script>'\nmodule = '../built/mersenne.wasm'\nargs = ['{{p}}']\n\
         outputs = ['result.txt']\nmemory = '64 MiB'\n\
         {lines}\n[[axis]]\nname = 'p'\nvalues = [521, 523]\n"
    );
    fs::write(grid.path("job.toml"), text).unwrap();
    fs::write(grid.path("input.txt"), "an input").unwrap();
    let program = example("../tasks/wasm/mersenne.wasm").canonicalize().unwrap();
    browser.follow("nav a[href='/submit']");
    browser.attach("[name=files]", &[grid.path("job.toml"), grid.path("input.txt"), program]);
    browser.follow("main button");
}

/// Follows a link, and waits for the file.
fn download(browser: &mut Browser, grid: &Grid, name: &str) -> String {
    browser.press(&format!("a[href$='.{}']", name.rsplit('.').next().unwrap()));
    let path = grid.text(&format!("downloads/{name}"));
    grid.wait_until(|_| fs::metadata(&path).is_ok_and(|file| file.len() > 0));
    path
}

/// Checks that the downloaded archive matches the files from `manyhands fetch`.
fn fetch(browser: &mut Browser, grid: &Grid) {
    let archive = fs::read(download(browser, grid, "results-1.zip")).unwrap();
    let (archive, folder) =
        (rawzip::ZipArchive::from_slice(&archive).unwrap(), grid.path("unpacked"));
    fs::create_dir(&folder).unwrap();
    let mut entries = archive.entries();
    while let Some(entry) = entries.next_entry().unwrap() {
        let path = folder.join(str::from_utf8(entry.file_path().as_bytes()).unwrap());
        fs::write(path, archive.get_entry(entry.wayfinder()).unwrap().data()).unwrap();
    }
    assert_eq!(files(&folder), grid.fetch(JobNumber(1)));
    grid.ok(&[
        "verify",
        &download(browser, grid, "receipt-1.json"),
        "--outputs",
        &grid.text("unpacked"),
    ]);
}

/// Follows the notice on the worker's page, signs in, and appears on the list of volunteers.
fn check_volunteer_pages(browser: &mut Browser, grid: &Grid) {
    let data = grid.text("ada");
    browser.visit(grid.ok(&["worker", "page", "--data", &data]).trim());
    browser.wait_for("text('#notices').includes('Your work was used in: On primes')");
    browser.follow("#sites a");
    browser.wait_for("text('h1') === 'Sign in as ada'");
    sign_in(browser, &grid.ok(&["worker", "site", "--data", &data]));
    browser.wait_for("text('.badges').includes('Contributed to a paper')");
    grid.ok(&["ledger", "verify", &download(browser, grid, "ledger.jsonl")]);
    browser.write("[name=name]", "Ada L.");
    browser.follow("[value=both]");
    browser.follow("footer a[lang=de]");
    browser.follow("nav a[href='/volunteers']");
    browser.wait_for("text('h1') === 'Freiwillige' && text('tr.own').includes('Ada L.')");
}

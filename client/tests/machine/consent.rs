//! Joining without a terminal: the site's download and link, and the consent page in a browser.

use std::fs;

use manyhands_test_support::http::Address;

use crate::browser::Browser;
use crate::grid::Grid;
use crate::http::free_address;
use crate::process::Process;

fn open(arguments: &[&str]) -> (Process, Address) {
    let process = Process::start(&[&["worker", "add", "--no-open"], arguments].concat());
    let page = Address::parse(&process.wait_for(|line| line.starts_with("http://")));
    (process, page)
}

pub(crate) fn worker_joins_only_after_consent_in_the_browser() -> Result<(), String> {
    let (mut browser, grid) = (Browser::start()?, Grid::start());
    let (invite, data) = (grid.invite(&["--role", "worker"]), grid.text("ada"));

    let (process, page) = open(&[&invite, "--data", &data]);
    let (action, agree) = (format!("/{}/action", page.token), r#"{"action":"agree"}"#);
    assert_eq!(page.request("POST", &action, "Origin: https://example.org\r\n", agree).status, 403);
    assert_eq!(page.request("POST", "/guessed/action", "", agree).status, 403);
    browser.open(&page.url());
    browser.wait_for(&format!("text('#place') === '127.0.0.1:{}'", grid.port()));
    browser.click("#decline");
    browser.wait_for("text('#title') === 'No project was joined'");
    assert_eq!(process.end(), Some(1));
    assert!(!grid.path("ada").exists());

    let (process, page) = open(&["--data", &data]);
    assert_eq!(page.post("action", agree).json()["view"], "invite", "there is no question yet");
    browser.open(&page.url());
    browser.wait_for("!find('#invite').hidden");
    browser.write("#text", "https://example.org");
    browser.click("#form button");
    browser.wait_for("text('#error').includes('an invite must start with')");
    browser.write("#text", &format!(" “{invite}” "));
    browser.click("#form button");
    browser.wait_for("text('#terms').includes('kWh a day')");
    let other = r#"{"action":"invite","text":"manyhands+plain://127.0.0.1:9/"}"#;
    let address = page.post("action", other).json()["place"].clone();
    assert_eq!(address, format!("127.0.0.1:{}", grid.port()), "the question cannot be swapped");
    browser.click("#agree");
    browser.wait_for("text('#title') === 'Thank you'");
    assert_eq!(process.end(), Some(0));

    assert_eq!(fs::read_to_string(grid.path("ada/consent.jsonl")).unwrap().lines().count(), 1);
    let worker = Process::start(&["worker", "--data", &data]);
    worker.wait_for(|line| line.starts_with("connected"));
    assert_eq!(worker.terminate(), Some(0));
    Ok(())
}

pub(crate) fn join_page_offers_the_download_for_the_visitors_system() -> Result<(), String> {
    let site = free_address();
    let _grid = Grid::start_with(&format!(
        "open_enrolment = true\n[site]\nlisten = '{site}'\nprogram = 'https://example.org/all'\n\
         downloads.windows = 'https://example.org/setup.exe'\n"
    ));
    let site = Address { authority: site.to_string(), token: String::new() };
    let page = |system| site.request("GET", "/join", &format!("User-Agent: {system}\r\n"), "").body;
    let button = |target| format!(r#"<a class="button main" href="{target}"#);

    let windows = page("Mozilla/5.0 (Windows NT 10.0; Win64; x64)");
    assert!(windows.contains(&button("https://example.org/setup.exe")), "{windows}");
    assert!(windows.contains("open><summary>Windows"), "{windows}");
    assert!(windows.contains(&button("manyhands://127.0.0.1:")), "{windows}");
    let mac = page("Mozilla/5.0 (Macintosh; Intel Mac OS X 10_15_7)");
    assert!(mac.contains(&button("https://example.org/all")), "{mac}");
    assert!(mac.contains(r#"<a href="https://example.org/setup.exe">Download for Windows"#));
    Ok(())
}

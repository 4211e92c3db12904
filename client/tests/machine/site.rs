//! The project's site in a browser, as a visitor sees it.

use std::net::TcpListener;

use crate::browser::Browser;
use crate::grid::Grid;

/// Goes where a link leads, and waits for that page.
fn follow(browser: &mut Browser, link: &str, path: &str) {
    // The page may go before the answer comes.
    let click = format!("setTimeout(() => find({link:?}).click()) > 0");
    let is_there = format!("location.pathname === {path:?}");
    browser.wait_for(&format!("{is_there} || find({link:?}) !== null && {click}"));
    browser.wait_for(&format!("document.readyState === 'complete' && {is_there}"));
}

pub(crate) fn a_visitor_sees_how_to_join_and_what_is_computed() -> Result<(), String> {
    let mut browser = Browser::start()?;
    // A port that was free a moment ago.
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let site = listener.local_addr().expect("an address");
    drop(listener);
    let mut grid = Grid::start_with(&format!("[site]\nlisten = \"{site}\"\nname = \"Primes\"\n"));
    browser.open(&format!("http://{site}/"));
    follow(&mut browser, "a.button", "/join");
    browser.wait_for("text('main').includes('you need an invite')");

    let job = grid.submit(&grid.mersenne(521));
    follow(&mut browser, "nav a[href='/jobs']", "/jobs");
    follow(&mut browser, "main a[href='/jobs/1']", "/jobs/1");
    browser.wait_for("text('h1') === 'mersenne 521' && text('main').includes('0 of 1 units')");
    // The open page follows, without being loaded again.
    browser.wait_for("window.isTheSame = true");
    grid.add_worker("ada", "ada", "");
    grid.finish(job);
    browser.wait_for("text('main').includes('1 of 1 units') && window.isTheSame === true");
    assert_eq!(browser.complaints(), Vec::<String>::new(), "no error, nothing blocked");
    Ok(())
}

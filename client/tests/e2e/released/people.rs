//! Writes and checks a fixture's site data and its scientist's role and limits.

use std::fs;

use serde_json::Value;

use crate::grid::Grid;
use crate::http::Address;

const ABOUT: &str = "We count steps.";
const FORM: &str =
    "Sec-Fetch-Site: same-origin\r\nContent-Type: application/x-www-form-urlencoded\r\n";

pub(super) fn write(grid: &Grid) {
    let (scientist, data) = (scientist(grid), grid.text("coordinator"));
    let command = ["scientist", scientist["name"].as_str().unwrap(), "--data", &data];
    grid.ok(&[&command[..], &["--role", "operate", "--share", "2", "--jobs", "10"]].concat());
    fs::create_dir_all(grid.path("coordinator/site")).unwrap();
    fs::write(grid.path("coordinator/site/about.md"), ABOUT).unwrap();

    post_as_ada(grid, "/me", "act=both&name=Ada+%C3%9Cbung&team=Night+Owls");
    check(grid);
}

pub(super) fn create_recovery_code(grid: &Grid) -> String {
    let page = post_as_ada(grid, "/me/account", "act=recovery");
    let code = &page[page.find("manyhands://").unwrap()..];
    code[..code.find(['<', '"']).unwrap()].to_owned()
}

/// Signs in with a link from ada's worker, submits a form, and returns the reply's body.
fn post_as_ada(grid: &Grid, path: &str, form: &str) -> String {
    let (site, link) = split(&grid.ok(&["worker", "site", "--data", &grid.text("ada")]));
    let head = site.request("POST", &link, FORM, "").head;
    let cookie = head.split_once("set-cookie: ").unwrap().1.split(';').next().unwrap();
    site.request("POST", path, &format!("{FORM}Cookie: {cookie}\r\n"), form).body
}

pub(super) fn check(grid: &Grid) {
    let scientist = scientist(grid);
    assert_eq!(scientist["role"], "operate", "{scientist}");
    assert_eq!(scientist["share"], 2, "{scientist}");
    assert_eq!(scientist["jobs_max"], 10, "{scientist}");

    assert_page_has(grid, "/", &[ABOUT]);
    // Ada joined after the two liars.
    assert_page_has(grid, "/volunteers/3", &["Ada Übung", "Night Owls"]);
}

/// Asserts that a page of the site shows these texts to a visitor who has not signed in.
pub(super) fn assert_page_has(grid: &Grid, path: &str, texts: &[&str]) {
    let (site, _) = split(&grid.ok(&["site"]));
    let page = site.request("GET", path, "", "").body;
    for text in texts {
        assert!(page.contains(text), "{text} is not on {path}: {page}");
    }
}

fn scientist(grid: &Grid) -> Value {
    let all = grid.json(&["scientists", "--data", &grid.text("coordinator"), "--json"]);
    all.as_array().unwrap().iter().find(|it| it["name"] != "operator").unwrap().clone()
}

/// The site and the path of a sign-in link.
fn split(link: &str) -> (Address, String) {
    let rest = link.trim().strip_prefix("http://").unwrap();
    let (place, path) = rest.split_at(rest.find('/').unwrap());
    (Address { authority: place.to_owned(), token: String::new() }, path.to_owned())
}

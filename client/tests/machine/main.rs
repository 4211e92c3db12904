//! End to end like the others, of what not every machine has: a browser, control groups, no systemd.

#![expect(clippy::unwrap_used, reason = "all of this is a test, its helpers included")]
#![expect(dead_code, reason = "of the helpers, the other end-to-end tests use more")]

#[path = "../e2e/browser.rs"]
mod browser;
mod certificate;
#[cfg(target_os = "linux")]
mod chaos;
#[path = "../e2e/governed.rs"]
mod governed;
#[path = "../e2e/grid.rs"]
mod grid;
#[cfg(target_os = "linux")]
mod group;
#[path = "../e2e/http.rs"]
mod http;
mod page;
#[path = "../e2e/process.rs"]
mod process;
#[cfg(target_os = "linux")]
mod proxy;
#[path = "../e2e/random.rs"]
mod random;
#[cfg(target_os = "linux")]
mod service;
mod site;
#[path = "../../../net/tests/mdns/trial.rs"]
mod trial;

#[cfg(target_os = "linux")]
fn main() -> std::process::ExitCode {
    trial::run!(
        chaos::jobs_end_with_undisturbed_results,
        group::a_worker_divides_its_group_and_leaves_nothing_behind,
        group::the_doctor_says_whether_a_worker_would_have_one,
        page::a_browser_shows_it_live_and_its_owner_says_what_to_do,
        proxy::nginx_passes_on_damage_and_broken_downloads,
        service::without_systemd_nothing_is_installed,
        site::people_join_submit_watch_fetch_and_cancel,
        certificate::the_site_gets_a_certificate_and_keeps_it,
    )
}

#[cfg(not(target_os = "linux"))]
fn main() -> std::process::ExitCode {
    trial::run!(
        page::a_browser_shows_it_live_and_its_owner_says_what_to_do,
        site::people_join_submit_watch_fetch_and_cancel,
        certificate::the_site_gets_a_certificate_and_keeps_it,
    )
}

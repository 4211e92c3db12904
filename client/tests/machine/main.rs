//! End-to-end tests with requirements that not every machine meets, such as a browser, cgroups or
//! the absence of systemd.

#![expect(clippy::unwrap_used, reason = "test helpers may panic")]

mod certificate;
#[cfg(target_os = "linux")]
mod cgroup;
#[cfg(target_os = "linux")]
mod chaos;
mod consent;
#[cfg(target_os = "linux")]
mod disk;
#[cfg(target_os = "linux")]
mod installing;
mod page;
#[cfg(target_os = "linux")]
mod proxy;
#[cfg(target_os = "linux")]
mod service;
mod site;

use manyhands_test_support::{browser, governed, grid, http, process, random};

#[cfg(target_os = "linux")]
fn main() -> std::process::ExitCode {
    manyhands_test_support::run_trials!(
        chaos::jobs_end_with_undisturbed_results,
        chaos::decisions_of_a_caught_liar_are_revised,
        consent::join_page_offers_the_download_for_the_visitors_system,
        consent::worker_joins_only_after_consent_in_the_browser,
        disk::full_disk_is_named_and_deleting_a_job_frees_it,
        installing::line_of_the_join_page_leads_to_an_accepted_unit_and_updates,
        installing::bad_or_killed_download_installs_nothing,
        installing::second_grid_announces_itself_and_can_be_undone,
        installing::full_disk_installs_nothing,
        cgroup::worker_creates_child_cgroups_and_removes_them,
        cgroup::doctor_reports_whether_the_cgroup_is_delegated,
        page::page_updates_live_and_accepts_commands,
        proxy::nginx_passes_on_damage_and_broken_downloads,
        service::without_systemd_nothing_is_installed,
        site::people_join_submit_watch_fetch_and_cancel,
        certificate::site_obtains_and_stores_a_certificate,
    )
}

#[cfg(not(target_os = "linux"))]
fn main() -> std::process::ExitCode {
    manyhands_test_support::run_trials!(
        consent::join_page_offers_the_download_for_the_visitors_system,
        consent::worker_joins_only_after_consent_in_the_browser,
        page::page_updates_live_and_accepts_commands,
        site::people_join_submit_watch_fetch_and_cancel,
        certificate::site_obtains_and_stores_a_certificate,
    )
}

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
mod mail;
#[cfg(target_os = "linux")]
mod native;
mod page;
mod projects;
#[cfg(target_os = "linux")]
mod proxy;
#[cfg(target_os = "linux")]
mod service;
mod site;
#[cfg(target_os = "linux")]
mod tier;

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
        mail::notice_waits_for_the_mail_server_across_a_crash,
        tier::jobs::job_moves_to_the_tier_and_survives_crashes,
        tier::jobs::long_unit_switches_midway_and_only_wasmtime_fails_it,
        tier::jobs::status_and_doctor_say_why_the_tier_is_unused,
        tier::jobs::units_stay_in_wasmtime_without_a_working_compiler,
        tier::slots::sealed_slot_gets_its_files_from_the_worker_and_serves_one_job,
        tier::slots::faulty_compiler_is_contained_and_leaves_no_code,
        cgroup::worker_creates_child_cgroups_and_removes_them,
        cgroup::doctor_reports_whether_the_cgroup_is_delegated,
        native::conda::environment_is_reproducible_and_has_its_own_prefix_and_glibc,
        native::conda::bootstrap_example_gives_rs_own_interval,
        native::isolation::unit_reaches_no_listener_of_the_host,
        native::isolation::unit_sees_no_file_device_variable_or_process_of_the_host,
        native::isolation::dangerous_system_calls_are_filtered,
        native::isolation::links_and_special_files_are_not_returned,
        native::isolation::links_in_an_image_do_not_lead_to_the_host,
        native::isolation::worker_without_user_namespaces_says_so_and_runs_only_modules,
        native::isolation::native_jobs_need_their_own_consent,
        native::jobs::units_have_their_figures_and_logs,
        native::jobs::run_prints_each_values_output_in_order,
        native::jobs::failures_name_their_cause,
        native::jobs::workflow_mixes_commands_and_modules,
        native::jobs::image_is_unpacked_once_and_results_are_reused_with_a_seed,
        native::jobs::quorum_compares_declared_outputs_and_blames_nobody,
        native::jobs::receipt_says_that_one_result_was_not_checked,
        native::jobs::check_names_the_outputs_that_differ,
        native::jobs::cpu_time_includes_processes_that_nobody_waits_for,
        native::jobs::default_worker_and_another_scientists_job_do_not_meet,
        native::lifecycle::no_process_survives_its_unit_a_cancel_or_its_worker,
        native::lifecycle::all_processes_stop_while_the_machine_is_in_use,
        native::lifecycle::unit_restarts_after_a_crash_with_a_clean_folder,
        native::lifecycle::shutdown_never_yields_a_partial_result,
        native::lifecycle::wide_unit_does_not_wait_on_a_host_that_lacks_its_cores,
        native::lifecycle::host_with_more_slots_than_cores_offers_only_its_cores,
        native::lifecycle::wide_unit_gets_all_slots_and_never_shares_them,
        native::limits::memory_is_summed_over_processes_and_retry_raises_it,
        native::limits::page_cache_and_shared_pages_are_not_counted_twice,
        native::limits::one_unit_uses_six_gib,
        native::limits::cpu_time_counts_children_and_sleep,
        native::limits::scratch_space_is_limited_and_freed,
        native::limits::outputs_and_tasks_are_limited,
        native::limits::number_of_files_is_limited,
        native::limits::libraries_see_the_units_cores,
        native::limits::image_above_the_hosts_limit_is_refused,
        page::page_updates_live_and_accepts_commands,
        projects::volunteer_adds_weights_pauses_and_leaves_on_the_page,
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
        projects::volunteer_adds_weights_pauses_and_leaves_on_the_page,
        site::people_join_submit_watch_fetch_and_cancel,
        certificate::site_obtains_and_stores_a_certificate,
    )
}

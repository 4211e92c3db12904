//! All of a unit's processes are measured, paused and ended together.

use std::fs;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use super::{Lab, descendants, several_cores, state, text_of};

/// Three processes, of which two have left the unit's process group and session.
const TREE: &str = "setsid probe fork spin 3600000 & probe wait";

fn wait_until_gone(lab: &Lab, processes: &[Pid]) {
    lab.wait_until(|_| processes.iter().all(|pid| state(*pid).is_none()));
}

pub(crate) fn no_process_survives_its_unit_a_cancel_or_its_worker() -> Result<(), String> {
    let mut lab = Lab::start()?;
    assert_eq!(lab.prints("setsid probe wait > /dev/null 2>&1 & echo left", ""), "left\n");
    assert_eq!(lab.probes("ada", 0), []);
    let job = lab.submit_script(TREE, "");
    let processes = lab.probes("ada", 3);
    lab.ok(&["cancel", &job.0.to_string()]);
    wait_until_gone(&lab, &processes);
    lab.submit_script(TREE, "description = 'again'");
    lab.probes("ada", 3);
    let processes = descendants(lab.worker("ada").id());
    lab.crash_worker("ada");
    wait_until_gone(&lab, &processes);
    Ok(())
}

pub(crate) fn all_processes_stop_while_the_machine_is_in_use() -> Result<(), String> {
    let mut lab = Lab::empty()?;
    let sensors = lab.text("sensors");
    fs::write(&sensors, "idle = 600\n").unwrap();
    lab.add("ada", &format!("sensors_from = {sensors:?}"), "");
    lab.submit_script(TREE, "");
    let processes = lab.probes("ada", 3);
    let stopped = || processes.iter().filter(|pid| state(**pid) == Some('T')).count();
    fs::write(&sensors, "idle = 0\n").unwrap();
    lab.wait_until(|_| stopped() == 3);
    fs::write(&sensors, "idle = 600\n").unwrap();
    lab.wait_until(|_| stopped() == 0);
    assert_eq!(lab.probes("ada", 3), processes, "the unit goes on where it was");
    // A paused unit must not outlive its worker either.
    fs::write(&sensors, "idle = 0\n").unwrap();
    lab.wait_until(|_| stopped() == 3);
    lab.crash_worker("ada");
    wait_until_gone(&lab, &processes);
    Ok(())
}

pub(crate) fn unit_restarts_after_a_crash_with_a_clean_folder() -> Result<(), String> {
    let mut lab = Lab::start()?;
    let job = lab.submit_script("echo run >> count; probe wait || true; cat count", "");
    lab.probes("ada", 1);
    lab.crash_worker("ada");
    lab.crash_coordinator();
    lab.restart_worker("ada");
    kill(lab.probes("ada", 1)[0], Signal::SIGKILL).unwrap();
    assert_eq!(text_of(&lab.finish(job), "stdout"), "run\n");
    Ok(())
}

/// A shutdown sends SIGTERM to every process, and many programs then exit with code 0.
pub(crate) fn shutdown_never_yields_a_partial_result() -> Result<(), String> {
    let mut lab = Lab::start()?;
    let script = "trap 'echo partial; exit 0' TERM; probe wait || true; echo whole";
    let job = lab.submit_script(script, "");
    let first = lab.probes("ada", 1);
    let worker = lab.worker("ada").id();
    for pid in descendants(worker).into_iter().rev() {
        _ = kill(pid, Signal::SIGTERM);
    }
    wait_until_gone(&lab, &first);
    lab.stop_worker("ada");
    lab.restart_worker("ada");
    kill(lab.probes("ada", 1)[0], Signal::SIGKILL).unwrap();
    assert_eq!(text_of(&lab.finish(job), "stdout"), "whole\n");
    Ok(())
}

pub(crate) fn wide_unit_gets_all_slots_and_never_shares_them() -> Result<(), String> {
    several_cores()?;
    let lab = Lab::start()?;
    let two = "axis = [{ name = 'n', values = [1, 2] }]";
    let wide = lab.submit_script("probe wait || true", &format!("cores = 2\n{two}"));
    let narrow = lab.submit_script("probe fork wait || true", two);
    // A wide unit has one process, and a narrow one two. Each step ends the units that run.
    lab.wait_until(|_| {
        let running = lab.probes("ada", 0);
        let is_wide = |pid: &&Pid| !super::proc_file(**pid, "cmdline").contains("fork");
        let computing = || running.iter().filter(|pid| state(**pid).is_some_and(|it| it != 'T'));
        assert!(computing().filter(is_wide).count() <= 1, "two wide units run at once");
        computing().for_each(|pid| _ = kill(*pid, Signal::SIGKILL));
        [wide, narrow].iter().all(|job| lab.job(*job)["ended_at_ms"].is_u64())
    });
    for job in [wide, narrow] {
        assert_eq!(lab.job(job)["units"]["done"], 2);
    }
    Ok(())
}

pub(crate) fn wide_unit_does_not_wait_on_a_host_that_lacks_its_cores() -> Result<(), String> {
    let cores = several_cores()?;
    let mut lab = Lab::empty()?;
    let sensors = lab.text("sensors");
    let set_load = |load: usize| {
        fs::write(&sensors, format!("idle = 600\nload of others = {load}\n")).unwrap();
    };
    set_load(cores - 1);
    lab.add("ada", &format!("sensors_from = {sensors:?}"), "");
    let job = lab.submit_script("echo ran", "cores = 2");
    assert_eq!(lab.prints("echo narrow", ""), "narrow\n");
    assert_eq!(lab.host("ada")["leases"], 0);
    set_load(0);
    assert_eq!(text_of(&lab.finish(job), "stdout"), "ran\n");

    // A queued unit goes back when the load returns, and another host runs it.
    let axis = "axis = [{ name = 'n', values = [1, 2, 3, 4, 5, 6, 7, 8] }]";
    let job = lab.submit_script("probe wait", &format!("cores = 2\n{axis}"));
    lab.probes("ada", 1);
    lab.wait_until(|grid| grid.host("ada")["leases"].as_u64() > Some(1));
    set_load(cores - 1);
    lab.wait_until(|grid| grid.host("ada")["leases"] == 1);
    lab.add("bob", "always = true", "");
    lab.probes("bob", 1);
    lab.ok(&["cancel", &job.0.to_string()]);
    Ok(())
}

pub(crate) fn host_with_more_slots_than_cores_offers_only_its_cores() -> Result<(), String> {
    let cores = several_cores()?;
    let mut lab = Lab::empty()?;
    lab.configure("ada", "always = true", "");
    let settings = fs::read_to_string(lab.path("ada.toml")).unwrap();
    let oversubscribed = settings.replace("slots = 2", &format!("slots = {}", cores + 1));
    fs::write(lab.path("ada.toml"), oversubscribed).unwrap();
    lab.restart_worker("ada");
    assert_eq!(lab.prints("echo ran", "cores = 2"), "ran\n");
    let job = lab.submit_script("echo ran", &format!("cores = {}", cores + 1));
    let why = lab.ok(&["why", &job.0.to_string()]);
    assert!(why.contains(&format!("needs {} cores", cores + 1)), "{why}");
    Ok(())
}

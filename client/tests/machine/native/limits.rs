//! Each limit holds for all of a unit's processes together.

use std::path::PathBuf;

use manyhands_test_support::trial::needs_full_run;

use super::{HEADER, Lab, several_cores, text_of};

pub(crate) fn memory_is_summed_over_processes_and_retry_raises_it() -> Result<(), String> {
    let lab = Lab::start()?;
    let exceeded = "limit of 256 MiB of memory";
    lab.fails_with("probe fork fork fill 100 wait", "", exceeded);
    lab.fails_with("probe memfd 300 wait", "", exceeded);
    let job = lab.fails_with("probe fill 300 spin 1000; echo fits", "", exceeded);
    lab.ok(&["retry", &job.0.to_string(), "--memory", "512 MiB"]);
    assert_eq!(text_of(&lab.finish(job), "stdout"), "fits\n");
    Ok(())
}

pub(crate) fn page_cache_and_shared_pages_are_not_counted_twice() -> Result<(), String> {
    let lab = Lab::start()?;
    let script = "head -c 300M /dev/zero > big; probe map big spin 500
                  probe fill 150 fork fork spin 300 | cat; echo fits";
    assert_eq!(lab.prints(script, ""), "fits\n");
    Ok(())
}

pub(crate) fn one_unit_uses_six_gib() -> Result<(), String> {
    needs_full_run()?;
    let lab = Lab::start()?;
    let command = "command = 'probe fill 6144 spin 1000; echo held'\nmemory = '6500 MiB'";
    let job = lab.submit_file(&format!("{HEADER}{command}"));
    assert_eq!(text_of(&lab.finish(job), "stdout"), "held\n");
    Ok(())
}

pub(crate) fn cpu_time_counts_children_and_sleep() -> Result<(), String> {
    let lab = Lab::start()?;
    for script in ["while true; do (setsid probe spin 50 &) | cat; done", "probe wait"] {
        lab.fails_with(script, "limits.cpu = '1 s'", "CPU time");
    }
    Ok(())
}

pub(crate) fn scratch_space_is_limited_and_freed() -> Result<(), String> {
    let mut lab = Lab::empty()?;
    lab.add("ada", "always = true", "scratch = '8 MiB'");
    let scripts = [
        "for folder in . /tmp ~ /dev/shm; do head -c 3M /dev/zero > $folder/a; done",
        "cat /dev/zero > a",
        "mkdir locked; for n in 1 2 3; do head -c 3M /dev/zero > locked/$n; done; chmod 0 locked
         probe wait",
    ];
    for script in scripts {
        lab.fails_with(script, "", "limit of 8 MiB of scratch space");
    }
    assert_eq!(lab.find("ada", "*/slot-*/scratch"), [] as [PathBuf; 0]);
    Ok(())
}

pub(crate) fn outputs_and_tasks_are_limited() -> Result<(), String> {
    let lab = Lab::start()?;
    let keys = "outputs = ['*']\nlimits.output = '1 MiB'";
    lab.fails_with("cat /dev/zero", keys, "limit of 1 MiB of outputs");
    lab.fails_with("head -c 2M /dev/zero > a", keys, "limit of 1 MiB of outputs");
    lab.fails_with("probe files 1000", keys, "999 output files");
    lab.fails_with("probe fork threads 2100 wait", "", "4096 processes and threads");
    Ok(())
}

pub(crate) fn number_of_files_is_limited() -> Result<(), String> {
    needs_full_run()?;
    Lab::start()?.fails_with("probe files 1000010", "", "a million files");
    Ok(())
}

pub(crate) fn libraries_see_the_units_cores() -> Result<(), String> {
    several_cores()?;
    let lab = Lab::start()?;
    let script = "probe cpus; grep -c ^processor /proc/cpuinfo
                  echo $OMP_NUM_THREADS $OPENBLAS_NUM_THREADS $JULIA_NUM_THREADS $MANYHANDS_CORES";
    assert_eq!(lab.prints(script, ""), "1 1\n1\n1 1 1 1\n");
    assert_eq!(lab.prints(script, "cores = 2"), "2 2\n2\n2 2 2 2\n");
    Ok(())
}

pub(crate) fn image_above_the_hosts_limit_is_refused() -> Result<(), String> {
    let mut lab = Lab::empty()?;
    lab.add("ada", "always = true", "images = '30 MiB'");
    std::fs::File::create(lab.path("root/zeros")).unwrap().set_len(40 << 20).unwrap();
    let unit = format!("{}/0", lab.submit_script("echo ran", "").0);
    lab.wait_until(|grid| grid.ok(&["why", &unit]).contains("`images` setting is 30 MiB"));
    assert_eq!(lab.find("ada", "*/zeros"), [] as [PathBuf; 0]);
    Ok(())
}

//! Sweeps, workflows, reuse, quorums and `check` work with native programs.

use std::fs;

use super::{HEADER, Lab, text_of};
use crate::grid::JobNumber;
use crate::process::{assert_fails, stderr, stdout};

pub(crate) fn run_prints_each_values_output_in_order() -> Result<(), String> {
    let lab = Lab::start()?;
    let run = ["run", "--hosts", "lab", "--image", "root"];
    let values = ["plain", "two words", "it's", "$(echo no); \"x\" {1} *", "é"];
    let printed = lab.succeed(&[&run[..], &["echo [{}] \"[{}]\" '[{}]'", ":::"], &values].concat());
    assert_eq!(printed, values.map(|it| format!("[{it}] [{it}] [{it}]\n")).concat());
    fs::write(lab.path("a.txt"), "b\na\n").unwrap();
    fs::write(lab.path("b.txt"), "d\nc\n").unwrap();
    let sorted = lab.succeed(&[&run[..], &["sort", "{}", ":::", "a.txt", "b.txt"]].concat());
    assert_eq!(sorted, "a\nb\nc\nd\n");
    let pairs = ["cat {1} {2}", ":::", "a.txt", "b.txt", ":::", "a.txt"];
    assert_eq!(lab.succeed(&[&run[..], &pairs].concat()), "b\na\nb\na\nd\nc\nb\na\n");
    let typo = lab.command(&[&run[..], &["--print", "cat", ":::", "a.txt", "c.txt"]].concat());
    assert!(stderr(&typo).contains("`c.txt` is not a file"), "{typo:?}");
    fs::write(lab.path("my script"), "echo hello").unwrap();
    for script in ["bash 'my script'", "bash my\\ script"] {
        assert_eq!(lab.succeed(&[&run[..], &[script]].concat()), "hello\n");
    }
    let output = lab.command(&[&run[..], &["echo {}; test {} = 1", ":::", "1", "2"]].concat());
    assert_fails(&output, 1, "exited with code 1");
    assert_eq!(stdout(&output), "1\n");
    let keeping = ["--output", "n", "--to", "kept", "echo {} > n; test {} = 1", ":::", "1", "2"];
    assert_fails(&lab.command(&[&run[..], &keeping].concat()), 1, "exited with code 1");
    assert_eq!(text_of(&crate::grid::files(&lab.path("kept")), "0-n"), "1\n");
    Ok(())
}

pub(crate) fn failures_name_their_cause() -> Result<(), String> {
    let lab = Lab::start()?;
    lab.fails_with("echo no such model >&2; exit 3", "", "code 3; standard error: no such model");
    lab.fails_with("cat missing | sort; echo wrong", "", "missing: No such file");
    lab.fails_with("echo $(Rscript -e 1)", "", "Rscript: command not found");
    lab.fails_with("probe wait > a & echo left", "outputs = ['a']", "still being written");
    lab.fails_with("printf '#!/bin/sh\\r\\n' > a; chmod +x a; ./a", "", "end with CR LF");
    Ok(())
}

pub(crate) fn workflow_mixes_commands_and_modules() -> Result<(), String> {
    let lab = Lab::start()?;
    let module = concat!(env!("CARGO_MANIFEST_DIR"), "/../tasks/wasm/mersenne.wasm");
    let job = lab.submit_file(&format!(
        "{HEADER}[[stage]]\nname = 'test'\nmodule = {module:?}\nargs = ['{{p}}']\n\
         memory = '64 MiB'\nquorum.size = 1\noutputs = ['result.txt']\n\
         axis = [{{ name = 'p', values = [11, 13] }}]\n\
         [[stage]]\nname = 'count'\ncommand = 'cat {{input:test}} | wc -l > lines.txt'\n\
         outputs = ['lines.txt']\ninput = [{{ stage = 'test', gather = true }}]"
    ));
    let results = lab.finish(job);
    let tests = results.iter().filter(|(name, _)| name.ends_with("result.txt"));
    let lines: usize = tests.map(|(_, text)| String::from_utf8_lossy(text).lines().count()).sum();
    assert_eq!(text_of(&results, "lines.txt"), format!("{lines}\n"));
    Ok(())
}

pub(crate) fn image_is_unpacked_once_and_results_are_reused_with_a_seed() -> Result<(), String> {
    let mut lab = Lab::start()?;
    let first_output = |lab: &Lab, end: u32, seed: &str| {
        let keys = format!("{seed}axis = [{{ name = 'n', range = {{ start = 1, end = {end} }} }}]");
        let results = lab.finish(lab.submit_script("cat /proc/sys/kernel/random/uuid", &keys));
        results.into_iter().find(|(name, _)| name.ends_with("stdout")).unwrap().1
    };
    assert_ne!(first_output(&lab, 1, ""), first_output(&lab, 2, ""));
    let [shell] = lab.find("ada", "*/bin/bash").try_into().unwrap();
    let inode = || std::os::unix::fs::MetadataExt::ino(&shell.metadata().unwrap());
    let (_open, before) = (fs::File::open(&shell), inode());
    lab.stop_worker("ada");
    lab.restart_worker("ada");
    assert_eq!(first_output(&lab, 1, "seed = 1\n"), first_output(&lab, 2, "seed = 1\n"));
    assert_eq!(inode(), before);
    Ok(())
}

pub(crate) fn quorum_compares_declared_outputs_and_blames_nobody() -> Result<(), String> {
    let mut lab = Lab::start()?;
    lab.add("bob", "always = true", "");
    let script = "echo 42 > same.txt; cat /proc/sys/kernel/random/uuid > log.txt; cat log.txt";
    let job = lab.submit_script(script, "quorum.size = 2\noutputs = ['same.txt']");
    assert_eq!(text_of(&lab.finish(job), "same.txt"), "42\n");
    let receipt = lab.ok(&["receipt", &job.0.to_string()]);
    assert!(receipt.contains("only its declared outputs were compared"), "{receipt}");
    let keys =
        "quorum.size = 2\noutputs = ['*.txt']\naxis = [{ name = 'n', values = [1, 2, 3, 4] }]";
    lab.fails_with(script, keys, "differ in `log.txt`;");
    for name in ["ada", "bob"] {
        let host = lab.host(name);
        assert!(host["suspended"] == false && host["invalid"] == 0, "{host}");
        assert_eq!(host["credit_micro"], 0);
    }
    Ok(())
}

pub(crate) fn receipt_says_that_one_result_was_not_checked() -> Result<(), String> {
    let lab = Lab::start()?;
    let job = lab.submit_script("echo 42", "");
    lab.finish(job);
    let receipt = lab.ok(&["receipt", &job.0.to_string()]);
    assert!(receipt.contains("no second host repeated it"), "{receipt}");
    Ok(())
}

pub(crate) fn check_names_the_outputs_that_differ() -> Result<(), String> {
    let lab = Lab::empty()?;
    let check = |outputs: &str| {
        let command = "command = 'echo 42 > same.txt; cat /proc/sys/kernel/random/uuid > log.txt'";
        let text = format!("{HEADER}{command}\nquorum.size = 2\noutputs = ['{outputs}']");
        fs::write(lab.path("job.toml"), text).unwrap();
        lab.command(&["check", "job.toml"])
    };
    let output = check("same.txt");
    assert!(output.status.success(), "{output:?}");
    let output = check("*.txt");
    let text = stdout(&output) + &stderr(&output);
    assert!(!output.status.success() && text.contains("log.txt"), "{text}");
    Ok(())
}

pub(crate) fn cpu_time_includes_processes_that_nobody_waits_for() -> Result<(), String> {
    let lab = Lab::empty()?;
    let command = "command = '(setsid probe fork spin 300 &) | cat'";
    fs::write(lab.path("job.toml"), format!("{HEADER}{command}")).unwrap();
    let report = lab.succeed(&["check", "job.toml", "--json"]);
    let report: serde_json::Value = serde_json::from_str(&report).unwrap();
    assert!(report["cpu_ms"].as_u64().unwrap() >= 600, "{report}");
    Ok(())
}

pub(crate) fn default_worker_and_another_scientists_job_do_not_meet() -> Result<(), String> {
    let mut lab = Lab::start()?;
    let invite = lab.invite(&["--group", "lab"]);
    lab.start_worker("bob", &invite, "always = true").wait_for(|it| it.starts_with("connected"));
    let profile = ["--profile", &lab.text("other")].map(str::to_owned);
    let as_other = |args: &[&str]| lab.succeed(&[&[&*profile[0], &profile[1]], args].concat());
    as_other(&["join", &lab.invite(&["--role", "scientist"])]);
    fs::write(lab.path("other.toml"), format!("{HEADER}command = 'echo ran'")).unwrap();
    as_other(&["submit", "other.toml"]);
    let own = lab.submit_script("echo ran", "axis = [{ name = 'n', values = [1, 2, 3, 4] }]");
    lab.finish(own);
    lab.finish(lab.submit(&lab.mersenne(127)));
    assert_eq!(lab.job(JobNumber(1))["units"]["waiting"], 1);
    assert!(as_other(&["why", "1"]).contains("native job"));
    assert!(!lab.path("bob/native-jobs").exists());
    Ok(())
}

pub(crate) fn units_have_their_figures_and_logs() -> Result<(), String> {
    let lab = Lab::start()?;
    lab.prints("echo careful >&2; echo fine", "");
    lab.fails_with("echo no table; exit 3", "", "code 3");
    let unit = |job| lab.json(&["units", job, "--json"])[0].clone();
    let (done, failed) = (unit("1"), unit("2"));
    assert_eq!((done["stderr"].as_str(), done["stdout"].as_str()), (Some("careful\n"), None));
    assert_eq!(failed["stdout"], "no table\n");
    assert!(done["cpu_ms"].is_u64() && done["memory_bytes"].is_u64(), "{done}");
    Ok(())
}

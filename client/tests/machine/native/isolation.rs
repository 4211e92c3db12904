//! A unit reaches nothing of its host, and its outputs cannot lead there.

use std::fs;
use std::net::TcpListener;
use std::os::linux::net::SocketAddrExt as _;
use std::os::unix::fs::symlink;
use std::os::unix::net::{SocketAddr, UnixListener};
use std::process::Command;

use super::{Lab, text_of};
use crate::process::{assert_fails, stdout};

pub(crate) fn unit_reaches_no_listener_of_the_host() -> Result<(), String> {
    let lab = Lab::start()?;
    let tcp = TcpListener::bind("127.0.0.1:0").unwrap();
    let (path, port) = (lab.text("socket"), tcp.local_addr().unwrap().port().to_string());
    let name = format!("manyhands-test-{port}");
    let hidden = SocketAddr::from_abstract_name(&name).unwrap();
    let _listeners =
        [UnixListener::bind(&path), UnixListener::bind_addr(&hidden)].map(Result::unwrap);
    let args = ["sockets", &port, &path, &name];
    let outside = Command::new(lab.path("root/bin/probe")).args(args).output().unwrap();
    assert_eq!(stdout(&outside), "tcp: ok\npath: ok\nabstract: ok\n");
    let inside = lab.prints(&format!("probe {}", args.join(" ")), "");
    let refused = "tcp: Connection refused\npath: No such file or directory\n\
                   abstract: Connection refused\n";
    assert_eq!(inside, refused);
    Ok(())
}

pub(crate) fn unit_sees_no_file_device_variable_or_process_of_the_host() -> Result<(), String> {
    let mut lab = Lab::empty()?;
    lab.set_environment("ada", vec![("TOKEN", "of-the-owner".into())]);
    lab.add("ada", "always = true", "");
    lab.submit_script("echo other > private.txt; probe wait", "");
    lab.probes("ada", 1);
    let script = format!(
        "cat {} 2>&1 || true; echo /dev/*; echo /proc/[0-9]*; ls -A . /tmp ~
         echo \"[${{TOKEN-}}]\"; cat /proc/keys /proc/sys/kernel/hostname
         for path in /bin/new /etc/passwd /scratch/new /proc/sys/kernel/hostname; do
           if echo 2> /dev/null > $path; then echo wrote $path; fi
         done
         for path in /.manyhands/init /proc/1/environ /proc/1/fd/1; do
           if head -c 1 $path 2> /dev/null; then echo read $path; fi
         done",
        lab.text("ada.toml")
    );
    let printed = lab.prints(&script, "");
    let lines: Vec<&str> = printed.lines().filter(|line| !line.is_empty()).collect();
    let [settings, devices, processes, rest @ ..] = &lines[..] else { panic!("{printed}") };
    assert!(settings.ends_with("ada.toml: No such file or directory"), "{printed}");
    let expected = "fd full null random shm stderr stdin stdout urandom zero";
    assert_eq!(devices.replace("/dev/", ""), expected);
    assert_eq!(processes.split(' ').count(), 2, "the init and the shell: {processes}");
    assert_eq!(rest, [".:", "/scratch/home:", "/tmp:", "[]", "unit"]);
    Ok(())
}

pub(crate) fn dangerous_system_calls_are_filtered() -> Result<(), String> {
    let lab = Lab::start()?;
    let printed = lab.prints("probe calls; grep -E '^(CapEff|NoNewPrivs)' /proc/self/status", "");
    let denied = ["unshare", "ptrace", "keyctl", "io_uring", "packet"];
    let denied = denied.map(|call| format!("{call}: Function not implemented\n")).concat();
    assert_eq!(printed, denied + "CapEff:\t0000000000000000\nNoNewPrivs:\t1\n");
    Ok(())
}

pub(crate) fn links_and_special_files_are_not_returned() -> Result<(), String> {
    let lab = Lab::start()?;
    fs::create_dir(lab.path("home")).unwrap();
    fs::write(lab.path("home/a.txt"), "the owner's").unwrap();
    let (keys, home) = ("outputs = ['out/a.txt']", lab.text("home"));
    let not_own = "leads to none of the unit's own files";
    lab.fails_with(&format!("mkdir out; ln -s {home}/a.txt out/a.txt"), keys, not_own);
    lab.fails_with(&format!("ln -s {home} out"), keys, not_own);
    lab.fails_with("mkdir out; ln -s ../../../../../../../ada.toml out/a.txt", keys, not_own);
    lab.fails_with("mkdir out; ln -s /.manyhands/init out/a.txt", keys, not_own);
    lab.fails_with("mkdir out; mkfifo out/a.txt", keys, "is a special file");
    let script = "echo own > /tmp/b; mkdir out; ln -s /tmp/b out/a.txt; chmod 0 out /tmp/b";
    assert_eq!(text_of(&lab.finish(lab.submit_script(script, keys)), "a.txt"), "own\n");
    assert_eq!(fs::read_to_string(lab.path("home/a.txt")).unwrap(), "the owner's");
    Ok(())
}

pub(crate) fn links_in_an_image_do_not_lead_to_the_host() -> Result<(), String> {
    let lab = Lab::start()?;
    fs::create_dir(lab.path("home")).unwrap();
    fs::write(lab.path("home/passwd"), "the owner's").unwrap();
    // The worker writes or mounts something at each of these paths.
    for name in ["etc", "dev", "scratch", "sys", "var", ".manyhands", "home"] {
        symlink(lab.path("home"), lab.path("root").join(name)).unwrap();
    }
    let printed = lab.prints("cut -d: -f1 /etc/passwd; cat /home/passwd 2>&1 || true", "");
    assert_eq!(printed, "unit\nnobody\ncat: /home/passwd: No such file or directory\n");
    let kept = crate::grid::files(&lab.path("home"));
    assert_eq!(kept, [("passwd".to_owned(), b"the owner's".to_vec())].into());
    assert_eq!(lab.path("home").read_dir().unwrap().count(), 1);
    Ok(())
}

pub(crate) fn worker_without_user_namespaces_says_so_and_runs_only_modules() -> Result<(), String> {
    let lab = Lab::empty()?;
    if !stdout(&Command::new("bwrap").arg("--help").output().unwrap()).contains("disable-userns") {
        return Err("bubblewrap is older than 0.8".to_owned());
    }
    lab.configure("ada", "always = true", "");
    let worker = |args: &[&str]| {
        let mut command = Command::new("bwrap");
        command.args(["--dev-bind", "/", "/", "--unshare-user", "--disable-userns"]);
        command.args(["--die-with-parent", env!("CARGO_BIN_EXE_manyhands"), "worker"]).args(args);
        command.stderr(std::process::Stdio::null());
        command
    };
    let doctor = worker(&["doctor", "--native", "--data", &lab.text("ada")]).output().unwrap();
    assert_eq!(doctor.status.code(), Some(1));
    assert!(stdout(&doctor).contains("namespaces"), "{}", stdout(&doctor));
    let worker =
        crate::process::Process::spawn(worker(&["--yes", "--config", &lab.text("ada.toml")]));
    worker.wait_for(|line| line.starts_with("connected"));
    let native = lab.submit_script("echo ran", "");
    lab.finish(lab.submit(&lab.mersenne(127)));
    let why = lab.ok(&["why", &native.0.to_string()]);
    assert!(why.contains("lacks the isolation"), "{why}");
    Ok(())
}

pub(crate) fn native_jobs_need_their_own_consent() -> Result<(), String> {
    let mut lab = Lab::empty()?;
    lab.add_worker("ada", "ada", "");
    lab.stop_worker("ada");
    let (config, key) = (lab.text("ada.toml"), lab.ok(&["key"]));
    let output = lab.command(&["worker", "--config", &config, "--native", key.trim()]);
    assert_fails(&output, 2, "native");
    assert!(!lab.path("ada/native-consent.jsonl").exists());
    Ok(())
}

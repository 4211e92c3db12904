//! Tests the actions that an escaped guest might attempt, with and without OS-level isolation.

use std::fs;
use std::net::{TcpListener, UdpSocket};
use std::os::fd::AsRawFd as _;
use std::os::unix::net::UnixListener;

use manyhands_test_support::idle::Process;

use crate::isolation::escapee::{DENIED, Escapee, Outcome, UNSUPPORTED};

#[test]
fn files_outside_allowed_folders_are_denied() {
    let escapee = Escapee::new();
    let key = escapee.outside("key");
    fs::write(&key, "secret").unwrap();
    for path in [key.to_str().unwrap(), "/etc/passwd", "/proc/self/mem", "/proc/self/environ"] {
        assert_eq!(escapee.unisolated("read", path), Outcome::Success, "{path}");
        assert_eq!(escapee.isolated("read", path), DENIED, "{path}");
    }
    assert_eq!(escapee.isolated("read", "/proc/1/environ"), DENIED);
    for (action, path) in [("write", escapee.outside("new")), ("list", escapee.outside(""))] {
        assert_eq!(escapee.isolated(action, &path), DENIED, "{action}");
        assert_eq!(escapee.unisolated(action, &path), Outcome::Success, "{action}");
    }
    assert_eq!(escapee.isolated("remove", &key), DENIED);
    assert_eq!(fs::read(&key).unwrap(), b"secret");
    assert_eq!(escapee.unisolated("remove", &key), Outcome::Success);
}

#[test]
fn links_and_parent_paths_cannot_escape() {
    let escapee = Escapee::new();
    fs::write(escapee.outside("key"), "secret").unwrap();
    std::os::unix::fs::symlink(escapee.outside("key"), escapee.inside("link")).unwrap();
    assert_eq!(escapee.unisolated("read", escapee.inside("link")), Outcome::Success);
    assert_eq!(escapee.isolated("read", escapee.inside("link")), DENIED);
    assert_eq!(escapee.isolated("read", escapee.inside("../outside/key")), DENIED);
    for action in ["link", "symlink", "make-folder"] {
        assert_eq!(escapee.isolated(action, escapee.inside(action)), UNSUPPORTED, "{action}");
    }
    assert_eq!(escapee.unisolated("symlink", escapee.inside("symlink")), Outcome::Success);
}

#[test]
fn normal_slot_operations_are_allowed() {
    let escapee = Escapee::new();
    assert_eq!(escapee.isolated("compute", ""), Outcome::Success);
    assert_eq!(escapee.isolated("write", escapee.inside("output")), Outcome::Success);
    assert_eq!(escapee.isolated("read", escapee.inside("output")), Outcome::Success);
    assert_eq!(escapee.isolated("remove", escapee.inside("output")), Outcome::Success);
    assert!(!escapee.inside("output").exists());
}

/// Other slots execute the cached code, so an escaped guest must not modify it.
#[test]
fn compiled_code_is_read_only_after_narrowing() {
    let escapee = Escapee::new();
    let code = escapee.inside("compiled");
    fs::write(&code, "code").unwrap();
    assert_eq!(escapee.run_read_only("read", &code), Outcome::Success);
    for (action, target) in [("write", &code), ("write", &escapee.inside("new")), ("remove", &code)]
    {
        assert_eq!(escapee.run_read_only(action, target), DENIED, "{action}");
    }
    assert_eq!(escapee.run_read_only("read", escapee.outside("")), DENIED);
    assert_eq!(fs::read(&code).unwrap(), b"code");
    assert_eq!(escapee.isolated("remove", &code), Outcome::Success);
}

#[test]
fn opening_a_socket_kills_the_process() {
    let escapee = Escapee::new();
    let tcp = TcpListener::bind("127.0.0.1:0").unwrap();
    let udp = UdpSocket::bind("127.0.0.1:0").unwrap();
    // A socket's path has at most 107 bytes, and `TMPDIR` may be longer.
    let folder = fs::File::open(escapee.inside("")).unwrap();
    let path = format!("/proc/{}/fd/{}/socket", std::process::id(), folder.as_raw_fd());
    let _unix = UnixListener::bind(&path).unwrap();
    let targets = [
        ("tcp", tcp.local_addr().unwrap().to_string()),
        ("udp", udp.local_addr().unwrap().to_string()),
        ("unix", path),
    ];
    for (action, target) in targets {
        assert_eq!(escapee.unisolated(action, &target), Outcome::Success, "{action}");
        assert_eq!(escapee.isolated(action, &target), Outcome::Killed, "{action}");
    }
}

#[test]
fn starting_processes_is_blocked() {
    let escapee = Escapee::new();
    for (action, target) in [("fork", ""), ("exec", "/bin/true")] {
        assert_eq!(escapee.unisolated(action, target), Outcome::Success, "{action}");
        assert_eq!(escapee.isolated(action, target), Outcome::Killed, "{action}");
    }
    assert_eq!(escapee.unisolated("run", "/bin/true"), Outcome::Success);
    assert_ne!(escapee.isolated("run", "/bin/true"), Outcome::Success);
}

#[test]
fn access_to_other_processes_is_blocked() {
    let escapee = Escapee::new();
    let other = Process::start();
    let id = other.id().to_string();
    assert_eq!(escapee.unisolated("signal", &id), Outcome::Success);
    // Without isolation, system policy decides whether a process may inspect another process.
    for action in ["signal", "trace", "read-memory"] {
        assert_eq!(escapee.isolated(action, &id), Outcome::Killed, "{action}");
    }
    for action in ["signal-thread", "limits", "owner"] {
        assert_eq!(escapee.unisolated(action, &id), Outcome::Success, "{action}");
        assert_eq!(escapee.isolated(action, &id), UNSUPPORTED, "{action}");
    }
}

#[test]
fn privileged_operations_are_blocked() {
    let escapee = Escapee::new();
    assert_eq!(escapee.unisolated("namespace", ""), Outcome::Success);
    for action in ["namespace", "mount", "io-uring", "bpf", "keys"] {
        assert_eq!(escapee.isolated(action, ""), Outcome::Killed, "{action}");
    }
    for action in ["privileges", "priority", "working-folder"] {
        assert_eq!(escapee.unisolated(action, "/"), Outcome::Success, "{action}");
        assert_eq!(escapee.isolated(action, "/"), UNSUPPORTED, "{action}");
    }
}

#[test]
fn sealed_process_can_only_compute() {
    let escapee = Escapee::new();
    assert_eq!(escapee.sealed("compute", ""), Outcome::Success);
    let (file, folder) = (escapee.inside("file"), escapee.inside(""));
    fs::write(&file, "data").unwrap();
    for (action, target) in [
        ("read", &file),
        ("inspect", &file),
        ("list", &folder),
        ("write", &file),
        ("remove", &file),
    ] {
        assert_eq!(escapee.sealed(action, target), UNSUPPORTED, "{action}");
        assert_eq!(escapee.isolated(action, target), Outcome::Success, "{action}");
    }
    let tcp = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = tcp.local_addr().unwrap().to_string();
    for (action, target) in
        [("tcp", &*address), ("udp", &address), ("fork", ""), ("exec", "/bin/true")]
    {
        assert_eq!(escapee.unisolated(action, target), Outcome::Success, "{action}");
        assert_eq!(escapee.sealed(action, target), Outcome::Killed, "{action}");
    }
}

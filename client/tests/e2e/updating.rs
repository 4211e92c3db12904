//! Automatic and manual updates of a worker.

use std::env::consts::{ARCH, OS};
use std::fs::Permissions;
use std::io::{BufRead as _, BufReader, Read, Write as _};
use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::{fs, thread};

use manyhands_net::internal::crypto_provider;
use manyhands_test_support::release::{Release, VERSION, as_user, file_names};
use rustls::pki_types::PrivatePkcs8KeyDer;
use rustls::{ServerConfig, ServerConnection, StreamOwned};

use crate::grid::Grid;
use crate::process::{Process, assert_fails, stdout};

/// Writes the files of `deploy/release.sh` that a worker reads.
fn publish(release: &Release, version: &str, program: &[u8]) {
    let name = format!("manyhands-{version}-{ARCH}-{OS}.zst");
    release.publish(&[(&name, &zstd::encode_all(program, 1).unwrap())]);
}

/// The worker settings that enable automatic updates from this release.
fn update_settings(release: &Release) -> String {
    let (from, key) = (release.folder.to_string_lossy(), release.key());
    format!("[update]\nfrom = {from:?}\nkey = {key:?}\nautomatic = true\nevery = \"1 s\"\n")
}

/// Starts a worker from a copy of the executable, which an update may replace.
fn worker(grid: &Grid, releases: &Release) -> (PathBuf, Process) {
    let program = grid.path("manyhands");
    fs::copy(env!("CARGO_BIN_EXE_manyhands"), &program).unwrap();
    let (invite, data) = (grid.invite(&["--role", "worker"]), grid.text("data"));
    let settings = format!(
        "invite = {invite:?}\ndata_dir = {data:?}\nslots = 1\nslot_memory = \"256 MiB\"\n\
         priority = \"inherited\"\nalways = true\n{}",
        update_settings(releases)
    );
    fs::write(grid.path("worker.toml"), settings).unwrap();
    let worker = start(&program, grid);
    (program, worker)
}

fn start(program: &Path, grid: &Grid) -> Process {
    let mut command = Command::new(program);
    command
        .args(["worker", "--yes", "--config"])
        .arg(grid.path("worker.toml"))
        .stdin(Stdio::null());
    Process::spawn(command)
}

/// A fake release that prints its version, but fails to run as a worker.
const BROKEN: &str =
    "#!/bin/sh\nif [ \"$1\" = --version ]; then echo manyhands 9.0.0; exit; fi\nexit 3\n";

#[test]
fn broken_version_is_rolled_back_and_the_worker_continues() {
    let grid = Grid::start();
    let releases = Release::new(grid.path("releases"));
    publish(&releases, "9.0.0", BROKEN.as_bytes());
    let (program, worker) = worker(&grid, &releases);
    grid.wait_until(|grid| grid.path("data/refused-version").exists());
    let job = grid.submit(&grid.mersenne(521));
    assert!(grid.finish(job).contains_key("results.csv"));
    assert_eq!(fs::read(program).unwrap(), fs::read(env!("CARGO_BIN_EXE_manyhands")).unwrap());
    assert_eq!(worker.terminate(), Some(0));
}

#[test]
fn newer_version_is_installed_and_can_be_undone() {
    let grid = Grid::start();
    let releases = Release::new(grid.path("releases"));
    // Fakes a newer release by patching the version number in this executable.
    let (current, newer) = (env!("CARGO_PKG_VERSION"), "9.1.0");
    let mut program = fs::read(env!("CARGO_BIN_EXE_manyhands")).unwrap();
    let offsets: Vec<usize> = memchr::memmem::find_iter(&program, current).collect();
    assert_eq!(current.len(), newer.len());
    for offset in offsets {
        program[offset..offset + current.len()].copy_from_slice(newer.as_bytes());
    }
    publish(&releases, newer, &program);
    let (path, worker) = worker(&grid, &releases);
    let engine = format!("manyhands {newer}");
    grid.wait_until(|grid| {
        let hosts = grid.hosts();
        hosts.as_array().unwrap().iter().any(|host| host["engine"] == engine.as_str())
    });
    let job = grid.submit(&grid.mersenne(607));
    assert!(grid.finish(job).contains_key("results.csv"));
    assert_eq!(fs::read(&path).unwrap(), program);
    assert_eq!(worker.terminate(), Some(0));

    // A version that was undone is not installed again.
    let mut undo = Command::new(&path);
    assert!(
        undo.args(["update", "--undo"])
            .env("MANYHANDS_PROFILE", grid.path("other"))
            .status()
            .unwrap()
            .success()
    );
    assert_eq!(fs::read(&path).unwrap(), fs::read(env!("CARGO_BIN_EXE_manyhands")).unwrap());
    // The worker removes this marker after an update check that installs nothing.
    fs::write(grid.path("data/newer-version"), newer).unwrap();
    let worker = start(&path, &grid);
    grid.wait_until(|grid| !grid.path("data/newer-version").exists());
    assert_eq!(worker.terminate(), Some(0));
    assert_eq!(fs::read(&path).unwrap(), fs::read(env!("CARGO_BIN_EXE_manyhands")).unwrap());
}

#[test]
fn release_without_a_build_for_this_system_is_reported() {
    let grid = Grid::stopped("");
    let releases = Release::new(grid.path("releases"));
    releases.publish(&[("manyhands-9.0.0-other-system.zst", b"")]);
    let (from, key) = (grid.text("releases"), releases.key());
    let printed = grid.fails(1, &["update", "--check", "--from", &from, "--key", &key]);
    assert!(printed.contains("no build for this system"), "{printed}");
}

#[test]
fn newest_intact_build_for_this_system_is_installed() {
    let grid = Grid::stopped("");
    let releases = Release::new(grid.path("releases"));
    let packed = zstd::encode_all(BROKEN.as_bytes(), 1).unwrap();
    let [older, newest] = ["0.10.0", "9.0.0"].map(|it| format!("manyhands-{it}-{ARCH}-{OS}.zst"));
    let other = "manyhands-10.0.0-other-system.zst";
    releases.publish(&[(&older, b"older"), (&newest, &packed), (other, b"other")]);
    fs::create_dir(grid.path("bin")).unwrap();
    let program = grid.path("bin/manyhands");
    fs::copy(env!("CARGO_BIN_EXE_manyhands"), &program).unwrap();
    let line = format!("bin/manyhands update --from releases --key {}", releases.key());
    let update = || as_user(&grid.path(""), &line).output().unwrap();

    fs::write(releases.folder.join(&newest), &packed[1..]).unwrap();
    assert_fails(&update(), 1, "truncated or altered");
    assert_eq!(file_names(&grid.path("bin")), ["manyhands"]);
    fs::write(releases.folder.join(&newest), &packed).unwrap();
    let record =
        grid.path(&format!("lib/python3.9/site-packages/manyhands_grid-{VERSION}.dist-info"));
    fs::create_dir_all(&record).unwrap();
    assert_fails(&update(), 1, "pip install -U manyhands-grid");
    fs::remove_dir(record).unwrap();

    fs::set_permissions(&program, Permissions::from_mode(0o750)).unwrap();
    // The second must not take the first one's result for the earlier version.
    let both = [(); 2].map(|()| Process::spawn(as_user(&grid.path(""), &line)));
    let codes = both.map(Process::end);
    assert!(codes.contains(&Some(0)) && !codes.contains(&Some(1)), "{codes:?}");
    assert_eq!(fs::read_to_string(&program).unwrap(), BROKEN);
    assert_eq!(fs::metadata(&program).unwrap().permissions().mode() & 0o777, 0o750);
    assert!(fs::read(grid.path("bin/manyhands.before")).unwrap() != BROKEN.as_bytes());
    assert_eq!(file_names(&grid.path("bin")), ["manyhands", "manyhands.before"]);
}

/// The host name has no address: only the proxy, which is also the server, can serve the release.
#[test]
fn updater_uses_the_proxy_of_the_settings_and_the_systems_authorities() {
    let grid = Grid::stopped("");
    let releases = Release::new(grid.path("releases"));
    publish(&releases, "9.0.0", BROKEN.as_bytes());
    let identity = rcgen::generate_simple_self_signed(["releases.invalid".to_owned()]).unwrap();
    fs::write(grid.path("authority.pem"), identity.cert.pem()).unwrap();
    let key = PrivatePkcs8KeyDer::from(identity.signing_key.serialize_der());
    let tls = ServerConfig::builder_with_provider(Arc::new(crypto_provider()));
    let tls = tls.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
    let tls =
        Arc::new(tls.with_single_cert(vec![identity.cert.der().clone()], key.into()).unwrap());
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let (proxy, key) = (listener.local_addr().unwrap(), releases.key());
    let settings = format!(
        "proxy = 'http://{proxy}'\nupdate = {{ from = 'https://releases.invalid', key = '{key}' }}"
    );
    fs::write(grid.path("worker.toml"), settings).unwrap();
    let serve = move || {
        for mut socket in listener.incoming().take(2).map(Result::unwrap) {
            assert_eq!(request_target(&mut socket), "releases.invalid:443");
            socket.write_all(b"HTTP/1.1 200 OK\r\n\r\n").unwrap();
            let mut stream =
                StreamOwned::new(ServerConnection::new(Arc::clone(&tls)).unwrap(), socket);
            let file = fs::read(releases.folder.join(&request_target(&mut stream)[1..])).unwrap();
            write!(stream, "HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n", file.len()).unwrap();
            stream.write_all(&file).unwrap();
        }
    };
    thread::Builder::new().spawn(serve).unwrap();
    let mut update = Command::new(env!("CARGO_BIN_EXE_manyhands"));
    update.args(["update", "--check", "--config", &grid.text("worker.toml")]);
    let output = update.env("SSL_CERT_FILE", grid.path("authority.pem")).output().unwrap();
    assert!(stdout(&output).contains("9.0.0 is available"), "{output:?}");
}

/// Reads the head of an HTTP request.
fn request_target(stream: &mut impl Read) -> String {
    let lines = BufReader::new(stream).lines().map(Result::unwrap);
    let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
    head[0].split(' ').nth(1).unwrap().to_owned()
}

//! `manyhands coordinator init`.

use std::fs;
use std::io::Write as _;
use std::os::unix::fs::PermissionsExt as _;

use manyhands_test_support::release::{as_user, commands, file_names};

use crate::http::{Address, free_address};
use crate::process::{Process, assert_fails, stdout};

#[test]
fn answers_give_a_public_site_that_starts_with_the_printed_command() {
    let dir = tempfile::tempdir().unwrap();
    let path = |name| dir.path().join(name).display().to_string();
    let site = free_address().to_string();
    let (config, data) = (path("my settings.toml"), path("my data"));
    let options =
        ["--config", &config, "--data", &data, "--site", &site, "--listen", "127.0.0.1:0"];
    let (init, mut keyboard) =
        Process::at_terminal(&[&["coordinator", "init"], &options[..]].concat());
    let answers =
        "everybody\nPublic\nPrimes & \"Co\"\nhttps://Grid.example.org/\nproxy\nthe office\n";
    keyboard.write_all(answers.as_bytes()).unwrap();
    let step = init.wait_for(|line| line.contains("Start it:"));
    assert_eq!(init.end(), Some(0));

    let line = format!("exec $M {}", step.split_once(" manyhands ").unwrap().1);
    let coordinator = Process::spawn(as_user(dir.path(), &line));
    coordinator.wait_for(|line| line.starts_with("manyhands://grid.example.org:"));
    let site = Address { authority: site, token: String::new() };
    let page = |path| site.request("GET", path, "", "").body;
    assert!(page("/").contains("Primes &amp; &quot;Co&quot;"), "{}", page("/"));
    assert!(page("/privacy").contains("requests: the office"));
    let line = &commands(&page("/join"))[0];
    assert!(
        line.contains("https://grid.example.org/install.sh | sh -s -- worker --join"),
        "{line}"
    );
}

#[test]
fn nothing_is_overwritten_and_bad_choices_write_nothing() {
    let dir = tempfile::tempdir().unwrap();
    let init = |options: &str| {
        let line = format!("umask 077; $M coordinator init --name Primes {options}");
        as_user(dir.path(), &line).output().unwrap()
    };
    assert_fails(&init(""), 2, "--kind is missing");
    assert_fails(&init("--kind public --host example.org --contact us"), 2, "--acme, --proxy or");
    assert_fails(&init("--kind lab --host example.org:80"), 2, "leave out any port");
    assert_fails(&init("--kind lab --host example.org --site 0.0.0.0:80"), 2, "needs HTTPS");
    assert_fails(&init("--kind laptop --site 127.0.0.1:7654"), 2, "different ports");
    assert_fails(&init("--kind lab --host a.org --certificate a --key b"), 2, "does not exist");
    assert_eq!(file_names(dir.path()), [""; 0]);

    assert!(stdout(&init("--kind laptop --data mine")).contains("http://127.0.0.1:8080"));
    let (settings, about) = ("coordinator.toml", "mine/site/about.md");
    // A service's account must be able to read what root has written.
    let mode = |name| fs::metadata(dir.path().join(name)).unwrap().permissions().mode() & 0o777;
    assert_eq!([settings, about, "mine/site", "mine"].map(mode), [0o644, 0o644, 0o755, 0o700]);
    for name in [settings, about] {
        fs::write(dir.path().join(name), "data_dir = 'mine'").unwrap();
    }
    assert_fails(&init("--kind laptop"), 2, "exists already");
    assert!(init("--kind lab --host example.org --replace").status.success());
    let read = |name| fs::read_to_string(dir.path().join(name)).unwrap();
    assert_eq!([read("coordinator.toml.1"), read(about)], ["data_dir = 'mine'"; 2]);
    assert!(read(settings).contains("example.org") && read(settings).contains("/mine\""));
}

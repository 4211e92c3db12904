//! The files that `worker install` and `uninstall` write, print and remove. No service is started.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::process::Output;

use crate::grid::files;
use crate::process::{assert_fails, run_worker, stderr, stdout};

const INVITE: &str = "manyhands+plain://127.0.0.1:9/";

fn ok(output: &Output) -> String {
    assert!(output.status.success(), "{}", stderr(output));
    stdout(output)
}

#[test]
fn print_flag_changes_nothing() {
    let home = tempfile::tempdir().unwrap();
    let user = ok(&run_worker(home.path(), &["install", "--join", INVITE, "--print"]));
    assert!(user.contains("config/systemd/user/manyhands-worker.service (mode 644):"), "{user}");
    assert!(user.contains(&format!("invite = \"{INVITE}\"")), "{user}");
    assert!(user.contains("run: systemctl --user enable --now manyhands-worker.service"), "{user}");
    assert!(!user.contains("DynamicUser"), "{user}");

    let settings = ["install", "--system", "--config", "/etc/lab.toml", "--print"];
    let output = run_worker(home.path(), &settings);
    assert_eq!(output.status.code(), Some(2), "there is no such file");
    let system =
        ok(&run_worker(home.path(), &["install", "--system", "--join", INVITE, "--print"]));
    assert!(system.contains("write /etc/manyhands/worker.toml (mode 600):"), "{system}");
    assert!(system.contains("\nLoadCredential=worker.toml:/etc/manyhands/worker.toml\n"));
    assert!(
        system.contains("DynamicUser=yes")
            && system.contains(" worker --yes --config ${CREDENTIALS_DIRECTORY}/")
    );
    assert_eq!(files(home.path()).len(), 0, "nothing was done");
}

#[test]
fn service_is_installed_after_consent_and_removed_cleanly() {
    let home = tempfile::tempdir().unwrap();
    let args = ["install", "--join", INVITE, "--nickname", "attic", "--no-start"];
    let output = run_worker(home.path(), &args);
    assert_eq!(output.status.code(), Some(2), "consent is required");
    assert_eq!(files(home.path()).len(), 0);

    ok(&run_worker(home.path(), &[&args[..], &["--yes"]].concat()));
    let installed = files(home.path());
    let names: Vec<&str> = installed.keys().map(String::as_str).collect();
    let [settings, consent, unit] = names[..] else { panic!("{names:?}") };
    assert!(consent.ends_with("config/manyhands/worker/consent.jsonl"), "{consent}");
    assert!(unit.ends_with("config/systemd/user/manyhands-worker.service"), "{unit}");
    let mode = home.path().join(settings).metadata().unwrap().permissions().mode();
    assert_eq!(mode & 0o777, 0o600, "an invite is a secret");

    // Installing again changes nothing, and needs no new consent.
    ok(&run_worker(home.path(), &args));
    assert_eq!(files(home.path()), installed);

    let data = home.path().join("config/manyhands/worker");
    let printed = ok(&run_worker(home.path(), &["uninstall", "--no-stop", "--print"]));
    assert!(printed.contains(&format!("remove {}", home.path().join(unit).display())), "{printed}");
    assert_eq!(files(home.path()), installed, "printing removes nothing");
    let printed = ok(&run_worker(home.path(), &["uninstall", "--no-stop"]));
    assert!(printed.contains(&format!("kept the data folder {}", data.display())), "{printed}");
    assert_eq!(files(home.path()).keys().collect::<Vec<_>>(), [consent]);

    let output = run_worker(home.path(), &["uninstall", "--no-stop"]);
    assert_fails(&output, 2, "no service is installed");
}

#[test]
fn unit_file_from_another_source_is_not_changed() {
    let home = tempfile::tempdir().unwrap();
    let folder = home.path().join("config/systemd/user");
    fs::create_dir_all(&folder).unwrap();
    let unit = folder.join("manyhands-worker.service");
    fs::write(&unit, "[Unit]\n").unwrap();
    let install = ["install", "--join", INVITE, "--yes", "--no-start"];
    for args in [&install[..], &["uninstall", "--no-stop"]] {
        let output = run_worker(home.path(), args);
        assert_fails(&output, 2, "was not written by");
    }
    assert_eq!(files(home.path()).len(), 1);
    assert_eq!(fs::read_to_string(unit).unwrap(), "[Unit]\n");
}

#[cfg(target_os = "linux")]
#[test]
fn only_a_service_for_native_jobs_gets_the_drop_in() {
    let home = tempfile::tempdir().unwrap();
    let key = manyhands_proto::identity::Identity::from_seed(&[8; 32]).public_key().to_string();
    let install = ["install", "--join", INVITE, "--no-start", "--yes"];
    let native = [&install[..], &["--native", &key]].concat();
    let drop_in = home.path().join("config/systemd/user/manyhands-worker.service.d/native.conf");
    let settings = || fs::read_to_string(home.path().join("config/manyhands/worker-service.toml"));
    ok(&run_worker(home.path(), &native));
    assert!(fs::read_to_string(&drop_in).unwrap().contains("\nRestrictNamespaces=no\n"));
    assert!(settings().unwrap().contains(&format!("signers = [\"{key}\"]")));
    ok(&run_worker(home.path(), &install));
    assert!(!drop_in.exists() && !settings().unwrap().contains(&key));
    ok(&run_worker(home.path(), &native));
    ok(&run_worker(home.path(), &["uninstall", "--no-stop"]));
    assert!(!drop_in.exists());
}

#[test]
fn second_installation_adds_its_project_and_keeps_the_settings() {
    let home = tempfile::tempdir().unwrap();
    let other = "manyhands://127.0.0.1:9/#25njqamcweflpvkl73j4szahhihoc4xt3ktcgjnpaingr5yhkena";
    let install = |invite| {
        ok(&run_worker(home.path(), &["install", "--join", invite, "--yes", "--no-start"]))
    };
    install(INVITE);
    let path = home.path().join("config/manyhands/worker-service.toml");
    fs::write(&path, fs::read_to_string(&path).unwrap() + "slots = 3\n").unwrap();
    install(other);
    let settings = fs::read_to_string(&path).unwrap();
    assert!([INVITE, other, "slots = 3"].iter().all(|it| settings.contains(it)), "{settings}");
    ok(&run_worker(home.path(), &["uninstall", "--no-stop"]));
    assert!(!path.exists(), "it is still known as a generated file");
}

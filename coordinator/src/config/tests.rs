//! Tests of parsing and validating the settings.

use super::*;

fn error_message(text: &str) -> String {
    Config::parse(text, "c.toml").unwrap_err().to_string()
}

#[test]
fn empty_file_gives_the_defaults() {
    let config = Config::parse("", "c.toml").unwrap();
    assert_eq!(config, Config::in_folder(PathBuf::from("manyhands-data")));
    assert_eq!(config.flaw(), None); // no invalid setting
}

#[test]
fn quantities_are_read_with_their_units() {
    let text = "heartbeat = \"2 min\"\n[limits]\nmessage = \"1 MiB\"\n";
    let config = Config::parse(text, "c.toml").unwrap();
    assert_eq!(config.heartbeat, Duration::from_secs(120));
    assert_eq!(config.limits.message_bytes_max, 1 << 20);
}

#[test]
fn unknown_key_error_has_the_line() {
    let message = error_message("plain = false\n\n[limits]\nbatches = 3\n");
    assert!(message.starts_with("c.toml, line 4:"), "{message}");
    assert!(message.contains("batches"), "{message}");
}

#[test]
fn malformed_value_error_has_the_key() {
    let message = error_message("# a comment\nheartbeat = \"10 fortnights\"\n");
    let expected = "c.toml, line 2: heartbeat: `10 fortnights` has a missing or unknown unit";
    assert!(message.starts_with(expected), "{message}");
}

#[test]
fn out_of_range_error_has_the_key() {
    let message = error_message("[limits]\nbatch = 0\n");
    assert_eq!(message, "c.toml, key `limits.batch`: must be from 1 to 10000");
}

#[test]
fn site_needs_listen_and_valid_values() {
    let site = |text: &str| Config::parse(&format!("[site]\n{text}"), "c.toml");
    assert_eq!(site("name = \"Primes\"").unwrap().site, None);
    let config = site("listen = \"127.0.0.1:8080\"\nname = \"Primes\"\ncolour = \"#AB1\"").unwrap();
    let parsed = config.site.unwrap();
    assert_eq!((parsed.name.as_str(), parsed.colour.as_deref()), ("Primes", Some("#AB1")));
    for (text, message) in [
        ("colour = \"red; }\"", "is not a colour"),
        ("address = \"http://grid.example.org\"", "is not an address such as"),
        ("address = \"https://example.org/grid\"", "without a path"),
        ("listen = \"127.0.0.1:1\"\nacme = \"https://localhost/dir\"", "site.address"),
        ("invite = \"hello\"", "invite"),
        ("program = \"javascript:alert(1)\"", "is not an http:// or https:// URL"),
        ("listen = \"127.0.0.1:1\"\nkey = \"k.pem\"", "site.certificate"),
    ] {
        let error = site(text).unwrap_err().to_string();
        assert!(error.contains(message), "{error}");
    }
}

#[test]
fn peer_settings_are_parsed_and_validated() {
    let config = Config::parse("[peers]\nshare = false\nbudget_percent = 200\n", "c.toml").unwrap();
    assert_eq!(config.peers, Sharing { share: false, budget_percent: 200 });
    let message = error_message("[peers]\nbudget_percent = 99\n");
    assert_eq!(message, "c.toml, key `peers.budget_percent`: must be from 100 to 10000");
}

#[test]
fn plain_text_is_for_loopback_only() {
    let message = error_message("plain = true\nlisten = \"0.0.0.0:1\"\n");
    assert!(message.contains("`plain`"), "{message}");
    assert!(Config::parse("plain = true\nlisten = \"127.0.0.1:1\"\n", "c.toml").is_ok());
}

#[test]
fn missing_file_error_has_the_path() {
    let error = Config::load(Path::new("/nowhere/c.toml")).unwrap_err();
    assert!(error.to_string().starts_with("cannot read /nowhere/c.toml"));
}

#[test]
fn sample_settings_match_the_defaults() {
    let sample = include_str!("../../../deploy/coordinator.toml");
    let config = Config::parse(sample, "coordinator.toml").unwrap();
    assert_eq!(config, Config::in_folder(PathBuf::from("/var/lib/manyhands-coordinator")));
}

#[test]
fn own_networks_are_parsed_and_validated() {
    let config = Config::parse("own_networks = [\"130.83.0.0/16\"]\n", "c.toml").unwrap();
    assert_eq!(config.block("130.83.1.2".parse().unwrap()), None);
    assert!(config.block("130.84.1.2".parse().unwrap()).is_some());
    let message =
        error_message("plain = false\nown_networks = [\"10.0.0.0/8\", \"130.83.0.0/99\"]\n");
    let expected = "c.toml, line 2: own_networks: `130.83.0.0/99` is not a network: write its \
                    first address, a slash and the length of its prefix, such as `130.83.0.0/16`";
    assert_eq!(message, expected);
}

#[test]
fn suspension_settings_are_range_checked() {
    let message = error_message("[suspension]\nrest = \"999 ms\"\n");
    assert_eq!(message, "c.toml, key `suspension.rest`: must be 1 s or more");
    let expected = "c.toml, key `suspension.rest_max`: must be from `suspension.rest` to 365 d";
    assert_eq!(error_message("[suspension]\nrest = \"8 d\"\nrest_max = \"7 d\"\n"), expected);
    assert_eq!(error_message("[suspension]\nrest_max = \"366 d\"\n"), expected);
    let message = error_message("[suspension]\nanswers = 0\n");
    assert_eq!(message, "c.toml, key `suspension.answers`: must be from 1 to 1000");
}

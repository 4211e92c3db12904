//! The worker's web page over HTTP: access control, commands and preferences.

use std::fs;
use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt as _;

use crate::governed::{page, start, worker};
use crate::http::Address;
use crate::process::{assert_fails, stdout};

#[test]
fn page_requires_the_token_and_refuses_other_sites() {
    let grid = start("");
    let page = page(&grid);
    let response = page.get("");
    assert_eq!(response.status, 200);
    assert!(response.body.contains("<title>Manyhands"), "{}", response.body);
    for header in ["content-security-policy: default-src 'none'", "referrer-policy: no-referrer"] {
        assert!(response.head.contains(header), "{}", response.head);
    }
    let mode = grid.path("ada").join("page-token").metadata().expect("a file").permissions().mode();
    assert_eq!(mode & 0o777, 0o600);

    let wrong = Address { token: page.token.replace(|_: char| true, "0"), ..page.clone() };
    for refusal in [
        wrong.get(""),
        wrong.get("snapshot"),
        wrong.post("wish", "pause"),
        page.request("GET", "/", "", ""),
        page.request("GET", &format!("/{}/", page.token), "Host: evil.example\r\n", ""),
        page.request(
            "POST",
            &format!("/{}/wish", page.token),
            "Origin: http://evil.example\r\n",
            "pause",
        ),
    ] {
        assert_eq!(refusal.status, 403, "{refusal:?}");
        assert!(refusal.head.contains("content-security-policy"), "{}", refusal.head);
    }
    let command = &page.get("snapshot").json()["governor"]["wish"];
    assert_eq!(command, "resume", "no refused command took effect");
    assert_eq!(
        Address::parse(&stdout(&worker(&grid, &["page"]))).url(),
        page.url(),
        "the URL is stable"
    );
}

#[test]
fn valid_commands_are_applied_and_invalid_ones_refused() {
    let grid = start("");
    let page = page(&grid);
    assert_eq!(page.post("wish", "pause").body, "paused: you paused the worker\n");
    let snapshot = page.get("snapshot").json();
    assert_eq!(snapshot["governor"]["wish"], "pause");
    let cli_status = worker(&grid, &["status", "--json"]);
    let cli_status: serde_json::Value = serde_json::from_str(&stdout(&cli_status)).expect("JSON");
    assert_eq!(cli_status["governor"], snapshot["governor"], "one model for all views");
    assert_eq!(page.post("wish", "resume").body, "computing up to 1 unit\n");

    for (name, body, status) in [
        ("wish", "dance", 422),
        ("wish", "status", 422),
        ("wish", "snooze 99999999999999", 422),
        ("preferences", "not json", 400),
        ("preferences", "{\"limits.idle.cpu\": 5}", 400),
        ("nothing", "", 404),
    ] {
        assert_eq!(page.post(name, body).status, status, "{name} {body}");
    }
    assert_eq!(page.get("wish").status, 405);
    assert_eq!(page.post("wish", &"x".repeat((64 << 10) + 1)).status, 413);
}

#[test]
fn preferences_are_saved_and_applied_or_refused_with_their_field() {
    let grid = start("# mine\n");
    let page = page(&grid);
    let config = grid.path("ada.toml");
    let text = || fs::read_to_string(&config).expect("the settings");
    let changed = page.post("preferences", r#"{"limits.idle.cpu": "50"}"#);
    assert_eq!(changed.status, 200, "{}", changed.body);
    assert!(
        text().contains("# mine") && text().contains("[limits.idle]\ncpu = 50\n"),
        "{}",
        text()
    );
    let status = stdout(&worker(&grid, &["status"]));
    assert!(status.contains("\npolicy: computing up to 1 unit, 50 % of the time"), "{status}");

    let before = text();
    for (change, field, message) in [
        (r#"{"limits.idle.cpu": "500"}"#, "limits.idle.cpu", "cpu: "),
        (r#"{"limits.idle.cores": "many"}"#, "limits.idle.cores", "`many` is not a percentage"),
        (
            r#"{"rules.heat": "when temprature > 80 pause"}"#,
            "rules.heat",
            ":14: the rule `heat`: unknown condition `temprature`",
        ),
        (r#"{"slots": "0"}"#, "slots", "`0` is not \"auto\" or a number"),
        (r#"{"peers.mode": "some"}"#, "peers.mode", "unknown variant `some`"),
        (r#"{"peers.upload_max": "1 KiB"}"#, "peers.upload_max", "at least 64 KiB"),
        (r#"{"page.listen": "0.0.0.0:80"}"#, "page.listen", "must be a loopback address"),
        (r#"{"data_dir": "/"}"#, "data_dir", "only be changed in the settings file"),
    ] {
        let refused = page.post("preferences", change);
        assert_eq!(refused.status, 422, "{change}");
        let error = refused.json();
        assert_eq!(error["field"], field);
        assert!(error["message"].as_str().expect("a message").contains(message), "{error}");
    }
    assert_eq!(text(), before);

    fs::remove_file(&config).expect("the file is removed");
    fs::create_dir(&config).expect("a folder replaces the file");
    let failed = page.post("preferences", r#"{"limits.idle.cpu": "60"}"#);
    assert_eq!(failed.status, 500);
    assert!(failed.body.contains("ada.toml"), "{}", failed.body);
}

#[test]
fn restart_only_preferences_show_the_running_value_until_restart() {
    let mut grid = start("[peers]\nmode = \"off\"\n");
    let page = page(&grid);
    let address = &page.authority;
    let changes = format!(
        r#"{{"slots": "2", "peers.mode": "full", "peers.upload_max": "1 MiB",
            "page.listen": "{address}"}}"#
    );
    let running_value = |preferences: &serde_json::Value, name: &str| {
        let mut fields = preferences["fields"].as_array().expect("fields").iter();
        fields.find(|field| field["name"] == name).expect(name)["until_then"].clone()
    };
    assert_eq!(running_value(&page.get("preferences").json(), "slots"), serde_json::Value::Null);
    let changed = page.post("preferences", &changes);
    assert_eq!(changed.status, 200, "{}", changed.body);
    for (name, running) in [
        ("slots", "1"),
        ("peers.mode", "off"),
        ("peers.upload_max", "half"),
        ("page.listen", "any free port"),
    ] {
        assert_eq!(running_value(&changed.json(), name), running, "{name}");
    }
    let response = page.get("snapshot").json();
    assert_eq!(response["slots"].as_array().map(Vec::len), Some(1));
    assert_eq!(response["sharing"]["mode"], "off");

    grid.stop_worker("ada");
    grid.restart_worker("ada").wait_for(|line| line.starts_with("connected"));
    // The page is served at the same address, without a `page` command.
    let response = page.get("snapshot").json();
    assert_eq!(response["slots"].as_array().map(Vec::len), Some(2));
    assert_eq!(response["sharing"]["mode"], "full");
    assert_eq!(response["sharing"]["upload_bytes_per_s_max"], 1 << 20);
    assert_eq!(running_value(&page.get("preferences").json(), "slots"), serde_json::Value::Null);
}

#[test]
fn occupied_port_is_reported_and_the_worker_keeps_running() {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = listener.local_addr().expect("its number");
    let grid = start(&format!("[page]\nlisten = \"{address}\""));
    let output = worker(&grid, &["page"]);
    assert_fails(&output, 1, &format!("cannot open the worker's page on {address}"));
    drop(listener);
    assert_eq!(page(&grid).authority, address.to_string(), "the port is used once it is free");
}

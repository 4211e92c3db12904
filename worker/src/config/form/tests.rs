//! Tests the settings form with valid and invalid edits.

use manyhands_core::worker::governor::limits::Cores;

use super::*;
use crate::testing::minimal_settings;

const FILE: &str = "# my machine\nslots = 1\n\n[limits.idle]\ncores = 1 # the other one is mine\n\
                    \n[rules]\nbattery = \"\"\nnight = \"when 22:00-07:00 pause\"\n";

fn config() -> Config {
    Config::new(minimal_settings("w.toml")).unwrap()
}

fn edit(file: &str, name: &str, value: &str) -> Result<(String, UsagePolicy), FormError> {
    apply_changes(file, &BTreeMap::from([(name.to_owned(), value.to_owned())]), &config())
}

fn change(name: &str, value: &str) -> Result<String, FormError> {
    edit(FILE, name, value).map(|(text, _)| text)
}

fn fields_by_name(file: &str) -> BTreeMap<String, Field> {
    fields(file).into_iter().map(|field| (field.name.clone(), field)).collect()
}

#[test]
fn fields_show_values_and_line_numbers() {
    let fields = fields_by_name(FILE);
    let value_and_line = |name: &str| (fields[name].value.as_str(), fields[name].line);
    assert_eq!(value_and_line("limits.idle.cores"), ("1", Some(5)));
    assert_eq!(value_and_line("limits.idle_after"), ("", None));
    assert_eq!(value_and_line("rules.battery"), ("", Some(8)), "disabled");
    assert_eq!(value_and_line("rules.call"), ("when in call pause", None), "the default");
    assert_eq!(value_and_line("rules.night"), ("when 22:00-07:00 pause", Some(9)));
    assert!(fields["rules.night"].default.is_empty());
}

#[test]
fn edit_preserves_the_rest_of_the_file() {
    let text = change("limits.idle.cores", "50 %").unwrap();
    assert_eq!(text, FILE.replace("cores = 1 #", "cores = \"50 %\" #"));
    let text = change("limits.in_use.cpu", "30").unwrap();
    assert!(text.contains("[limits.in_use]\ncpu = 30\n"), "{text}");
    assert!(text.starts_with("# my machine\nslots = 1\n"), "{text}");
}

#[test]
fn empty_values_and_default_rules_are_removed() {
    assert!(!change("limits.idle.cores", "").unwrap().contains("cores"));
    assert!(!change("rules.night", " ").unwrap().contains("night"));
    assert!(!change("rules.battery", "when on battery pause").unwrap().contains("battery"));
    assert!(change("rules.call", "").unwrap().contains("call = \"\""));
    let text = change("rules.battery", "when on battery pause").unwrap();
    assert_eq!(text, FILE.replace("battery = \"\"\n", ""));
    assert!(change("rules.my own", "when in use pause").unwrap().contains("\"my own\" ="));
}

#[test]
fn invalid_edit_is_rejected_with_field_and_position() {
    let assert_rejected = |name: &str, new: &str, expected: &str| {
        let FormError { field, message } = change(name, new).unwrap_err();
        assert_eq!(field.as_deref(), Some(name));
        assert!(message.contains(expected), "{message}");
    };
    assert_rejected("limits.idle.cores", "101 %", "w.toml:5: cores: `101 %` is not a percentage");
    assert_rejected("limits.in_use.cpu", "0", "limits.in_use.cpu: must be between 1 and 100");
    assert_rejected("limits.in_use.cpu", "much", "`much` is not a whole number");
    assert_rejected("limits.yields", "maybe", "`maybe` is not true or false");
    assert_rejected("limits.idle_after", "3 years", "`3 years` has a missing or unknown unit");
    assert_rejected(
        "rules.night",
        "when 25:00-26:00 pause",
        "w.toml:9:15: the rule `night`: `25:00`",
    );
    assert_rejected("rules.\u{7}", "when in use pause", "names must be 1 to 128 bytes");
    assert_rejected(
        "slots",
        "0",
        "w.toml:2: slots: `0` is not \"auto\" or a number from 1 to 1024",
    );
    assert_rejected("slots", "many", "w.toml:2: slots: `many` is not");
    assert_rejected(
        "peers.mode",
        "some",
        "mode: unknown variant `some`, expected one of `off`, `lan`",
    );
    assert_rejected("peers.upload_max", "1 KiB", "peers.upload_max: must be at least 64 KiB");
    assert_rejected("peers.upload_max", "fast", "upload_max: `fast` is not a size");
    assert_rejected("page.listen", "0.0.0.0:7655", "page.listen: must be a loopback address");
    assert_rejected("page.listen", "7655", "listen: expected IP:PORT");
    assert_rejected(
        "peers.listen",
        "0.0.0.0:7655",
        "`peers.listen` can only be changed in the settings file",
    );
    assert_rejected("invite", "manyhands://x", "`invite` can only be changed in the settings file");
    assert_rejected("limits", "1", "`limits` can only be changed in the settings file");
}

#[test]
fn unparsable_file_is_not_edited() {
    let error = apply_changes("slots = 0", &BTreeMap::new(), &config()).unwrap_err();
    assert_eq!(error.field, None);
    assert!(error.message.starts_with("w.toml:1: slots:"), "{}", error.message);
}

#[test]
fn inline_tables_are_editable() {
    let file = "limits = { idle = { cores = 1 } }\n";
    let (text, policy) = edit(file, "limits.idle.cpu", "70").unwrap();
    assert_eq!(policy.limits.idle.cpu_percent, 70);
    assert_eq!(policy.limits.idle.cores, Cores::Count(1));
    assert!(text.starts_with("limits = {") && !text.contains('['), "{text}");
}

#[test]
fn settings_are_written_to_their_own_tables() {
    assert_eq!(change("slots", "3").unwrap(), FILE.replace("slots = 1", "slots = 3"));
    assert_eq!(change("slots", "").unwrap(), FILE.replace("slots = 1\n", ""));
    assert!(change("slots", "auto").unwrap().contains("\nslots = \"auto\"\n"));
    let text = change("peers.mode", "full").unwrap();
    assert!(text.contains("[peers]\nmode = \"full\"\n"), "{text}");
    let text = change("page.listen", "127.0.0.1:7655").unwrap();
    assert!(text.contains("[page]\nlisten = \"127.0.0.1:7655\"\n"), "{text}");
}

#[test]
fn removing_a_key_preserves_its_neighbours() {
    let without = |file: &str, name: &str| edit(file, name, "").unwrap().0;
    let file =
        "# about all\n[peers]\n# mine\nmode = \"off\" # quiet\n# more\nupload_max = \"1 MiB\"";
    let expected = "# about all\n[peers]\n# mine\n# more\nupload_max = \"1 MiB\"";
    assert_eq!(without(file, "peers.mode"), expected);
    assert_eq!(without(expected, "peers.upload_max"), "# about all\n[peers]\n# mine\n# more\n");
    let inline = "peers = { mode = \"off\", upload_max = \"1 MiB\" }\nslots = 1\n";
    let text = without(inline, "peers.mode");
    assert!(text.contains("upload_max = \"1 MiB\"") && !text.contains("mode"), "{text}");
    assert!(!without("peers.mode = \"off\"\n", "peers.mode").contains("mode"));
    let multi_line = "[rules]\n# night\nnight = \"\"\"\n when 22:00-07:00\n pause\"\"\"\n\
                     slow = \"when in use pause\"\n";
    assert_eq!(
        without(multi_line, "rules.night"),
        "[rules]\n# night\nslow = \"when in use pause\"\n"
    );
}

#[test]
fn new_top_level_key_precedes_all_tables() {
    let (text, _) = edit("# mine\n[limits.idle]\ncpu = 50\n", "slots", "2").unwrap();
    let raw = RawConfig::parse(&text, Path::new("w.toml")).unwrap();
    assert_eq!((raw.slots, raw.limits.idle.cpu), ("2".parse().ok(), Some(50)), "{text}");
    assert!(text.contains("# mine\n"), "{text}");
}

#[test]
fn fields_list_their_choices_and_restart_flags() {
    let fields = fields_by_name("[peers]\nmode = \"full\"\n");
    let mode = &fields["peers.mode"];
    assert_eq!((mode.value.as_str(), mode.default.as_str(), mode.line), ("full", "lan", Some(2)));
    let values: Vec<&str> = mode.choices.iter().map(|choice| choice.value).collect();
    assert_eq!(values, ["off", "lan", "full"]);
    for choice in values {
        change("peers.mode", choice).unwrap();
    }
    let need_restart: Vec<&str> =
        fields.values().filter(|it| it.is_from_start).map(|it| it.name.as_str()).collect();
    let expected =
        ["disk_max", "optimising_tier", "page.listen", "peers.mode", "peers.upload_max", "slots"];
    assert_eq!(need_restart, expected);
}

#[test]
fn displayed_defaults_match_the_real_defaults() {
    let defaults = config();
    for field in fields("") {
        match edit("", &field.name, &field.default) {
            Ok((text, policy)) => {
                assert_eq!(policy, defaults.owner, "{}", field.name);
                let raw = RawConfig::parse(&text, Path::new("w.toml")).unwrap();
                let sharing = crate::config::Sharing::new(raw.peers).unwrap();
                assert_eq!(sharing, defaults.sharing, "{}", field.name);
            }
            Err(error) => {
                assert!(DESCRIPTIVE_DEFAULTS.contains(&field.default.as_str()), "{error:?}")
            }
        }
    }
}

/// Defaults that are descriptions rather than valid values.
const DESCRIPTIVE_DEFAULTS: [&str; 3] = ["half of the RAM", "unlimited", "any free port"];

#[test]
fn existing_invalid_value_is_not_blamed_on_the_edit() {
    let error = edit("nickname = \"\\u0007\"\n", "limits.idle.cpu", "70").unwrap_err();
    assert_eq!(error.field, None);
    assert!(error.message.starts_with("nickname: "), "{}", error.message);
}

#[test]
fn edit_keeps_the_always_mode_that_until_idle_implies() {
    let until_idle = Some(manyhands_core::base::time::Span::minutes(10));
    let pilot = Config::new(RawConfig { until_idle, ..minimal_settings("w.toml") }).unwrap();
    let changes = BTreeMap::from([("limits.idle.cpu".to_owned(), "70".to_owned())]);
    let (_, policy) = apply_changes("", &changes, &pilot).unwrap();
    assert_eq!((policy.rules.len(), policy.limits.yields), (0, false));
}

//! Tests parsing, defaults and validation of the settings.

use std::num::{NonZeroU32, NonZeroU64};
use std::path::Path;

use manyhands_core::base::time::Span;
use manyhands_core::swarm::UploadLimit;
use manyhands_core::worker::energy::Power;
use manyhands_core::worker::governor::defaults::DEFAULT_RULES;
use manyhands_core::worker::governor::limits::Cores;
use manyhands_proto::identity::Identity;

use super::*;
use crate::probe;
use crate::slots::Priority;
use crate::testing::PLAIN_INVITE as INVITE;

fn parse(text: &str) -> Result<RawConfig, ConfigError> {
    RawConfig::parse(text, Path::new("worker.toml"))
}

/// Resolves `text` together with the required keys.
fn resolve(text: &str) -> Result<Config, ConfigError> {
    parse(&format!("invite = \"{INVITE}\"\ndata_dir = \"d\"\n{text}\n")).and_then(Config::new)
}

/// Asserts that parsing `text` fails with a message that starts with `expected`.
fn check(text: &str, expected: &str) {
    let message = parse(text).unwrap_err().to_string();
    assert!(message.starts_with(expected), "{message}");
}

#[test]
fn omitted_keys_get_defaults() {
    let config = resolve("").unwrap();
    assert_eq!(config.projects[0].invite.to_string(), INVITE);
    assert_eq!(config.slots, probe::cores());
    assert_eq!(config.checkpoint_interval, Span::seconds(30));
    assert_eq!(config.checkpoint_upload_bytes_max, 16 << 20);
    assert_eq!(config.fault, None);
}

#[test]
fn every_key_is_parsed() {
    let text = "nickname = \"attic\"\nslots = 3\npriority = \"inherited\"\n\
        slot_memory = \"256 MiB\"\ncache_max = \"1 GiB\"\ncheckpoint_interval = \"5 s\"\n\
        checkpoint_upload_max = \"1 MiB\"\ndrain_grace = \"2 s\"\ncore_watts = 9\nlan = false\n\
        choose_after = \"7 min\"\nuntil_idle = \"5 min\"\nfault = \"lie\"\n\
        [page]\nlisten = \"127.0.0.1:7655\"\n\
        [peers]\nmode = \"full\"\nlisten = \"0.0.0.0:7655\"\nupload_max = \"1 MiB\"\n";
    let config = resolve(text).unwrap();
    let project = ProjectConfig {
        invite: INVITE.parse().unwrap(),
        share: 1,
        name: String::new(),
        native: None,
    };
    let expected = Config {
        projects: vec![project],
        is_exclusive: true,
        data_dir: "d".into(),
        nickname: "attic".into(),
        slots: NonZeroU32::new(3).unwrap(),
        priority: Priority::Inherited,
        slot_memory_bytes: 256 << 20,
        cache_bytes_max: 1 << 30,
        disk_bytes_max: 4 << 30,
        checkpoint_interval: Span::seconds(5),
        checkpoint_upload_bytes_max: 1 << 20,
        optimising_tier: false,
        drain_grace: Span::seconds(2),
        lan: false,
        choose_after: Some(Span::minutes(7)),
        until_idle: Some(Span::minutes(5)),
        owner: config.owner.clone(),
        always: true, // compute even while the machine is in use
        memory_bytes: config.memory_bytes,
        native_memory_bytes: config.native_memory_bytes,
        core_power: Power::watts(9),
        page: Some("127.0.0.1:7655".parse().unwrap()),
        settings: "d/settings.toml".into(),
        sharing: Sharing {
            mode: Mode::Full,
            listen: Some("0.0.0.0:7655".parse().unwrap()),
            upload_limit: UploadLimit::Fixed(NonZeroU64::new(1 << 20).unwrap()),
        },
        fault: Some(Fault::Lie),
    };
    assert_eq!(config, expected);
}

#[test]
fn sample_file_is_valid_and_shows_the_defaults() {
    const SAMPLE: &str = include_str!("../../../deploy/worker.toml");
    let config = Config::new(parse(SAMPLE).unwrap()).unwrap();
    // The commented-out values are the defaults, except for `slot_memory`.
    let uncommented: String = SAMPLE
        .lines()
        .map(|line| match line.strip_prefix("# ").filter(|rest| rest.contains(" = ")) {
            Some(setting) => format!("{setting}\n"),
            None => format!("{line}\n"),
        })
        .collect();
    let explicit = Config::new(parse(&uncommented).unwrap()).unwrap();
    let Config { slot_memory_bytes, native_memory_bytes, .. } = config;
    assert_eq!(Config { slot_memory_bytes, native_memory_bytes, ..explicit }, config);
    assert!(uncommented.contains("\nslot_memory"));
}

#[test]
fn errors_name_file_line_and_key() {
    check("[peers]\nupload_max = \"much\"", "worker.toml:2: upload_max: `much` is not a size");
    check("\nslots = 0", "worker.toml:2: slots: `0` is not \"auto\" or a number from 1 to 1024");
    check("slots = \"many\"", "worker.toml:1: slots: `many` is not");
    check("#\n\ncache_max = 5", "worker.toml:3: cache_max: ");
    check("cache_max = \"5 G\"", "worker.toml:1: cache_max: `5 G` has a missing or unknown unit");
    check("invite = \"http://x\"", "worker.toml:1: invite: an invite must start with");
    check(
        "proxy = \"http://a:b c@d\"",
        "worker.toml:1: proxy: invalid proxy: use http://HOST:PORT",
    );
    check("fault = \"x\"", "worker.toml:1: fault: ");
    check("fault = \"collude\"", "worker.toml:1: fault: ");
    check("slotz = 1", "worker.toml:1: unknown field `slotz`");
    check("slots = ", "worker.toml:1: slots: ");
    check("slots", "worker.toml:1: ");
}

#[test]
fn limits_rules_and_sensors_are_parsed() {
    let text = "[limits]\nidle_after = \"10 min\"\n\
         network_per_day = \"2 GiB\"\ndisk_per_day = \"9 GiB\"\n\
         [limits.in_use]\ncores = 1\ncpu = 30\n\
         [limits.idle]\ncores = \"50 %\"\nmemory = \"1 GiB\"\n\
         [sensors]\nprice = \"/run/price\"\n\
         [rules]\ncall = \"\"\nbattery = 'when battery < 50 pause'\n\
         expensive = 'when sensor \"price\" > 1 pause'\n";
    let policy = resolve(text).unwrap().owner;
    let limits = policy.limits;
    assert_eq!(limits.idle_after, Span::minutes(10));
    assert_eq!(limits.network_day_bytes, Some(2 << 30));
    assert_eq!(limits.disk_day_bytes, Some(9 << 30));
    assert_eq!((limits.in_use.cores, limits.in_use.cpu_percent), (Cores::Count(1), 30));
    assert_eq!((limits.idle.cores, limits.idle.memory_bytes), (Cores::Percent(50), 1 << 30));
    let rules: Vec<String> =
        policy.rules.iter().map(|rule| format!("{}: {rule}", rule.name())).collect();
    assert_eq!(rules.len(), DEFAULT_RULES.len(), "one rule disabled and one added");
    assert!(rules.contains(&"battery: when battery < 50 pause".to_owned()), "{rules:?}");
    assert!(!rules.iter().any(|rule| rule.starts_with("call")), "{rules:?}");
    assert_eq!(policy.sensors, [("price".into(), "/run/price".into())].into());
}

#[test]
fn always_omits_the_default_rules() {
    let text = "always = true\n[rules]\nheat = \"when temperature > 90 pause\"\n";
    let policy = resolve(text).unwrap().owner;
    assert_eq!(policy.limits.in_use, policy.limits.idle);
    assert!(!policy.limits.yields); // does not leave cores to other programs
    assert_eq!(policy.rules.iter().map(|rule| &**rule.name()).collect::<Vec<_>>(), ["heat"]);
}

#[test]
fn until_idle_implies_always_and_inherited_priority() {
    let summarize = |text: &str| {
        let config = resolve(text).unwrap();
        (config.priority, config.owner.limits.yields, config.owner.rules.is_empty())
    };
    assert_eq!(summarize(""), (Priority::Lowest, true, false));
    assert_eq!(summarize("until_idle = \"10 min\""), (Priority::Inherited, false, true));
    let overridden = "until_idle = \"10 min\"\nalways = false\npriority = \"lowest\"";
    assert_eq!(summarize(overridden), (Priority::Lowest, true, false));
}

#[test]
fn rule_errors_name_line_and_column() {
    check(
        "slots = 1\n[rules]\nheat = \"when temprature > 80 pause\"\n",
        "worker.toml:3:14: the rule `heat`: unknown condition `temprature`",
    );
    check(
        "[rules]\nheat = 'when temperature > 80 pause until < 90'\n",
        "worker.toml:2:43: the rule `heat`: after `> 80 °C`, write `until < 80 °C`",
    );
    check(
        "[rules]\nlong = \"\"\"\n  when on battery\n    or else pause\"\"\"\n",
        "worker.toml:4:8: the rule `long`: expected `unknown`, found `else`",
    );
    check(
        "[rules]\na = '''when 25:00-26:00 pause'''\n",
        "worker.toml:2:13: the rule `a`: `25:00` is not a time of day",
    );
    check(
        "[rules]\na = 'when sensor \"price\" > 3 pause'\n",
        "worker.toml:2:18: the rule `a`: unknown sensor \"price\"",
    );
    check("[rules]\nheat = 5\n", "worker.toml:2: heat: ");
    check(
        "[limits.idle]\ncores = \"101 %\"\n",
        "worker.toml:2: cores: `101 %` is not a percentage",
    );
    check("[limits.idle]\ncores = -1\n", "worker.toml:2: cores: `-1` is not between 0 and 4096");
    check("[limits.idle]\ncors = 1\n", "worker.toml:2: unknown field `cors`");
}

#[test]
fn out_of_range_values_are_rejected() {
    let check = |line: &str, expected: &str| {
        let error = resolve(line).unwrap_err();
        assert!(matches!(error, ConfigError::OutOfBounds { key, .. } if key == expected), "{line}");
    };
    check(&format!("nickname = \"{}\"", "x".repeat(129)), "nickname");
    check("nickname = \"a\\u0007\"", "nickname");
    check("slot_memory = \"1 KiB\"", "slot_memory");
    check("cache_max = \"0 B\"", "cache_max");
    check("checkpoint_interval = \"0 s\"", "checkpoint_interval");
    check("drain_grace = \"2 h\"", "drain_grace");
    check("core_watts = 0", "core_watts");
    check("[page]\nlisten = \"0.0.0.0:7655\"", "page.listen");
    check("until_idle = \"0 s\"", "until_idle");
    check("until_idle = \"169 h\"", "until_idle");
    check("[limits]\nidle_after = \"25 h\"", "limits.idle_after");
    check("[limits.idle]\ncpu = 0", "limits.idle.cpu");
    check("[limits.in_use]\ncpu = 101", "limits.in_use.cpu");
    check("[peers]\nlisten = \"0.0.0.0:80\"", "peers.listen");
    check("[peers]\nupload_max = \"1 KiB\"", "peers.upload_max");
    check("[peers]\nupload_max = \"0 B\"", "peers.upload_max");
    check("[rules]\n\"\" = \"when in call pause\"", "rules and sensors");
}

#[test]
fn invite_is_required() {
    let error = Config::new(RawConfig::default()).unwrap_err();
    assert!(matches!(error, ConfigError::Missing { key: "invite", .. }));
}

#[test]
fn native_jobs_need_a_scientists_key_in_the_projects_own_table() {
    let [coordinator, scientist] = [1, 2].map(|seed| Identity::from_seed(&[seed; 32]).public_key());
    let project =
        format!("[[project]]\ninvite = 'manyhands://grid.example.org:7654/#{coordinator}'\n");
    let native = |table: &str| {
        let raw: RawConfig = toml::from_str(&format!("data_dir = 'a'\n{project}{table}")).unwrap();
        Config::new(raw).map(|mut config| config.projects.remove(0).native)
    };
    let listing = |key| format!("[project.native]\nsigners = [' {key}']");
    assert_eq!(native("").unwrap(), None);
    assert_eq!(native("[project.native]\nsigners = []").unwrap(), None);
    assert_eq!(native(&listing(scientist)).unwrap().unwrap().signers, [scientist]);
    let error = native(&listing(coordinator)).unwrap_err().to_string();
    assert!(error.contains("not the coordinator's"), "{error}");
}

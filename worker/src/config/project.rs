//! The `[[project]]` tables: the projects that a machine computes for, and their shares.

use std::str::FromStr;

use manyhands_core::schedule::share::SHARE_MAX;
use manyhands_proto::invite::Invite;
use serde::{Deserialize, Deserializer};

use super::bounds::{check_name, require};
use super::error::ConfigError;
use super::native::{NativeSettings, RawNative};
use super::quantity::StringVisitor;
use crate::data_folder::coordinator_name;

/// The maximum number of projects on one machine. Each costs a stream, a database and a cache.
pub const PROJECTS_MAX: usize = 16;

/// One `[[project]]` table.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RawProject {
    /// The invite from the coordinator's operator.
    #[serde(deserialize_with = "invite")]
    pub invite: Invite,
    /// The project's relative share of this machine's time. With 0, it runs only when no other
    /// project has work. Default: 1.
    pub share: Option<u32>,
    /// A display name. Default: the coordinator's address.
    pub name: Option<String>,
    /// Allows native jobs of some of the project's scientists. Default: none.
    pub native: Option<RawNative>,
}

/// One project's validated settings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProjectConfig {
    /// The coordinator to work for.
    pub invite: Invite,
    /// The project's relative share of this machine's time.
    pub share: u32,
    /// The configured display name; may be empty.
    pub name: String,
    /// The native jobs that may run, if any.
    pub native: Option<NativeSettings>,
}

impl ProjectConfig {
    /// The configured name, or else the coordinator's address.
    #[must_use]
    pub fn name(&self) -> String {
        if self.name.is_empty() { self.invite.endpoint().to_string() } else { self.name.clone() }
    }
}

impl RawProject {
    /// A project with the default share and name.
    #[must_use]
    pub const fn new(invite: Invite) -> Self {
        Self { invite, share: None, name: None, native: None }
    }
}

impl From<ProjectConfig> for RawProject {
    fn from(ProjectConfig { invite, share, name, native }: ProjectConfig) -> Self {
        Self { invite, share: Some(share), name: Some(name), native: native.map(Into::into) }
    }
}

/// Validates the projects from either the single `invite` or the `[[project]]` tables.
pub(super) fn resolve(
    invite: Option<Invite>,
    raw: Vec<RawProject>,
) -> Result<Vec<ProjectConfig>, ConfigError> {
    let is_unambiguous = invite.is_none() || raw.is_empty();
    require(
        "invite",
        is_unambiguous,
        "cannot be combined with [[project]]; move it into a [[project]] table",
    )?;
    require("project", raw.len() <= PROJECTS_MAX, "at most 16 projects are allowed")?;
    let raw = invite.map(RawProject::new).into_iter().chain(raw);
    let mut projects: Vec<ProjectConfig> = Vec::new();
    for RawProject { invite, share, name, native } in raw {
        let (share, name) = (share.unwrap_or(1), name.unwrap_or_default());
        require("share", share <= SHARE_MAX, "must be at most 1000000")?;
        check_name("name", &name)?;
        let is_new = projects.iter().all(|other| !same_coordinator(&other.invite, &invite));
        require("project", is_new, "each coordinator may be listed only once")?;
        let native = native.map_or(Ok(None), |native| native.resolve(&invite))?;
        projects.push(ProjectConfig { invite, share, name, native });
    }
    if projects.is_empty() {
        let hint = "provide a coordinator's invite in the settings file or with --join";
        return Err(ConfigError::Missing { key: "invite", hint });
    }
    Ok(projects)
}

/// Whether two invites name the same coordinator.
pub(super) fn same_coordinator(one: &Invite, other: &Invite) -> bool {
    coordinator_name(one) == coordinator_name(other)
}

pub(super) fn invite<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Invite, D::Error> {
    deserializer.deserialize_str(StringVisitor("an invite", Invite::from_str))
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::config::{Config, RawConfig};
    use crate::testing::PLAIN_INVITE as PLAIN;

    fn config(text: &str) -> Result<Config, ConfigError> {
        RawConfig::parse(&format!("data_dir = \"d\"\n{text}"), Path::new("w.toml"))
            .and_then(Config::new)
    }

    fn project(invite: &str, extra: &str) -> String {
        format!("[[project]]\ninvite = \"{invite}\"\n{extra}\n")
    }

    #[test]
    fn parses_one_or_several_projects() {
        let one = config(&format!("invite = \"{PLAIN}\"")).unwrap().projects;
        assert_eq!(one.len(), 1);
        assert_eq!((one[0].share, one[0].name()), (1, "127.0.0.1:7654".to_owned()));
        let text = project(PLAIN, "share = 3\nname = \"primes\"")
            + &project(&random_invite(), "share = 0");
        let two = config(&text).unwrap().projects;
        assert_eq!((two[0].share, two[0].name()), (3, "primes".to_owned()));
        assert_eq!((two[1].share, two[1].name()), (0, "grid.example.org:7654".to_owned()));
    }

    fn random_invite() -> String {
        let key = manyhands_proto::identity::Identity::generate().unwrap().public_key();
        format!("manyhands://grid.example.org:7654/#{key}")
    }

    #[test]
    fn invalid_projects_are_rejected() {
        let check = |text: &str, expected: &str| {
            let message = config(text).unwrap_err().to_string();
            assert!(message.starts_with(expected), "{message}");
        };
        let both = format!("invite = \"{PLAIN}\"\n{}", project(&random_invite(), ""));
        check(&both, "invite: cannot be combined with [[project]]");
        let duplicate = project(PLAIN, "").repeat(2);
        check(&duplicate, "project: each coordinator may be listed only once");
        check(&project(PLAIN, "share = 1000001"), "share: must be at most 1000000");
        check(&project(PLAIN, "share = -1"), "w.toml:4: share: ");
        check(&project(PLAIN, "shares = 1"), "w.toml:4: unknown field `shares`");
        check(&project(PLAIN, "name = \"a\\u0007\""), "name: must be at most 128 bytes");
        check("[[project]]\nshare = 1", "w.toml:2: missing field `invite`");
        let many: String = (0..17).map(|_| project(&random_invite(), "")).collect();
        check(&many, "project: at most 16 projects are allowed");
        check("", "`invite` is not set");
    }

    #[test]
    fn extra_invites_replace_a_single_invite_and_merge_into_project_tables() {
        let merged = |text: &str, invites: &[&str]| {
            let mut raw = RawConfig::parse(text, Path::new("w.toml")).unwrap();
            raw.join(invites.iter().map(|invite| invite.parse().unwrap()).collect());
            raw.data_dir = Some("d".into());
            let projects = Config::new(raw).unwrap().projects;
            projects.iter().map(|it| (it.invite.to_string(), it.share)).collect::<Vec<_>>()
        };
        let (one, other) = (random_invite(), random_invite());
        let file = format!("invite = \"{one}\"");
        assert_eq!(merged(&file, &[]), [(one.clone(), 1)]);
        assert_eq!(merged(&file, &[&other]), [(other.clone(), 1)]);
        let file = project(&one, "share = 5");
        let both = [(one.clone(), 5), (other.clone(), 1)];
        assert_eq!(merged(&file, &[&other]), both);
        assert_eq!(merged(&file, &[&other, &one]), both);
    }
}

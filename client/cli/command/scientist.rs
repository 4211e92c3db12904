//! `manyhands scientist`: show or change one scientist's role, share and quotas.

use bytes::Bytes;
use clap::{Args, ValueEnum};
use manyhands::quantity::{QuantityError, Size};
use manyhands_console::failure::Failure;
use manyhands_console::listing::{SHORT_KEY_CHARS, key_text};
use manyhands_console::terminal::{Style, plain};
use manyhands_proto::identity::PublicKey;
use manyhands_proto::internal::WireAdminRole;
use manyhands_proto::v1;

use super::scientists::{list, role, usage};
use crate::context::Context;
use crate::operator::GridArgs;

/// The argument value that removes a quota.
const NONE: &str = "none";

/// Show or change a scientist's role, share and quotas
///
/// Scientists with pending work get CPU time in proportion to their shares. A quota applies to all
/// of a scientist's jobs together.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands scientist ada --share 2 --stored '50 GB' \
                        --data /var/lib/manyhands-coordinator")]
pub(crate) struct Scientist {
    /// The scientist's name, key or key prefix
    #[arg(value_name = "NAME-OR-KEY")]
    name_or_key: String,
    #[command(flatten)]
    grid: GridArgs,
    /// Administrative role; `none` removes it
    #[arg(long, value_enum, value_name = "ROLE")]
    role: Option<Role>,
    /// Share of CPU time: 2 gets twice as much as 1, and 0 gets only idle capacity
    #[arg(long, value_name = "N")]
    share: Option<u32>,
    /// Maximum number of open jobs, or `none` for no limit
    #[arg(long, value_name = "N|none", value_parser = parse_count)]
    jobs: Option<v1::Bound>,
    /// Maximum number of units in progress, or `none` for no limit
    #[arg(long, value_name = "N|none", value_parser = parse_count)]
    units: Option<v1::Bound>,
    /// Maximum storage on the coordinator, such as "50 GB", or `none` for no limit
    #[arg(long, value_name = "SIZE|none", value_parser = parse_size)]
    stored: Option<v1::Bound>,
    /// Print JSON
    #[arg(long)]
    json: bool,
}

/// An administrative role.
#[derive(Clone, Copy, Debug, ValueEnum)]
enum Role {
    /// View hosts, scientists, invites and the audit log
    Look,
    /// Also manage hosts, scientists, invites and all jobs
    Operate,
    /// Also grant roles, and fetch any job's results
    Own,
    /// Remove the role
    None,
}

impl From<Role> for WireAdminRole {
    fn from(role: Role) -> Self {
        match role {
            Role::Look => Self::VIEWER,
            Role::Operate => Self::OPERATOR,
            Role::Own => Self::OWNER,
            Role::None => Self::Unspecified,
        }
    }
}

impl Scientist {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let session = self.grid.session(context).await?;
        let mut scientist = find(list(&session).await?, &self.name_or_key)?;
        let request = v1::AllotRequest {
            key: scientist.key.clone(),
            share: self.share,
            jobs_max: self.jobs,
            units_max: self.units,
            stored_bytes_max: self.stored,
        };
        let no_change = v1::AllotRequest { key: scientist.key.clone(), ..Default::default() };
        if let Some(role) = self.role {
            let rank = WireAdminRole::from(role);
            let request = v1::AppointRequest { key: scientist.key.clone(), rank: rank.into() };
            session.admin().appoint(request).await?;
            scientist.set_rank(rank);
        }
        if request != no_change {
            scientist.set_quota(session.admin().allot(request).await?.into_inner());
        }
        if self.json {
            return context
                .terminal
                .json(&manyhands_console::listing::ScientistRow::from(scientist));
        }
        let [share, jobs, units, stored] = usage(&scientist);
        let fields = [
            ("name", plain(&scientist.name)),
            ("key", key_text(&scientist.key)),
            ("role", role(&scientist)),
            ("share", share),
            ("open jobs", jobs),
            ("active units", units),
            ("stored", stored),
        ];
        for (name, value) in fields {
            let name = Style::Faint.paint(&format!("{name:<13}"), context.terminal);
            context.terminal.line(&format!("{name} {value}"))?;
        }
        Ok(())
    }
}

/// Finds a scientist by name, key or key prefix. A full key takes precedence over names, so that a
/// scientist cannot impersonate another by using that key as a name.
pub(super) fn find(scientists: Vec<v1::Scientist>, query: &str) -> Result<v1::Scientist, Failure> {
    let key = query.parse::<PublicKey>().map(|key| Bytes::copy_from_slice(key.as_bytes()));
    if let Ok(key) = key
        && let Some(owner) = scientists.iter().find(|scientist| scientist.key == key)
    {
        return Ok(owner.clone());
    }
    let has_prefix = |key: &str| query.len() >= SHORT_KEY_CHARS && key.starts_with(query);
    let is_match = |it: &v1::Scientist| it.name == query || has_prefix(&key_text(&it.key));
    let mut matches: Vec<_> = scientists.into_iter().filter(is_match).collect();
    let query = plain(query);
    match (matches.pop(), matches.as_slice()) {
        (Some(scientist), []) => Ok(scientist),
        (None, _) => Err(Failure::bad_input(format!("no scientist has the name or key `{query}`"))
            .hint("`manyhands scientists` lists them")),
        (Some(last), others) => {
            let keys: Vec<String> =
                others.iter().chain([&last]).map(|scientist| key_text(&scientist.key)).collect();
            let message = format!(
                "`{query}` matches several scientists, with the keys {}",
                keys.join(" and ")
            );
            Err(Failure::bad_input(message).hint("pass the full key instead"))
        }
    }
}

fn parse_count(text: &str) -> Result<v1::Bound, String> {
    if text == NONE {
        return Ok(v1::Bound { max: None });
    }
    let invalid = |_| format!("expected a whole number or `{NONE}`");
    text.parse::<u32>().map(|max| v1::Bound { max: Some(max.into()) }).map_err(invalid)
}

fn parse_size(text: &str) -> Result<v1::Bound, QuantityError> {
    if text == NONE {
        return Ok(v1::Bound { max: None });
    }
    text.parse::<Size>().map(|size| v1::Bound { max: Some(size.bytes) })
}

#[cfg(test)]
mod tests {
    use manyhands_proto::identity::Identity;

    use super::*;

    fn scientist(seed: u8, name: &str) -> v1::Scientist {
        let key = Identity::from_seed(&[seed; 32]).public_key();
        let key = Bytes::copy_from_slice(key.as_bytes());
        v1::Scientist { key, name: name.to_owned(), ..Default::default() }
    }

    fn find(query: &str) -> Result<v1::Scientist, String> {
        let third = key_text(&scientist(3, "").key);
        let all = vec![
            scientist(1, "ada"),
            scientist(2, "bob"),
            scientist(3, "bob"),
            scientist(4, &third),
        ];
        super::find(all, query).map_err(|failure| format!("{failure:?}"))
    }

    #[test]
    fn scientists_are_found_by_name_and_key() {
        assert_eq!(find("ada"), Ok(scientist(1, "ada")));
        let key = key_text(&scientist(2, "").key);
        assert_eq!(find(&key), Ok(scientist(2, "bob")));
        assert_eq!(find(&key[..SHORT_KEY_CHARS]), Ok(scientist(2, "bob")));
        assert!(
            find(&key[..SHORT_KEY_CHARS - 1]).unwrap_err().contains("no scientist has the name")
        );
    }

    #[test]
    fn ambiguous_name_error_lists_both_keys() {
        let error = find("bob").unwrap_err();
        let keys = [2, 3].map(|seed| key_text(&scientist(seed, "").key));
        assert!(keys.iter().all(|key| error.contains(key)), "{error}");
        // A full key finds its owner, even though scientist 4 uses that key as a name.
        assert_eq!(find(&keys[1]), Ok(scientist(3, "bob")));
        assert!(find(&keys[1][..SHORT_KEY_CHARS]).is_ok());
    }

    #[test]
    fn quotas_are_parsed() {
        assert_eq!(parse_count("10"), Ok(v1::Bound { max: Some(10) }));
        assert_eq!(
            (parse_count("none"), parse_size("none")),
            (Ok(v1::Bound::default()), Ok(v1::Bound::default()))
        );
        assert_eq!(parse_size("50 GB"), Ok(v1::Bound { max: Some(50_000_000_000) }));
        assert!(parse_count("-1").unwrap_err().contains("or `none`"));
        assert!(parse_size("50").is_err());
    }
}

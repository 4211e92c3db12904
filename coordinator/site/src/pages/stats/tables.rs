//! The export's rows: the named volunteers, teams and listed hosts that have credit, the deleted
//! ones, and the project's totals.

use std::collections::{BTreeMap, BTreeSet};

use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::VolunteerId;
use manyhands_core::base::limits::PAGE_MAX;
use manyhands_core::base::time::Timestamp;
use manyhands_core::host::Host;
use manyhands_core::store::Store as _;
use serde_json::{Value, json};
use tonic::Status;

use crate::community::deletions::{self, Kind};
use crate::community::statistics::{self, Credit, credits};
use crate::community::totals::DAY_MS;
use crate::community::{Profile, accounts};
use crate::{SiteState, background};

/// A row's fields, in the order of BOINC's export.
pub(super) type Row = Vec<(&'static str, Value)>;

type Members = BTreeMap<VolunteerId, (Profile, Credit)>;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Table {
    Totals,
    Users,
    Teams,
    Hosts,
    DeletedUsers,
    DeletedHosts,
}

impl Table {
    pub(super) const ALL: [Self; 6] = [
        Self::Totals,
        Self::Users,
        Self::Teams,
        Self::Hosts,
        Self::DeletedUsers,
        Self::DeletedHosts,
    ];

    /// The file's name without its extension.
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Totals => "tables",
            Self::Users => "user",
            Self::Teams => "team",
            Self::Hosts => "host",
            Self::DeletedUsers => "user_deleted",
            Self::DeletedHosts => "host_deleted",
        }
    }

    /// The XML root element, and the element around each row.
    pub(super) fn elements(self) -> (&'static str, Option<&'static str>) {
        match self {
            Self::Totals => ("tables", None),
            Self::Users => ("users", Some("user")),
            Self::Teams => ("teams", Some("team")),
            Self::Hosts => ("hosts", Some("host")),
            Self::DeletedUsers => ("users_deleted", Some("user")),
            Self::DeletedHosts => ("hosts_deleted", Some("host")),
        }
    }
}

pub(super) async fn read(
    site: &SiteState,
    table: Table,
    now: Timestamp,
) -> Result<Vec<Row>, Status> {
    // An export cannot be recalled, so it does not wait for the background task to apply erasures.
    background::apply_account_changes(site).await?;
    let export = Export { site, now };
    Ok(match table {
        Table::Totals => vec![export.totals().await?],
        Table::Users => export.users(&export.members().await?),
        Table::Teams => export.teams(&export.members().await?),
        Table::Hosts => export.hosts(&export.members().await?).await?,
        Table::DeletedUsers => export.deleted(Kind::Volunteer).await?,
        Table::DeletedHosts => export.deleted(Kind::Host).await?,
    })
}

struct Export<'a> {
    site: &'a SiteState,
    now: Timestamp,
}

impl Export<'_> {
    async fn members(&self) -> Result<Members, Status> {
        let now = self.now;
        self.site.community.read(move |db| statistics::members(db, now)).await
    }

    async fn deleted_ids(&self, kind: Kind) -> Result<Vec<u64>, Status> {
        let now = self.now;
        self.site.community.read(move |db| deletions::recent(db, kind, now)).await
    }

    /// Visits the hosts that are not erased. Other queries can run between two pages.
    async fn for_each_host(&self, mut visit: impl FnMut(&Host)) -> Result<(), Status> {
        let mut after = None;
        loop {
            let page = self.site.read_store(move |store| store.hosts(after, PAGE_MAX)).await?;
            let Some(last) = page.last() else { return Ok(()) };
            after = Some(last.id);
            page.iter().filter(|host| !host.is_forgotten()).for_each(&mut visit);
        }
    }

    fn credit(&self, Credit { total, recent }: Credit) -> Row {
        vec![
            ("total_credit", json!(total)),
            ("expavg_credit", json!(recent)),
            ("expavg_time", json!(self.now.0 / 1_000)),
        ]
    }

    /// BOINC's cross-project id. This one is specific to the project, so it links no accounts.
    fn cpid(&self, kind: Kind, id: u64) -> (&'static str, Value) {
        let (field, kind) = match kind {
            Kind::Volunteer => ("cpid", "user"),
            Kind::Host => ("host_cpid", "host"),
        };
        let text = format!("{} {kind} {id}", self.site.info.identity.public_key());
        (field, json!(format!("{:.32}", Digest::of(text.as_bytes()).to_string())))
    }

    /// As in BOINC, these cover everybody with credit, exported or not, except the erased.
    async fn totals(&self) -> Result<Row, Status> {
        let mut owners = BTreeSet::new();
        let mut hosts = 0_u64;
        self.for_each_host(|host| {
            owners.insert(host.owner());
            hosts += u64::from(host.credit.0 > 0);
        })
        .await?;
        let mut users = self.site.community.read(statistics::credited).await?;
        users.retain(|(id, _)| owners.contains(id));
        Ok(vec![
            ("update_time", json!(self.now.0 / 1_000)),
            ("nusers_total", json!(users.len())),
            ("nteams_total", json!(self.teams(&self.members().await?).len())),
            ("nhosts_total", json!(hosts)),
            ("nusers_deleted_total", json!(self.deleted_ids(Kind::Volunteer).await?.len())),
            ("nhosts_deleted_total", json!(self.deleted_ids(Kind::Host).await?.len())),
            ("total_credit", json!(credits(users.iter().map(|(_, credit)| credit).sum()))),
        ])
    }

    fn users(&self, members: &Members) -> Vec<Row> {
        let row = |(id, (Profile { name, team }, credit)): (&VolunteerId, &(Profile, Credit))| {
            let mut row =
                vec![("id", json!(id.0)), ("name", json!(name)), ("create_time", json!(0))];
            row.extend(self.credit(*credit));
            row.push(self.cpid(Kind::Volunteer, id.0));
            row.extend((!team.is_empty()).then(|| ("teamid", json!(team_id(team)))));
            row
        };
        members.iter().filter(|(_, member)| is_exported(member)).map(row).collect()
    }

    fn teams(&self, members: &Members) -> Vec<Row> {
        let mut teams = BTreeMap::<&str, Team>::new();
        for (id, member @ (profile, credit)) in members {
            let team = teams.entry(&profile.team).or_default();
            team.credit.total += credit.total;
            team.credit.recent += credit.recent;
            team.members += 1;
            team.founder = team.founder.or_else(|| is_exported(member).then_some(*id));
        }
        teams.retain(|name, team| !name.is_empty() && team.credit.total > 0.0);
        let row = |(name, team): (&str, Team)| {
            let mut row =
                vec![("id", json!(team_id(name))), ("type", json!(0)), ("name", json!(name))];
            row.push(("userid", json!(team.founder.map_or(0, |id| id.0))));
            row.extend(self.credit(team.credit));
            row.extend([("create_time", json!(0)), ("nusers", json!(team.members))]);
            row
        };
        teams.into_iter().map(row).collect()
    }

    async fn hosts(&self, members: &Members) -> Result<Vec<Row>, Status> {
        let listed = self.site.community.read(|db| accounts::computers(db, true)).await?;
        let listed = BTreeSet::from_iter(listed);
        let mut rows = Vec::new();
        self.for_each_host(|host| {
            if listed.contains(&host.id) && host.credit.0 > 0 {
                rows.push(self.host(host, members));
            }
        })
        .await?;
        Ok(rows)
    }

    /// A host's recent credit is not stored, so it is 0. Its last contact is rounded down to the
    /// day, or polling the export would show when the machine is on.
    fn host(&self, host: &Host, members: &Members) -> Row {
        let owner = members.get(&host.owner()).filter(|(profile, _)| !profile.name.is_empty());
        let mut row = vec![("id", json!(host.id.0))];
        row.extend(owner.map(|_| ("userid", json!(host.owner().0))));
        row.extend(self.credit(Credit { total: credits(host.credit.0), recent: 0.0 }));
        row.extend([
            ("p_vendor", json!("")),
            ("p_model", json!(host.capabilities.isa)),
            ("os_name", json!(host.capabilities.os)),
            ("os_version", json!("")),
            ("create_time", json!(0)),
            ("rpc_time", json!(host.seen_at.0 / DAY_MS * DAY_MS / 1_000)),
            ("ncpus", json!(host.capabilities.slots)),
            self.cpid(Kind::Host, host.id.0),
        ]);
        row
    }

    async fn deleted(&self, kind: Kind) -> Result<Vec<Row>, Status> {
        let ids = self.deleted_ids(kind).await?;
        Ok(ids.into_iter().map(|id| vec![("id", json!(id)), self.cpid(kind, id)]).collect())
    }
}

#[derive(Default)]
struct Team {
    credit: Credit,
    members: u64,
    /// Teams have no founders here, so this is the exported member with the lowest id.
    founder: Option<VolunteerId>,
}

fn is_exported((profile, credit): &(Profile, Credit)) -> bool {
    !profile.name.is_empty() && credit.total > 0.0
}

/// A team is only a name, so its id is a hash: a positive 32-bit integer, as in BOINC.
fn team_id(name: &str) -> u32 {
    let [a, b, c, d, ..] = Digest::of(name.as_bytes()).0;
    (u32::from_le_bytes([a, b, c, d]) >> 1).max(1)
}

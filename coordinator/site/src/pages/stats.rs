//! The export for statistics sites: volunteers, teams and hosts, in the XML format of BOINC's
//! `db_dump` and as JSON. It has only named volunteers, teams, and the computers that their owners
//! have listed.

use std::collections::BTreeMap;
use std::io::{self, Write};

use axum::response::IntoResponse as _;
use flate2::Compression;
use flate2::write::GzEncoder;
use http::header::{ACCESS_CONTROL_ALLOW_ORIGIN, CONTENT_TYPE};
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::VolunteerId;
use manyhands_core::base::limits::PAGE_MAX;
use manyhands_core::store::Store as _;
use serde_json::{Map, Value, json};
use tokio::runtime::Handle;
use tonic::Status;

use crate::community::statistics::{self, Credit, credits};
use crate::community::totals::{self, ALL_VOLUNTEERS, Period};
use crate::community::{Profile, accounts};
use crate::{Context, PageResult, SiteState, clock, download};

/// A row's fields, in the order of BOINC's export.
type Row = Vec<(&'static str, Value)>;

pub(crate) async fn file(cx: &Context) -> PageResult {
    let name = cx.field("name");
    let (table, format, media_type) = match name.split_once('.') {
        Some((table @ ("user" | "team" | "host"), "gz")) => {
            (table, Format::Gzip, "application/gzip")
        }
        Some(("tables", "xml")) => ("tables", Format::Xml, "application/xml"),
        Some((table @ ("tables" | "user" | "team" | "host"), "json")) => {
            (table, Format::Json, "application/json")
        }
        _ => return Err(cx.not_found()),
    };
    let table = table.to_owned();
    let body = download::generate(cx, name, move |site, out| {
        let rows = Handle::current().block_on(read(site, &table))?;
        match format {
            Format::Xml => write_xml(&table, &rows, out)?,
            Format::Json => write_json(&table, rows, out)?,
            Format::Gzip => {
                let mut out = io::BufWriter::new(GzEncoder::new(out, Compression::fast()));
                write_xml(&table, &rows, &mut out)?;
                out.into_inner().map_err(io::IntoInnerError::into_error)?.finish()?;
            }
        }
        Ok(())
    })?;
    Ok(([(CONTENT_TYPE, media_type), (ACCESS_CONTROL_ALLOW_ORIGIN, "*")], body).into_response())
}

#[derive(Clone, Copy)]
enum Format {
    Xml,
    Gzip,
    Json,
}

struct Export<'a> {
    site: &'a SiteState,
    members: BTreeMap<VolunteerId, (Profile, Credit)>,
    now_s: u64,
}

async fn read(site: &SiteState, table: &str) -> Result<Vec<Row>, Status> {
    let now = clock::now();
    let members = site.community.read(move |db| statistics::members(db, now)).await?;
    let export = Export { site, members, now_s: now.0 / 1_000 };
    Ok(match table {
        "user" => export.users(),
        "team" => export.teams(),
        "host" => export.hosts().await?,
        _ => {
            let all =
                site.community.read(|db| totals::get(db, ALL_VOLUNTEERS, Period::ALL)).await?;
            vec![vec![
                ("update_time", json!(export.now_s)),
                ("nusers_total", json!(export.users().len())),
                ("nteams_total", json!(export.teams().len())),
                ("nhosts_total", json!(export.hosts().await?.len())),
                ("total_credit", json!(credits(all.credit.0))),
            ]]
        }
    })
}

impl Export<'_> {
    fn credit(&self, Credit { total, recent }: Credit) -> Row {
        let (total, recent) = (json!(total), json!(recent));
        vec![("total_credit", total), ("expavg_credit", recent), ("expavg_time", json!(self.now_s))]
    }

    /// BOINC's cross-project id. This one is specific to the project, so it links no accounts.
    fn cpid(&self, kind: &str, id: u64) -> Value {
        let text = format!("{} {kind} {id}", self.site.info.identity.public_key());
        json!(format!("{:.32}", Digest::of(text.as_bytes()).to_string()))
    }

    fn users(&self) -> Vec<Row> {
        let named = self.members.iter().filter(|(_, (profile, _))| !profile.name.is_empty());
        let row = |(id, (Profile { name, team }, credit)): (&VolunteerId, &(Profile, Credit))| {
            let mut row =
                vec![("id", json!(id.0)), ("name", json!(name)), ("create_time", json!(0))];
            row.extend(self.credit(*credit));
            row.push(("cpid", self.cpid("user", id.0)));
            row.extend((!team.is_empty()).then(|| ("teamid", json!(team_id(team)))));
            row
        };
        named.map(row).collect()
    }

    fn teams(&self) -> Vec<Row> {
        let mut teams = BTreeMap::<&str, (Credit, u64)>::new();
        for (profile, credit) in self.members.values().filter(|(it, _)| !it.team.is_empty()) {
            let (sum, members) = teams.entry(&profile.team).or_default();
            *sum = Credit { total: sum.total + credit.total, recent: sum.recent + credit.recent };
            *members += 1;
        }
        let row = |(name, (credit, members))| {
            let mut row =
                vec![("id", json!(team_id(name))), ("type", json!(0)), ("name", json!(name))];
            row.extend(self.credit(credit));
            row.extend([("create_time", json!(0)), ("nusers", json!(members))]);
            row
        };
        teams.into_iter().map(row).collect()
    }

    /// A host's recent credit is not stored, so it is 0.
    async fn hosts(&self) -> Result<Vec<Row>, Status> {
        let (listed, mut rows) =
            (self.site.community.read(|db| accounts::computers(db, true)).await?, Vec::new());
        for ids in listed.chunks(PAGE_MAX).map(<[_]>::to_vec) {
            let read = self.site.read_store(move |db| ids.iter().map(|id| db.host(*id)).collect());
            let hosts: Vec<_> = read.await?;
            for host in hosts.into_iter().flatten().filter(|host| !host.is_forgotten()) {
                let owner = self.members.get(&host.owner()).filter(|(it, _)| !it.name.is_empty());
                let mut row = vec![("id", json!(host.id.0))];
                row.extend(owner.map(|_| ("userid", json!(host.owner().0))));
                row.extend(self.credit(Credit { total: credits(host.credit.0), recent: 0.0 }));
                row.extend([
                    ("p_vendor", json!("")),
                    ("p_model", json!(host.capabilities.isa)),
                    ("os_name", json!(host.capabilities.os)),
                    ("os_version", json!("")),
                    ("create_time", json!(0)),
                    ("ncpus", json!(host.capabilities.slots)),
                    ("host_cpid", self.cpid("host", host.id.0)),
                ]);
                rows.push(row);
            }
        }
        Ok(rows)
    }
}

/// A team is only a name, so its id is a hash: a positive 32-bit integer, as in BOINC.
fn team_id(name: &str) -> u32 {
    let [a, b, c, d, ..] = Digest::of(name.as_bytes()).0;
    (u32::from_le_bytes([a, b, c, d]) >> 1).max(1)
}

fn write_json(table: &str, rows: Vec<Row>, out: &mut dyn Write) -> io::Result<()> {
    let object = |row: Row| Map::from_iter(row.into_iter().map(|(key, it)| (key.to_owned(), it)));
    let mut objects: Vec<_> = rows.into_iter().map(object).collect();
    let value = if table == "tables" { json!(objects.pop()) } else { json!(objects) };
    Ok(serde_json::to_writer(out, &value)?)
}

/// Writes one element per line, because many readers of this format parse it by lines.
fn write_xml(table: &str, rows: &[Row], out: &mut dyn Write) -> io::Result<()> {
    let is_list = table != "tables";
    let root = if is_list { format!("{table}s") } else { table.to_owned() };
    writeln!(out, "<?xml version=\"1.0\" encoding=\"utf-8\"?>\n<{root}>")?;
    for row in rows {
        is_list.then(|| writeln!(out, "<{table}>")).transpose()?;
        for (name, value) in row {
            let text = match (value.as_str(), value.as_f64().filter(|_| value.is_f64())) {
                (Some(text), _) => escape(text),
                (None, Some(number)) => format!("{number:.6}"),
                (None, None) => value.to_string(),
            };
            writeln!(out, " <{name}>{text}</{name}>")?;
        }
        is_list.then(|| writeln!(out, "</{table}>")).transpose()?;
    }
    writeln!(out, "</{root}>")
}

/// Escapes everything but plain ASCII, and drops the characters that XML forbids.
fn escape(text: &str) -> String {
    let allowed = text.chars().filter(|c| !c.is_control() && !matches!(c, '\u{fffe}' | '\u{ffff}'));
    let escape = |c: char| match c {
        '&' => "&amp;".to_owned(),
        '<' => "&lt;".to_owned(),
        '>' => "&gt;".to_owned(),
        ' '..='~' => c.to_string(),
        _ => format!("&#{};", u32::from(c)),
    };
    allowed.map(escape).collect()
}

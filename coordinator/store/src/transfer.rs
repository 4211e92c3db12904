//! Copies tables between SQLite and PostgreSQL. Rows are the same in both.

use crate::codec::corrupt;
use crate::sql::{Queries as _, Result, Sql, ToSql, Value};

/// The number of rows per read and per insert.
const PAGE: usize = 500;

/// A table that both databases have.
#[derive(Clone, Copy, Debug)]
pub struct Table {
    /// The table's name.
    pub name: &'static str,
    /// The number of leading columns that form the primary key.
    keys: usize,
    columns: &'static str,
}

const fn table(name: &'static str, keys: usize, columns: &'static str) -> Table {
    Table { name, keys, columns }
}

/// The tables of `coordinator.db`.
#[must_use]
pub fn engine() -> Vec<Table> {
    let columns = "id, name, joined_at, merged_into, link, link_expires_at, recovery, \
                   first_code_by, first_code_until";
    let added = [
        table("blob_reader", 2, "digest, key, at"),
        table("recipient", 2, "unit, host, at"),
        table("uptime", 1, "singleton, intervals"),
    ];
    with_volunteer_columns(columns).chain(added).collect()
}

pub(crate) fn engine_without_access() -> Vec<Table> {
    let columns = "id, name, joined_at, merged_into, link, link_expires_at, recovery";
    with_volunteer_columns(columns).collect()
}

fn with_volunteer_columns(columns: &'static str) -> impl Iterator<Item = Table> {
    let update =
        move |old: Table| if old.name == "volunteer" { Table { columns, ..old } } else { old };
    engine_without_accounts().into_iter().map(update)
}

pub(crate) fn engine_without_accounts() -> Vec<Table> {
    let job = table("job", 1, "id, manifest, submitter, state, body, stored_bytes, unindexed");
    let others = ENGINE.into_iter().filter(|table| table.name != job.name);
    [job, table("result", 2, "key, unit, inputs")].into_iter().chain(others).collect()
}

/// The tables of `coordinator.db` before it had an index of results. `read.rs` explains the names.
pub const ENGINE: [Table; 16] = [
    table("job", 1, "id, manifest, submitter, state, body, stored_bytes"),
    table("unit", 1, "id, state, ready_at, turn_host, draw_at, body"),
    table(
        "host",
        1,
        "id, key, next_deadline_at, volunteer, compared, seen_at, body, block, forgotten",
    ),
    table("volunteer", 1, "id, name, joined_at"),
    table("invite", 1, "token, body, volunteer"),
    table("account", 1, "key, body"),
    table("ledger", 1, "seq, unit, number, host, volunteer, kind, amount, at, chain"),
    table("voucher", 2, "job, host, volunteer, replicas, credit"), // credit per job and host
    table("vouched", 2, "host, unit"),                             // each host's votes
    table("part", 2, "job, host, believed, sampled, audited"),     // audit counts per job and host
    table("evidence", 1, "host, body"),
    table("dispute", 1, "unit, due_at, body"),
    table("called", 2, "unit, host"), // hosts notified of a dispute question
    table("act", 1, "number, at, \"by\", what, scientist"), // the audit log
    table("links", 1, "job, body"),   // job dependencies
    table("update_queue", 1, "id, body"),
];

/// The tables of `site.db`.
#[must_use]
pub fn site() -> Vec<Table> {
    let columns = "job, destination, submitted_at, knows_failures, blocked_at, stall_sent_at, \
                   tries, retry_at, error";
    site_without_subscriptions().into_iter().chain([table("subscription", 2, columns)]).collect()
}

pub(crate) fn site_without_subscriptions() -> Vec<Table> {
    let added = [table("deletion", 2, "kind, id, at"), table("deletion_backfill", 1, "at")];
    site_without_deletions().into_iter().chain(added).collect()
}

pub(crate) fn site_without_deletions() -> Vec<Table> {
    let added = [
        table("merged", 1, "volunteer, owner"),
        table("computer", 1, "host, name, is_listed"),
        table("showcase", 1, "job, title, summary, link, picture"),
    ];
    SITE.into_iter().chain(added).collect()
}

/// The tables of `site.db` in its first format.
pub const SITE: [Table; 6] = [
    table("profile", 1, "volunteer, name, team"),
    table("published", 1, "job"),
    table("paper", 1, "job, title, address, at"),
    table("summed", 1, "rows"), // the number of ledger rows in the totals
    table("work", 2, "period, volunteer, credit, results"),
    table("helped", 2, "volunteer, job, credit, results"), // totals per volunteer and job
];

/// The table of `blobs.db`.
pub const OBJECTS: Table = table("object", 1, "name, digest, bytes, state, unused_since");

impl Table {
    /// Replaces the rows in `to` with those in `from`, and checks that the row counts match. The
    /// caller provides the transactions.
    pub fn copy(&self, from: &dyn Sql, to: &dyn Sql) -> Result<u64> {
        let Self { name, columns, .. } = self;
        let width = columns.split(", ").count();
        let keys = columns.split(", ").take(self.keys).collect::<Vec<_>>().join(", ");
        to.execute(&format!("delete from {name}"), ())?;
        let mut last: Vec<Value> = Vec::new();
        loop {
            let after = match last.is_empty() {
                true => String::new(),
                false => format!("where ({keys}) > {}", placeholders(0, self.keys)),
            };
            let select =
                format!("select {columns} from {name} {after} order by {keys} limit {PAGE}");
            let mut values: Vec<Value> = Vec::new();
            from.query(&select, &borrowed(&last), &mut |row| {
                (0..width).try_for_each(|column| row.get(column).map(|value| values.push(value)))
            })?;
            let Some(row) = values.chunks(width).last() else { break };
            last = row[..self.keys].to_vec();
            let rows = (0..values.len()).step_by(width).map(|first| placeholders(first, width));
            let rows = rows.collect::<Vec<_>>().join(", ");
            to.run(&format!("insert into {name} ({columns}) values {rows}"), &borrowed(&values))?;
        }
        let count = format!("select count(*) from {name}");
        match (from.number(&count, ())?, to.number(&count, ())?) {
            (Some(read), Some(written)) if read == written => Ok(written),
            _ => Err(corrupt("table", format!("not all rows of `{name}` were copied"))),
        }
    }
}

/// Formats `count` numbered parameters, such as `(?3, ?4)`.
fn placeholders(before: usize, count: usize) -> String {
    let names: Vec<String> = (1..=count).map(|it| format!("?{}", before + it)).collect();
    format!("({})", names.join(", "))
}

fn borrowed(values: &[Value]) -> Vec<&dyn ToSql> {
    values.iter().map(|value| -> &dyn ToSql { value }).collect()
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use super::*;
    use crate::SqliteStore;

    /// A new table or column must be copied too, and needs a PostgreSQL migration.
    #[test]
    fn every_column_of_the_engine_is_listed() {
        let dir = tempfile::tempdir().unwrap();
        let store = SqliteStore::open(&dir.path().join("c.db")).unwrap();
        let sql = "select t.name, c.name from sqlite_schema t, pragma_table_info(t.name) c
                   where t.type = 'table'";
        let mut result: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        for (table, column) in store.connection.list(sql, (), Ok).unwrap() {
            result.entry(table).or_default().insert(column);
        }
        let listed = engine().into_iter().map(|table| {
            let columns = table.columns.split(", ").map(|it| it.trim_matches('"').to_owned());
            (table.name.to_owned(), columns.collect())
        });
        assert_eq!(result, listed.collect());
    }
}

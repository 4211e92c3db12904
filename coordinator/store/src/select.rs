//! Runs a query and decodes its rows.

use manyhands_core::store::StoreError;
use rusqlite::{Params, Row};

use super::SqliteStore;
use super::codec::backend;

/// A row as a tuple of SQLite values. It is decoded outside SQLite's callback, with our errors.
pub(super) trait Columns: for<'a> TryFrom<&'a Row<'a>, Error = rusqlite::Error> {}

impl<T: for<'a> TryFrom<&'a Row<'a>, Error = rusqlite::Error>> Columns for T {}

impl SqliteStore {
    pub(super) fn list<R: Columns, T>(
        &self,
        sql: &str,
        params: impl Params,
        decode: fn(R) -> Result<T, StoreError>,
    ) -> Result<Vec<T>, StoreError> {
        let mut statement = self.connection.prepare_cached(sql).map_err(backend)?;
        let rows = statement.query_map(params, |row| R::try_from(row)).map_err(backend)?;
        rows.map(|row| decode(row.map_err(backend)?)).collect()
    }

    pub(super) fn one<R: Columns, T>(
        &self,
        sql: &str,
        params: impl Params,
        decode: fn(R) -> Result<T, StoreError>,
    ) -> Result<Option<T>, StoreError> {
        Ok(self.list(sql, params, decode)?.pop())
    }
}

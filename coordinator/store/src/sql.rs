//! One interface to SQLite and PostgreSQL, so that each query is written once.
//!
//! Statements use SQLite's numbered parameters (`?1`), and only SQL that both databases accept.
//! Values are integers, text, bytes or null. All calls block.

use std::fmt::Debug;

use manyhands_core::store::StoreError;
pub use rusqlite::params;
use rusqlite::types::FromSql;
pub use rusqlite::types::{ToSql, Value, ValueRef};

use crate::codec::{backend, corrupt, unsigned};

/// The result of a statement.
pub type Result<T> = std::result::Result<T, StoreError>;

/// A connection to either database.
pub type Connection = Box<dyn Sql>;

/// A connection that runs statements.
pub trait Sql: Debug + Send {
    /// Runs a query, and calls `visit` with each row.
    fn query(&self, sql: &str, params: &[&dyn ToSql], visit: Visit<'_>) -> Result<()>;

    /// Runs a statement, and returns how many rows it changed.
    fn run(&self, sql: &str, params: &[&dyn ToSql]) -> Result<u64>;

    /// Removes overwritten rows from the write-ahead log, if the database can.
    fn purge_log(&self) -> Result<()> {
        Ok(())
    }
}

/// Receives the rows of a query.
pub type Visit<'a> = &'a mut dyn FnMut(&dyn Row) -> Result<()>;

/// A row of a result.
pub trait Row {
    /// The value in a column.
    fn value(&self, column: usize) -> Result<ValueRef<'_>>;
}

impl dyn Row + '_ {
    /// The value in a column, converted.
    pub fn get<T: FromSql>(&self, column: usize) -> Result<T> {
        T::column_result(self.value(column)?).map_err(|error| corrupt("column", error))
    }
}

/// The parameters of a statement: an array of one type, or [`params!`].
pub trait Params {
    /// Calls `run` with the values.
    fn with<T>(self, run: impl FnOnce(&[&dyn ToSql]) -> T) -> T;
}

impl Params for &[&dyn ToSql] {
    fn with<T>(self, run: impl FnOnce(&[&dyn ToSql]) -> T) -> T {
        run(self)
    }
}

impl Params for () {
    fn with<T>(self, run: impl FnOnce(&[&dyn ToSql]) -> T) -> T {
        run(&[])
    }
}

impl<V: ToSql, const N: usize> Params for [V; N] {
    fn with<T>(self, run: impl FnOnce(&[&dyn ToSql]) -> T) -> T {
        run(&self.each_ref().map(|value| -> &dyn ToSql { value }))
    }
}

/// A row as a tuple.
pub trait Columns: Sized {
    /// Converts each column.
    fn read(row: &dyn Row) -> Result<Self>;
}

macro_rules! columns {
    ($([$($name:ident $column:literal)*])*) => {$(
        impl<$($name: FromSql),*> Columns for ($($name,)*) {
            fn read(row: &dyn Row) -> Result<Self> {
                Ok(($(row.get::<$name>($column)?,)*))
            }
        }
    )*};
}

columns! {
    [A 0] [A 0 B 1] [A 0 B 1 C 2] [A 0 B 1 C 2 D 3] [A 0 B 1 C 2 D 3 E 4]
    [A 0 B 1 C 2 D 3 E 4 F 5] [A 0 B 1 C 2 D 3 E 4 F 5 G 6]
    [A 0 B 1 C 2 D 3 E 4 F 5 G 6 H 7 I 8]
}

/// Typed queries on any connection.
pub trait Queries: Sql {
    /// Runs a query and returns all rows, each converted by `decode`.
    fn list<R: Columns, T>(
        &self,
        sql: &str,
        params: impl Params,
        decode: impl Fn(R) -> Result<T>,
    ) -> Result<Vec<T>> {
        let mut result = Vec::new();
        let mut visit = |row: &dyn Row| R::read(row).and_then(&decode).map(|it| result.push(it));
        params.with(|params| self.query(sql, params, &mut visit))?;
        Ok(result)
    }

    /// Runs a query and returns its last row, if any.
    fn one<R: Columns, T>(
        &self,
        sql: &str,
        params: impl Params,
        decode: impl Fn(R) -> Result<T>,
    ) -> Result<Option<T>> {
        Ok(self.list(sql, params, decode)?.pop())
    }

    /// Reads a single non-negative number; `None` for no row or null.
    fn number(&self, sql: &str, params: impl Params) -> Result<Option<u64>> {
        let result = self.one(sql, params, |(number,): (Option<i64>,)| Ok(number))?;
        result.flatten().map(|number| unsigned("number", number)).transpose()
    }

    /// Runs a statement, and returns how many rows it changed.
    fn execute(&self, sql: &str, params: impl Params) -> Result<u64> {
        params.with(|params| self.run(sql, params))
    }

    /// Runs `work` in a transaction, which is committed on success and rolled back on failure.
    fn atomically<T, E: From<StoreError>>(
        &self,
        work: impl FnOnce() -> std::result::Result<T, E>,
    ) -> std::result::Result<T, E> {
        self.run("begin", &[])?;
        let done = work().and_then(|result| Ok(self.run("commit", &[]).map(|_| result)?));
        if done.is_err() {
            // The failure may have ended the transaction already.
            drop(self.run("rollback", &[]));
        }
        done
    }
}

impl<C: Sql + ?Sized> Queries for C {}

impl Sql for Connection {
    fn query(&self, sql: &str, params: &[&dyn ToSql], visit: Visit<'_>) -> Result<()> {
        (**self).query(sql, params, visit)
    }

    fn run(&self, sql: &str, params: &[&dyn ToSql]) -> Result<u64> {
        (**self).run(sql, params)
    }

    fn purge_log(&self) -> Result<()> {
        (**self).purge_log()
    }
}

impl Sql for rusqlite::Connection {
    fn query(&self, sql: &str, params: &[&dyn ToSql], visit: Visit<'_>) -> Result<()> {
        let mut statement = self.prepare_cached(sql).map_err(backend)?;
        let mut rows = statement.query(params).map_err(backend)?;
        while let Some(row) = rows.next().map_err(backend)? {
            visit(row)?;
        }
        Ok(())
    }

    fn run(&self, sql: &str, params: &[&dyn ToSql]) -> Result<u64> {
        let mut statement = self.prepare_cached(sql).map_err(backend)?;
        statement.execute(params).map(|rows| rows as u64).map_err(backend)
    }

    fn purge_log(&self) -> Result<()> {
        self.execute_batch("pragma wal_checkpoint(truncate)").map_err(backend)
    }
}

impl Row for rusqlite::Row<'_> {
    fn value(&self, column: usize) -> Result<ValueRef<'_>> {
        self.get_ref(column).map_err(backend)
    }
}

//! Translates statements and values from SQLite's form to PostgreSQL's.

use std::error::Error;
use std::fmt;

use bytes::BytesMut;
use rusqlite::types::ToSqlOutput;
use tokio_postgres::types::{self, IsNull, Type, to_sql_checked};

use crate::codec::{backend, corrupt};
use crate::sql::{Result, Row, ToSql, Value, ValueRef};

/// A parameter. It takes the type that the server has inferred for it.
pub(super) enum Param {
    One(Value),
    Array(Vec<Param>),
}

impl Param {
    pub(super) fn all(params: &[&dyn ToSql]) -> Result<Vec<Self>> {
        let convert = |param: &&dyn ToSql| match param.to_sql().map_err(backend)? {
            ToSqlOutput::Owned(value) => Ok(Self::One(value)),
            ToSqlOutput::Borrowed(value) => owned(value).map(Self::One),
            _ => Err(corrupt("parameter", "unsupported SQL type; this is a bug in Manyhands")),
        };
        params.iter().map(convert).collect()
    }
}

fn owned(value: ValueRef<'_>) -> Result<Value> {
    rusqlite::types::FromSql::column_result(value).map_err(|error| corrupt("value", error))
}

/// Hides the value: the client logs parameters at the debug level, and some are secrets.
impl fmt::Debug for Param {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("_")
    }
}

impl types::ToSql for Param {
    fn to_sql(
        &self,
        ty: &Type,
        out: &mut BytesMut,
    ) -> std::result::Result<IsNull, Box<dyn Error + Sync + Send>> {
        match self {
            Self::Array(items) => items.to_sql_checked(ty, out),
            Self::One(Value::Null) => Ok(IsNull::Yes),
            Self::One(Value::Integer(number)) if *ty == Type::INT4 => {
                i32::try_from(*number)?.to_sql_checked(ty, out)
            }
            Self::One(Value::Integer(number)) => number.to_sql_checked(ty, out),
            Self::One(Value::Real(number)) => number.to_sql_checked(ty, out),
            // PostgreSQL's text cannot hold NUL, and a user's text must not fail a transaction.
            Self::One(Value::Text(text)) => text.replace('\0', "\u{fffd}").to_sql_checked(ty, out),
            Self::One(Value::Blob(bytes)) => bytes.to_sql_checked(ty, out),
        }
    }

    fn accepts(_ty: &Type) -> bool {
        true
    }

    to_sql_checked!();
}

impl Row for tokio_postgres::Row {
    fn value(&self, column: usize) -> Result<ValueRef<'_>> {
        let ty = self.columns().get(column).ok_or_else(|| corrupt("column", column))?.type_();
        let value = match *ty {
            Type::BYTEA => {
                self.try_get::<_, Option<&[u8]>>(column).map(|it| it.map(ValueRef::Blob))
            }
            Type::TEXT => self.try_get::<_, Option<&str>>(column).map(|it| it.map(ValueRef::from)),
            Type::INT4 => self
                .try_get::<_, Option<i32>>(column)
                .map(|it| it.map(|number| ValueRef::Integer(number.into()))),
            _ => self.try_get::<_, Option<i64>>(column).map(|it| it.map(ValueRef::Integer)),
        };
        Ok(value.map_err(|error| corrupt("column", error))?.unwrap_or(ValueRef::Null))
    }
}

/// Renames the parameters, and drops SQLite's `indexed by` hints.
pub(super) fn translate(sql: &str) -> String {
    let mut parts = sql.split("indexed by ");
    let first = parts.next();
    let without_name = parts.map(|it| it.trim_start_matches(|c: char| !c.is_whitespace()));
    first.into_iter().chain(without_name).collect::<String>().replace('?', "$")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hints_are_dropped_and_parameters_renamed() {
        let sql = "select id from unit indexed by unit_turn where turn_host = ?1 limit ?2";
        assert_eq!(translate(sql), "select id from unit  where turn_host = $1 limit $2");
    }
}

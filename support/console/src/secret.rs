//! A `clap` parser for secret values such as invites. Its errors do not echo the value, because the
//! output of a cluster job often ends up in a shared log.

use std::ffi::OsStr;
use std::fmt::Display;
use std::marker::PhantomData;
use std::str::FromStr;

use clap::builder::TypedValueParser;
use clap::error::ErrorKind;
use clap::{Arg, Command, Error};

/// Parses a `T` without showing the input in errors.
#[derive(Debug)]
pub struct SecretParser<T>(PhantomData<fn() -> T>);

/// Creates the parser, for use as a `value_parser`.
pub fn secret_parser<T>() -> SecretParser<T> {
    SecretParser(PhantomData)
}

impl<T> Clone for SecretParser<T> {
    fn clone(&self) -> Self {
        secret_parser()
    }
}

impl<T> TypedValueParser for SecretParser<T>
where
    T: FromStr<Err: Display> + Clone + Send + Sync + 'static,
{
    type Value = T;

    fn parse_ref(&self, command: &Command, arg: Option<&Arg>, value: &OsStr) -> Result<T, Error> {
        let parsed = match value.to_str() {
            Some(text) => text.parse().map_err(|error: T::Err| error.to_string()),
            None => Err("the value is not valid UTF-8".to_owned()),
        };
        parsed.map_err(|error| {
            let name = arg.map(ToString::to_string).unwrap_or_default();
            command.clone().error(ErrorKind::ValueValidation, format!("{name}: {error}"))
        })
    }
}

//! The settings form of the web page: reads and edits single values of the settings file as text.
//!
//! An edit preserves the rest of the file, including comments. The result is validated as at
//! startup, so an edit never produces a file that the worker would reject.

mod catalogue;
mod edit;
mod project;

use std::collections::BTreeMap;
use std::path::Path;

use manyhands_core::worker::governor::defaults::DEFAULT_RULES;
use serde::Serialize;
use toml_edit::{Item, Value};

use self::catalogue::{Kind, SETTINGS, setting};
pub(crate) use self::project::add_project;
use super::{Config, RawConfig, UsagePolicy};

/// One editable value. Serialised for the web page.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Field {
    /// The dotted key, such as `limits.idle.cores` or `rules.heat`.
    pub(crate) name: String,
    /// The value in the file; empty if the default applies.
    pub(crate) value: String,
    /// The default; empty for a custom rule.
    pub(crate) default: String,
    pub(crate) label: String,
    /// The line that sets the value, from 1.
    pub(crate) line: Option<usize>,
    /// The allowed values; empty for free text.
    pub(crate) choices: Vec<Choice>,
    /// Whether a change takes effect only after a restart.
    pub(crate) is_from_start: bool,
    /// The value in effect until the restart, if the file has changed since startup.
    #[serde(rename = "until_then")]
    pub(crate) running_value: Option<String>,
}

/// One allowed value of a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Choice {
    pub(crate) value: &'static str,
    /// The label.
    pub(crate) words: &'static str,
}

/// Why an edit was rejected.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct FormError {
    /// The invalid field; `None` if the file was invalid before the edit.
    pub(crate) field: Option<String>,
    /// The error message. Its line and column numbers refer to the edited text.
    pub(crate) message: String,
}

/// Reads all fields from the text of a settings file.
pub(crate) fn fields(text: &str) -> Vec<Field> {
    let document = toml_edit::Document::parse(text).ok();

    let lookup = |name: &str| {
        // Rule names may contain dots.
        let mut keys = name.splitn(if name.starts_with("rules.") { 2 } else { usize::MAX }, '.');
        keys.try_fold(document.as_ref()?.as_item(), |item, key| item.get(key))
    };
    let field = |name: String, default: &str, label: &str| {
        let item = lookup(&name);
        let start = item.and_then(Item::span).map(|span| span.start);
        Field {
            value: item.and_then(Item::as_value).map(unquoted).unwrap_or_default(),
            line: start.map(|offset| text[..offset].matches('\n').count() + 1),
            default: default.to_owned(),
            label: label.to_owned(),
            choices: Vec::new(),
            is_from_start: false,
            running_value: None,
            name,
        }
    };
    let settings = SETTINGS.iter().map(|setting| Field {
        choices: setting.choices.iter().map(|&(value, words)| Choice { value, words }).collect(),
        is_from_start: setting.needs_restart,
        ..field(setting.name.into(), setting.default, setting.label)
    });
    let mut fields: Vec<Field> = settings.collect();
    let file_rules = lookup("rules").and_then(Item::as_table_like);
    let custom =
        file_rules.into_iter().flat_map(|rules| rules.iter().map(|(name, _)| name.to_owned()));
    let custom =
        custom.filter(|name| DEFAULT_RULES.iter().all(|(default_name, _)| default_name != name));
    let custom: Vec<String> = custom.collect();
    for (name, default) in DEFAULT_RULES {
        let mut rule = field(format!("rules.{name}"), default, "");
        if rule.line.is_none() {
            rule.value = default.to_owned();
        }
        fields.push(rule);
    }
    fields.extend(custom.into_iter().map(|name| field(format!("rules.{name}"), "", "")));
    fields
}

/// Sets `running_value` on each field that needs a restart and differs from `at_start`.
pub(crate) fn mark_pending_restart(fields: &mut [Field], at_start: &[Field], config: &Config) {
    for field in fields.iter_mut().filter(|field| field.is_from_start) {
        let original = at_start.iter().find(|original| original.name == field.name);
        let has_changed =
            original.is_some_and(|original| original.effective_value() != field.effective_value());
        field.running_value = has_changed.then(|| running_value(&field.name, config)).flatten();
    }
}

/// The value that the running worker uses for a setting that needs a restart.
fn running_value(name: &str, config: &Config) -> Option<String> {
    let default = setting(name)?.default;
    match name {
        "slots" => Some(config.slots.to_string()),
        "disk_max" => Some(manyhands_core::base::size::Size(config.disk_bytes_max).to_string()),
        "optimising_tier" => Some(config.optimising_tier.to_string()),
        "peers.mode" => Some(config.sharing.mode.word().to_owned()),
        "peers.upload_max" => Some(config.sharing.upload_limit_text()),
        "page.listen" => Some(config.page.map_or_else(|| default.to_owned(), |it| it.to_string())),
        _ => None,
    }
}

impl Field {
    /// The file's value, or else the default.
    fn effective_value(&self) -> &str {
        if self.value.is_empty() { &self.default } else { &self.value }
    }
}

/// Applies `changes`, keyed by field name, and returns the new text and its usage policy.
///
/// An empty value removes the key, which restores a setting's default or deletes a custom rule. For
/// a default rule, an empty value disables the rule.
pub(crate) fn apply_changes(
    text: &str,
    changes: &BTreeMap<String, String>,
    config: &Config,
) -> Result<(String, UsagePolicy), FormError> {
    let path = config.settings.as_path();
    let mut policy =
        validate(text, path, config).map_err(|message| FormError { field: None, message })?;
    let mut text = text.to_owned();
    for (name, new) in changes {
        let field_error = |message: String| FormError { field: Some(name.clone()), message };
        text = apply_change(&text, name, new.trim()).map_err(field_error)?;
        policy = validate(&text, path, config).map_err(field_error)?;
    }
    Ok((text, policy))
}

fn validate(text: &str, path: &Path, config: &Config) -> Result<UsagePolicy, String> {
    let raw = RawConfig::parse(text, path).map_err(|error| error.to_string())?;
    config.policy_from(raw).map_err(|error| error.to_string())
}

fn apply_change(text: &str, name: &str, new: &str) -> Result<String, String> {
    if let Some(rule) = name.strip_prefix("rules.") {
        let default = DEFAULT_RULES
            .iter()
            .find(|(default_name, _)| *default_name == rule)
            .map(|(_, text)| *text);
        let is_default = default.map_or(new.is_empty(), |text| text == new);
        let new = (!is_default).then(|| Value::from(new));
        return edit::set(text, &["rules"], rule, new);
    }
    let Some(setting) = setting(name) else {
        return Err(format!("`{name}` can only be changed in the settings file"));
    };
    let mut tables: Vec<&str> = name.split('.').collect();
    let key = tables.pop().unwrap_or(name);
    let new = (!new.is_empty()).then(|| parse_value(setting.kind, new)).transpose()?;
    edit::set(text, &tables, key, new)
}

fn parse_value(kind: Kind, text: &str) -> Result<Value, String> {
    let number = || text.parse::<i64>().map(Value::from).ok();
    match kind {
        Kind::Text => Ok(text.into()),
        Kind::NumberOrText => Ok(number().unwrap_or_else(|| text.into())),
        Kind::Number => number().ok_or_else(|| format!("`{text}` is not a whole number")),
        Kind::Flag => text
            .parse::<bool>()
            .map(Value::from)
            .map_err(|_invalid| format!("`{text}` is not true or false")),
    }
}

/// Formats a value without quotation marks.
fn unquoted(value: &Value) -> String {
    match value.as_str() {
        Some(text) => text.to_owned(),
        None => value.to_string().trim().to_owned(),
    }
}

#[cfg(test)]
mod tests;

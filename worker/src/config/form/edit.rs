//! Edits a single value in TOML text and preserves everything else.

use toml_edit::{Document, DocumentMut, Item, Table, TableLike, TomlError, Value, value};

/// Sets a key in nested tables, or removes it if `new` is `None`. Setting a key preserves its
/// trailing comment.
pub(super) fn set(
    text: &str,
    tables: &[&str],
    key: &str,
    new: Option<Value>,
) -> Result<String, String> {
    if new.is_none()
        && let Some(edited) = remove_line(text, tables, key)
    {
        return Ok(edited);
    }
    let first_line =
        |error: TomlError| error.message().lines().next().unwrap_or_default().to_owned();
    let mut document: DocumentMut = text.parse().map_err(first_line)?;
    let mut table: &mut dyn TableLike = document.as_table_mut();
    for name in tables {
        if !table.contains_key(name) {
            let mut created = Table::new();
            created.set_implicit(true);
            table.insert(name, Item::Table(created));
        }
        let child = table.get_mut(name).and_then(Item::as_table_like_mut);
        table = child.ok_or_else(|| format!("`{name}` is not a table"))?;
    }
    match (table.get_mut(key).and_then(Item::as_value_mut), new) {
        (Some(old), Some(mut new)) => {
            *new.decor_mut() = old.decor().clone();
            *old = new;
        }
        (None, Some(new)) => drop(table.insert(key, value(new))),
        (_, None) => drop(table.remove(key)),
    }
    Ok(document.to_string())
}

/// Removes a key that starts its own line. `toml_edit` would also remove the comments above the
/// key, which may describe the whole file.
fn remove_line(text: &str, tables: &[&str], key: &str) -> Option<String> {
    let document = Document::parse(text).ok()?;
    let mut table: &dyn TableLike = document.as_table();
    for name in tables {
        table = table.get(name)?.as_table_like()?;
    }
    let (key, item) = table.get_key_value(key)?;
    let (key, value) = (key.span()?, item.as_value()?.span()?);
    let start = text[..key.start].rfind('\n').map_or(0, |end| end + 1);
    let starts_line = text[start..key.start].trim().is_empty();
    let end = text[value.end..].find('\n').map_or(text.len(), |end| value.end + end + 1);
    starts_line.then(|| format!("{}{}", &text[..start], &text[end..]))
}

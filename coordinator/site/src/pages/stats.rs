//! The export for statistics sites, in the XML format of BOINC's `db_dump` and as JSON.

mod tables;

use std::io::{self, Write};

use axum::response::IntoResponse as _;
use flate2::Compression;
use flate2::write::GzEncoder;
use http::header::{ACCESS_CONTROL_ALLOW_ORIGIN, CONTENT_TYPE, LAST_MODIFIED};
use manyhands_core::base::time::Timestamp;
use maud::html;
use serde_json::{Map, json};
use tokio::runtime::Handle;

use self::tables::{Row, Table};
use crate::{Context, PageResult, clock, download, layout};

#[derive(Clone, Copy)]
enum Format {
    Xml,
    Gzip,
    Json,
}

/// Every file's name and content.
fn files() -> impl Iterator<Item = (String, Table, Format)> {
    Table::ALL.into_iter().flat_map(|table| {
        let xml = if table == Table::Totals { ("xml", Format::Xml) } else { ("gz", Format::Gzip) };
        [xml, ("json", Format::Json)]
            .map(|(extension, format)| (format!("{}.{extension}", table.name()), table, format))
    })
}

pub(crate) async fn index(cx: &Context) -> PageResult {
    let title = cx.t("Statistics export");
    let content = html! {
        h1 { (title) }
        p { (cx.t("These files are for statistics sites, in BOINC's format and as JSON. If you \
            keep a copy, delete the volunteers and computers that are listed as deleted.")) }
        ul { @for (name, ..) in files() { li { a href={ "/stats/" (name) } { (name) } } } }
    };
    Ok(layout::page(cx, title, &content))
}

/// A file is generated for each request, so it was last modified now.
pub(crate) async fn file(cx: &Context) -> PageResult {
    let found = files().find(|(name, ..)| name == cx.field("name"));
    let (name, table, format) = found.ok_or_else(|| cx.not_found())?;
    let now = clock::now();
    let body = download::generate(cx, &name, move |site, out| {
        let rows = Handle::current().block_on(tables::read(site, table, now))?;
        match format {
            Format::Xml => write_xml(table, &rows, out)?,
            Format::Json => write_json(table, rows, out)?,
            Format::Gzip => {
                let mut out = io::BufWriter::new(GzEncoder::new(out, Compression::fast()));
                write_xml(table, &rows, &mut out)?;
                out.into_inner().map_err(io::IntoInnerError::into_error)?.finish()?;
            }
        }
        Ok(())
    })?;
    let media_type = match format {
        Format::Xml => "application/xml",
        Format::Gzip => "application/gzip",
        Format::Json => "application/json",
    };
    let headers = [
        (CONTENT_TYPE, media_type),
        (ACCESS_CONTROL_ALLOW_ORIGIN, "*"),
        (LAST_MODIFIED, &http_date(now)),
    ];
    Ok((headers, body).into_response())
}

fn http_date(at: Timestamp) -> String {
    let time = jiff::Timestamp::from_millisecond(at.0.cast_signed()).unwrap_or_default();
    time.strftime("%a, %d %b %Y %H:%M:%S GMT").to_string()
}

fn write_json(table: Table, rows: Vec<Row>, out: &mut dyn Write) -> io::Result<()> {
    let object = |row: Row| Map::from_iter(row.into_iter().map(|(key, it)| (key.to_owned(), it)));
    let mut objects: Vec<_> = rows.into_iter().map(object).collect();
    let value = if table == Table::Totals { json!(objects.pop()) } else { json!(objects) };
    Ok(serde_json::to_writer(out, &value)?)
}

/// Writes one element per line, because many readers of this format parse it by lines.
fn write_xml(table: Table, rows: &[Row], out: &mut dyn Write) -> io::Result<()> {
    let (root, item) = table.elements();
    writeln!(out, "<?xml version=\"1.0\" encoding=\"utf-8\"?>\n<{root}>")?;
    for row in rows {
        item.map(|item| writeln!(out, "<{item}>")).transpose()?;
        for (name, value) in row {
            let text = match (value.as_str(), value.as_f64().filter(|_| value.is_f64())) {
                (Some(text), _) => escape(text),
                (None, Some(number)) => format!("{number:.6}"),
                (None, None) => value.to_string(),
            };
            writeln!(out, " <{name}>{text}</{name}>")?;
        }
        item.map(|item| writeln!(out, "</{item}>")).transpose()?;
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

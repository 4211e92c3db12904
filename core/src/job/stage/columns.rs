//! Prepares the columns of a stage's tables for its arguments and inputs.

use crate::job::manifest::parameters::is_same_name;
use crate::job::manifest::{Axis, Draft, Source, Table, Template, Values};

/// The tables among `axes`.
pub fn tables(axes: &mut [Axis]) -> impl Iterator<Item = &mut Table> {
    axes.iter_mut().filter_map(|axis| match &mut axis.values {
        Values::Table(table) => Some(table),
        Values::List(_) | Values::Range { .. } | Values::Files(_) => None,
    })
}

/// Renames each table column that an argument, a variable or one of the `inputs` spells in another
/// letter case.
pub fn match_column_case<'a>(draft: &mut Draft, inputs: impl IntoIterator<Item = &'a str>) {
    let texts = draft.args.iter().chain(draft.env.values());
    let templates: Vec<Template> = texts.filter_map(|text| Template::parse(text).ok()).collect();
    let mut rename = |name: &str| {
        if draft.axes.iter().any(|axis| axis.name == name || axis.titles().any(|it| it == name)) {
            return;
        }
        for table in tables(&mut draft.axes) {
            let similar = table.columns().iter().filter(|title| is_same_name(title, name));
            if let [only] = similar.cloned().collect::<Vec<_>>().as_slice() {
                table.rename(only, name);
            }
        }
    };
    templates.iter().flat_map(Template::axes).for_each(&mut rename);
    inputs.into_iter().for_each(rename);
}

/// The name of the axis or column that `source` reads, if any.
#[must_use]
pub fn column_read(source: &Source) -> Option<&str> {
    if let Source::Axis(name) = source { Some(name) } else { None }
}

//! Expands a deferred stage: builds its manifest from the results of the stage that it fans out.

use std::collections::{BTreeMap, BTreeSet};

use super::columns::{column_read, match_column_case, tables};
use super::items::{ItemsError, read_items};
use super::link::{LinkError, Linked, Sources, link};
use super::preflight::check_units;
use crate::base::digest::Digest;
use crate::base::limits::{FAN_OUT_BYTES_MAX, UNITS_MAX};
use crate::base::natural::natural_cmp;
use crate::base::size::Size;
use crate::job::manifest::axis::{positions, texts};
use crate::job::manifest::output_pattern::{STDOUT, example, matches};
use crate::job::manifest::parameters::fill;
use crate::job::manifest::plan::{FanOut, Items};
use crate::job::manifest::{
    Artefact, Axis, Draft, Manifest, ManifestError, Role, StageError, Table, Values,
};

/// The value in the row that stands for a unit without values. That row's unit fails, as it depends
/// on what is missing, so no later stage can overlook the gap.
const MISSING: &str = "missing";

/// What one unit contributes to a fan-out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Produced {
    /// Its values, each with one cell for each of the [columns](FanOut::columns).
    Items(Vec<Vec<String>>),
    /// It failed, or did not write the output.
    Missing,
}

/// Why a deferred stage cannot be expanded.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ExpandError {
    /// An output is not a list or table.
    #[error("cannot take values from `{output}` of unit {unit}: {error}")]
    Items {
        /// The unit that wrote it, as job and index.
        unit: String,
        /// The output's name.
        output: String,
        /// The cause.
        error: ItemsError,
    },
    /// The values are too large together.
    #[error("the values of its axis take more than {}", Size(FAN_OUT_BYTES_MAX))]
    TooLarge,
    /// An input does not fit the values.
    #[error(transparent)]
    Link(#[from] LinkError),
    /// The values make the manifest invalid.
    #[error(transparent)]
    Manifest(#[from] ManifestError),
}

/// The contribution of a unit that has outputs with these `names`. `origin` is its job's manifest,
/// its index, and its name for messages. `read` returns the bytes of the output at a position.
///
/// # Errors
/// If `read` fails, or the output is not a list or table.
pub fn produced<'a, E: From<ExpandError>>(
    fan_out: &FanOut,
    (source, index, unit): (&Manifest, u32, String),
    mut names: impl Iterator<Item = &'a str>,
    read: impl FnOnce(usize) -> Result<Vec<u8>, E>,
) -> Result<Produced, E> {
    let output = fill(&fan_out.output, &texts(&positions(&source.draft().axes, index)));
    let columns = match &fan_out.items {
        Items::Files => {
            let names = names.filter(|name| *name != STDOUT && matches(&output, name));
            let mut items: Vec<Vec<String>> = names.map(|name| vec![name.to_owned()]).collect();
            if fan_out.has_natural_order {
                items.sort_by(|a, b| natural_cmp(&a[0], &b[0]));
            }
            let is_missing = items.is_empty() && !fan_out.is_optional;
            return Ok(if is_missing { Produced::Missing } else { Produced::Items(items) });
        }
        Items::Lines => &[][..],
        Items::Rows(columns) => columns,
    };
    let Some(at) = names.position(|name| name == output) else {
        // An empty standard output is not listed.
        let is_empty = fan_out.is_optional || output == STDOUT;
        return Ok(if is_empty { Produced::Items(Vec::new()) } else { Produced::Missing });
    };
    let invalid = |error| ExpandError::Items { unit, output: output.into_owned(), error };
    Ok(Produced::Items(read_items(&read(at)?, columns).map_err(invalid)?))
}

/// Builds the axis of a fan-out: a table with the source's parameters and the new columns.
/// `produced` gives the contribution of each of the source's units, in order.
///
/// # Errors
/// If the table is too large, or `produced` has an error.
pub fn fan_out_axis<E: From<ExpandError>>(
    fan_out: &FanOut,
    source: &Manifest,
    produced: impl IntoIterator<Item = Result<(u32, Produced), E>>,
) -> Result<Axis, E> {
    let axes = &source.draft().axes;
    let titles: Vec<&str> = axes.iter().flat_map(Axis::titles).collect();
    let (mut cells, mut rows) = (String::new(), 0_u32);
    for result in produced {
        let (index, produced) = result?;
        let items = match produced {
            Produced::Items(items) => items,
            Produced::Missing => vec![vec![MISSING.to_owned(); fan_out.columns().len()]],
        };
        let values = texts(&positions(axes, index));
        for item in &items {
            let row = titles.iter().map(|title| &values[title]).chain(item);
            cells.extend(row.flat_map(|cell| [cell, "\0"]));
            rows += 1;
            if cells.len() as u64 > FAN_OUT_BYTES_MAX || rows > UNITS_MAX {
                return Err(ExpandError::TooLarge.into());
            }
        }
    }
    let columns = titles.iter().map(|it| (*it).to_owned()).chain(fan_out.columns().to_vec());
    let table = Table::new(columns.collect(), cells).map_err(|_too_long| ExpandError::TooLarge)?;
    let name = match fan_out.items {
        Items::Rows(_) => fan_out.name.clone(),
        Items::Files | Items::Lines => format!("{}.row", fan_out.name),
    };
    Ok(Axis { name, values: Values::Table(table) })
}

/// The axis of a fan-out with one example value for each of the source's units.
///
/// # Errors
/// If the table is too large.
pub fn example_axis(fan_out: &FanOut, source: &Manifest) -> Result<Axis, ExpandError> {
    let produced = (0..source.units_total()).map(|index| {
        let value = match fan_out.items {
            Items::Files => {
                example(&fill(&fan_out.output, &texts(&positions(&source.draft().axes, index))))
            }
            Items::Lines | Items::Rows(_) => "x".to_owned(),
        };
        Ok((index, Produced::Items(vec![vec![value; fan_out.columns().len()]])))
    });
    fan_out_axis(fan_out, source, produced)
}

/// Builds the expansion of the deferred stage with this `digest`, or returns `None` if it has no
/// units. `fan_out` is the axis for its plan's fan-out, if it has one.
///
/// # Errors
/// If the values do not fit the stage.
pub fn expand(
    deferred: &Manifest,
    digest: Digest,
    fan_out: Option<Axis>,
    sources: &Sources<'_>,
) -> Result<Option<Manifest>, ExpandError> {
    let unplanned = ManifestError::from(StageError::Unsupported("the stage is not deferred"));
    let plan = deferred.plan().ok_or(unplanned)?;
    let draft = deferred.draft();
    let firsts = plan.inputs.iter().filter_map(|input| input.dependency.first());
    let read = draft.inputs.iter().map(|it| &it.source).chain(&draft.stdin).chain(firsts);
    let read: BTreeSet<&str> = read.filter_map(column_read).collect();
    let Some(Linked { axes, dependencies }) = link(plan, fan_out, sources, &read, false)? else {
        return Ok(None);
    };
    // An optional input whose stage has no units may have been the only source of a parameter.
    let is_defined = |title: &str| axes.iter().any(|axis| axis.defines(title));
    if !draft.axes.iter().flat_map(Axis::titles).all(is_defined) {
        return Ok(None);
    }
    let mut expanded = Draft { axes, ..draft.clone() };
    match_column_case(&mut expanded, read.iter().copied());
    attach_files(&mut expanded.axes, &draft.axes, &read);
    let manifest = Manifest::new(expanded)?
        .with_seed(deferred.seed())?
        .with_dependencies(dependencies)?
        .with_stop(deferred.stop().clone())?
        .with_role(Role::Expansion(digest))?;
    check_units(&manifest, sources)?;
    Ok(Some(manifest))
}

/// Gives the columns that are `read` the files that they have in the deferred stage's `examples`.
fn attach_files(axes: &mut [Axis], examples: &[Axis], read: &BTreeSet<&str>) {
    let mut files: BTreeMap<&str, &[Artefact]> = BTreeMap::new();
    for axis in examples {
        match &axis.values {
            Values::Files(all) => drop(files.insert(&axis.name, all)),
            Values::Table(table) => files.extend(table.files().iter().map(|(k, v)| (&**k, &**v))),
            Values::List(_) | Values::Range { .. } => {}
        }
    }
    for table in tables(axes) {
        for column in table.columns().to_vec() {
            if let Some(files) = files.get(&*column).filter(|_| read.contains(&*column)) {
                table.set_files(column, files.to_vec());
            }
        }
    }
}

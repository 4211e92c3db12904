//! Converts the axes of a manifest's parameter sweep.

use manyhands_core::base::limits::{AXIS_VALUES_MAX, COLUMNS_MAX, NAME_BYTES_MAX};
use manyhands_core::job::manifest::{Artefact, Axis, Table, Values};

use crate::convert::error::{Fault, WireError};
use crate::convert::field::{bounded, check_count, list, required};
use crate::v1::{self, axis};

impl From<Axis> for v1::Axis {
    fn from(axis: Axis) -> Self {
        let values = match axis.values {
            Values::List(values) => axis::Values::List(axis::List { values }),
            Values::Range { start, end, step } => {
                axis::Values::Range(axis::Range { start, end, step })
            }
            Values::Files(files) => {
                let files = files.into_iter().map(Into::into).collect();
                axis::Values::Files(axis::Files { files })
            }
            Values::Table(table) => axis::Values::Table(axis::Table {
                columns: table.columns().to_vec(),
                cells: table.cells().to_owned(),
                files: table.files().iter().map(column_files).collect(),
            }),
        };
        Self { name: axis.name, values: Some(values) }
    }
}

fn column_files((column, files): (&String, &Vec<Artefact>)) -> axis::ColumnFiles {
    axis::ColumnFiles {
        column: column.clone(),
        files: files.iter().cloned().map(Into::into).collect(),
    }
}

impl TryFrom<v1::Axis> for Axis {
    type Error = WireError;

    fn try_from(wire: v1::Axis) -> Result<Self, WireError> {
        let values = match required("values", wire.values)? {
            axis::Values::List(axis::List { values }) => {
                check_count("list.values", AXIS_VALUES_MAX, values.len())?;
                Values::List(values)
            }
            axis::Values::Range(axis::Range { start, end, step }) => {
                Values::Range { start, end, step }
            }
            axis::Values::Files(axis::Files { files }) => {
                Values::Files(list("files.files", AXIS_VALUES_MAX, files)?)
            }
            axis::Values::Table(axis::Table { columns, cells, files }) => {
                check_count("table.columns", COLUMNS_MAX, columns.len())?;
                let table = Table::new(columns, cells);
                let mut table = table.map_err(|error| WireError::domain("table", &error))?;
                let is_sorted =
                    |it: &axis::ColumnFiles| it.files.is_sorted_by(|a, b| a.name < b.name);
                if !files.is_sorted_by(|a, b| a.column < b.column) || !files.iter().all(is_sorted) {
                    return Err(WireError::new("table.files", Fault::NotCanonical));
                }
                for axis::ColumnFiles { column, files } in files {
                    table.set_files(column, list("table.files", AXIS_VALUES_MAX, files)?);
                }
                Values::Table(table)
            }
        };
        Ok(Self { name: bounded("name", NAME_BYTES_MAX, wire.name)?, values })
    }
}

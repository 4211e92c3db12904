//! Corrects source code that gfortran accepts, but that flang rejects or reads differently.
//!
//! The edits apply to a preprocessed copy, and are guided by flang's own errors and IR.

use std::ops::Range;

use super::intrinsics::{self, Reference};
use super::statements::{Statement, code, is_name, outermost};

/// An integer 0 that flang does not fold.
const OPAQUE_ZERO: &str = "+(loc(#)-loc(#))";

/// Parts of the errors that flang gives for an intrinsic function that it does not know.
const NOT_INTRINSIC: [&str; 2] = ["No explicit type declared for '", "' referenced in pure"];

const NOT_INTEGER: [&str; 2] = [
    "Must have INTEGER type, but is REAL",
    "Actual argument for 'status=' has bad type or kind 'INTEGER",
];

/// Errors of flang, and what to do about them.
const HINTS: [(&str, &str); 7] = [
    ("(KIND=16) is not an enabled type", QUADRUPLE),
    ("REAL(KIND=-1) is not", QUADRUPLE),
    ("Multi-image features", COARRAYS),
    ("not yet implemented: coarray", COARRAYS),
    ("'netcdf.mod' was not found", NETCDF),
    ("'netcdf.inc' was not found", NETCDF),
    (
        "has invalid checksum",
        "a module file is from another compiler; delete the .mod files, and build again",
    ),
];
const QUADRUPLE: &str = "REAL(16) is not supported on the grid; REAL(10) is the largest kind";
const COARRAYS: &str = "coarrays are not supported on the grid; build the serial version";
const NETCDF: &str = "this build needs netCDF: run `manyhands cc --install netcdf-fortran`";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fault {
    /// A constant subscript of this dimension is out of bounds, as after `COMMON A(1)`.
    Subscript(usize),
    /// A subscript is real, or the argument of `EXIT` is not a default integer.
    NotInteger,
    /// An atomic update has a form such as `X = X + A - B`. It needs no directive, because threads
    /// never switch within a statement.
    Atomic,
    /// A Hollerith constant is assigned to a number.
    Hollerith,
    /// An `INTRINSIC` statement names one of GNU's procedures.
    UnknownIntrinsic,
}

/// A fault in the statements with this text.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Finding {
    text: String,
    span: Range<usize>,
    fault: Fault,
}

/// What one run of flang shows to need a correction.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Corrections {
    findings: Vec<Finding>,
    references: Vec<Reference>,
}

impl Corrections {
    /// Reads flang's output. A standard `-std` has no GNU intrinsics.
    #[must_use]
    pub fn find(diagnostics: &str, ir: &str, has_gnu_intrinsics: bool) -> Self {
        let lines: Vec<&str> = diagnostics.lines().collect();
        let mut findings: Vec<_> = lines.windows(3).filter_map(Finding::parse).collect();
        // Later edits in a line must not move the earlier ones.
        findings.sort_by_key(|it| std::cmp::Reverse(it.span.end));
        findings.dedup();
        let references = lines.windows(2).filter_map(unknown_functions).flatten();
        let references = references.chain(intrinsics::calls(ir));
        Self { findings, references: references.filter(|_| has_gnu_intrinsics).collect() }
    }

    /// Whether flang has reported a fault whose correction needs the columns of the copy.
    #[must_use]
    pub const fn has_errors(&self) -> bool {
        !self.findings.is_empty()
    }

    /// Whether there is nothing to correct.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.findings.is_empty() && self.references.is_empty()
    }

    /// Edits the `statements`.
    pub fn apply(&self, statements: &mut [Statement]) {
        let mut precedes_atomic = false;
        for Statement { text, .. } in statements.iter_mut().rev() {
            if precedes_atomic && code(text).contains("$omp") {
                text.clear();
            }
            let findings: Vec<_> = self.findings.iter().filter(|it| it.text == *text).collect();
            precedes_atomic = findings.iter().any(|it| it.fault == Fault::Atomic);
            let mut unchanged = text.len();
            for finding in findings {
                // The next run finds the faults within an edited part.
                if finding.span.end <= unchanged && finding.correct(text).is_some() {
                    unchanged = finding.span.start;
                }
            }
        }
        intrinsics::supply(statements, &self.references);
    }
}

/// GNU's functions that may have caused an error, given its message and its line of source code.
fn unknown_functions(lines: &[&str]) -> Option<Vec<Reference>> {
    let (place, message) = lines[0].split_once(": error: ")?;
    let line = place.rsplit(':').nth(1)?.parse().ok()?;
    let is_about_name = NOT_INTRINSIC.iter().any(|it| message.contains(it));
    let text = match message {
        "Must be a constant value" => code(lines[1]),
        _ => message.split('\'').nth(1).filter(|_| is_about_name)?.to_owned(),
    };
    let names = text.split(|it| !is_name(it)).filter(|it| intrinsics::is_known(it));
    Some(names.map(|name| Reference { name: name.into(), line }).collect())
}

impl Finding {
    /// Parses a message, its line of source code, and the carets below that.
    fn parse(lines: &[&str]) -> Option<Self> {
        let message = lines[0].split_once(": error: ")?.1;
        let fault = if message.starts_with("subscript ") {
            Fault::Subscript(
                message.split_once("for dimension ")?.1.split(' ').next()?.parse().ok()?,
            )
        } else if NOT_INTEGER.iter().any(|it| message.starts_with(it)) {
            Fault::NotInteger
        } else if message.contains("ASSIGNMENT(=)") && message.ends_with("and CHARACTER(KIND=1)") {
            Fault::Hollerith
        } else if message.starts_with("The atomic variable ") {
            Fault::Atomic
        } else {
            message
                .ends_with("not a known intrinsic procedure")
                .then_some(Fault::UnknownIntrinsic)?
        };
        let (text, carets) = (lines[1].strip_prefix("  ")?, lines[2].strip_prefix("  ")?);
        let offset = |column| text.char_indices().nth(column).map_or(text.len(), |it| it.0);
        Some(Self {
            text: text.into(),
            span: offset(carets.find('^')?)..offset(carets.len()),
            fault,
        })
    }

    fn correct(&self, text: &mut String) -> Option<()> {
        let (Range { start, end }, code) = (self.span.clone(), code(text));
        let part = text.get(start..end)?;
        match self.fault {
            Fault::NotInteger => text.replace_range(start..end, &format!("int({part})")),
            Fault::Atomic => return None,
            Fault::Hollerith => {
                let (variable, constant) = text[start..].split_once('=')?;
                let (count, letters) = constant.split_once(['h', 'H'])?;
                let letters = letters.get(..count.trim().parse().ok()?).unwrap_or(letters);
                // The text is padded to the variable's size.
                let padded = format!("'{}{:32}'", letters.replace('\'', "''"), "");
                text.replace_range(start.., &format!("{variable}=transfer({padded},{variable})"));
            }
            Fault::Subscript(dimension) => {
                let (array, _) = part.split_once('(')?;
                let list = start + array.len() + 1;
                let at = list + outermost(&code[list..], ',').get(dimension.checked_sub(1)?)?;
                text.insert_str(at, &OPAQUE_ZERO.replace('#', array));
            }
            Fault::UnknownIntrinsic => match (code[..start].trim_end(), code[end..].find(',')) {
                (_, Some(comma)) => text.replace_range(start..=end + comma, ""),
                (before, None) if before.ends_with(',') => text.truncate(before.len() - 1),
                _ => text.clear(),
            },
        }
        Some(())
    }
}

/// Advice on the errors that remain.
#[must_use]
pub fn hint(diagnostics: &str) -> Option<&'static str> {
    HINTS.iter().find(|it| diagnostics.contains(it.0)).map(|it| it.1)
}

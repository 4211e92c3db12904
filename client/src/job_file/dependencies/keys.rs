//! Checks which keys an input from other units combines.

use toml::Spanned;

use crate::job_file::inputs::CHOICES;
use crate::job_file::raw::Input;
use crate::job_file::source::SourceText;
use crate::job_file::workflow_error::WorkflowError;
use crate::job_file::{JobFileError, Problem};

/// Key names, each with whether the key is set.
type Keys<'a> = &'a [(&'static str, bool)];

/// Checks that an input, or its `first` table, has exactly one origin and no unrelated keys.
pub(super) fn check_keys(
    source: &SourceText,
    raw: &Spanned<Input>,
    is_first: bool,
) -> Result<(), JobFileError> {
    let input = raw.get_ref();
    let has_producer = input.stage.is_some() || input.job.is_some();
    let origins = [
        input.file.is_some(),
        input.files.is_some(),
        input.axis.is_some(),
        input.stage.is_some(),
        input.job.is_some(),
        input.previous.is_some(),
    ];
    if origins.into_iter().filter(|is_set| *is_set).count() != 1 {
        let (key, choices) = if is_first {
            ("input.first", "`file`, `axis`, `stage` and `job`")
        } else {
            ("input", CHOICES)
        };
        return Err(source.error(raw.span(), Problem::OneOf { key, choices }));
    }
    let selectors = [
        ("gather", input.gather),
        ("group_by", input.group_by.is_some()),
        ("pairs", input.pairs.is_some()),
        ("at", !input.at.is_empty()),
    ];
    let forbidden_in_first = [
        ("path", input.path.is_some()),
        ("files", input.files.is_some()),
        ("previous", input.previous.is_some()),
    ];
    let rules: [(bool, Keys<'_>, &str); 7] = [
        (!has_producer, &selectors[2..], "without `stage` or `job`"),
        (!has_producer && input.previous.is_none(), &selectors[..2], "without `stage` or `job`"),
        (
            !has_producer && input.previous.is_none(),
            &[("output", input.output.is_some())],
            "without `stage`, `job` or `previous`",
        ),
        (input.previous.is_none(), &[("first", input.first.is_some())], "without `previous`"),
        (is_first, &forbidden_in_first, "in `first`"),
        (is_first, &selectors[..3], "in `first`, which must name a single file"),
        (input.pairs.is_some(), &[selectors[0], selectors[1], selectors[3]], "with `pairs`"),
    ];
    for (_, keys, place) in rules.into_iter().filter(|(applies, ..)| *applies) {
        if let Some((key, _)) = keys.iter().find(|(_, is_set)| *is_set) {
            return Err(source.error(raw.span(), WorkflowError::Misplaced { key, place }.into()));
        }
    }
    Ok(())
}

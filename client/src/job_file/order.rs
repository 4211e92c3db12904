//! Warns where alphabetical order puts `part-10` before `part-2`, or natural order `t0.5` before
//! `t0.25`.

use manyhands_core::internal::natural_cmp;
use manyhands_core::job::manifest::output_pattern::is_pattern;
use manyhands_core::job::manifest::plan::Items;
use manyhands_core::job::manifest::{Dependency, Draft, Manifest, Template, Values};

use super::edition::{Edition, UPGRADE};

/// Whether an argument lists the files that match a pattern among another unit's outputs.
pub(super) fn lists_outputs(draft: &Draft, dependencies: &[Dependency]) -> bool {
    has_list(draft) && dependencies.iter().any(|it| is_pattern(&it.output) && !it.is_control)
}

fn has_list(draft: &Draft) -> bool {
    let mut args = draft.args.iter().filter_map(|arg| Template::parse(arg).ok());
    args.any(|arg| arg.input_patterns().next().is_some())
}

/// The warning for a stage whose files reach a program in that order. `is_gathered` says whether
/// a later stage may gather its units.
pub(super) fn warning(manifest: &Manifest, edition: Edition, is_gathered: bool) -> Option<String> {
    let (draft, dependencies) = (manifest.draft(), manifest.dependencies());
    let generations = usize::from(dependencies.generation_units().is_some());
    let ordered = draft.axes.iter().take(if is_gathered { usize::MAX } else { generations });
    let on_axis = ordered.into_iter().find_map(|axis| match &axis.values {
        Values::Files(files) => misplaced(edition, files.iter().map(|file| file.name.as_str())),
        Values::List(_) | Values::Range { .. } | Values::Table(_) => None,
    });
    let paths = draft.inputs.iter().map(|input| input.path.as_str());
    let in_list = || has_list(draft).then(|| misplaced(edition, paths)).flatten();
    let fan_out = manifest.plan().and_then(|plan| plan.fan_out.as_ref());
    let is_written = is_gathered && fan_out.is_some_and(|it| it.items == Items::Files)
        || lists_outputs(draft, dependencies.list());
    let example = match on_axis.or_else(in_list) {
        Some([first, second]) if edition == Edition::Second => {
            return Some(format!(
                "warning: `{}` takes `{first}` before `{second}`, because digits after a point \
                 count as a whole number; if they are decimals, pad them with zeros",
                draft.name
            ));
        }
        Some([first, second]) => format!("`{first}` comes before `{second}`"),
        None if is_written && edition == Edition::First => {
            "a `part-10` would come before `part-2`".to_owned()
        }
        None => return None,
    };
    Some(format!(
        "warning: `{}` takes numbered files in alphabetical order, so {example}; for their \
         natural order, {UPGRADE}",
        draft.name
    ))
}

/// The first neighbours whose order is probably not the intended one.
fn misplaced<'a>(
    edition: Edition,
    names: impl Iterator<Item = &'a str> + Clone,
) -> Option<[&'a str; 2]> {
    let mut pairs = names.clone().zip(names.skip(1));
    let found = pairs.find(|(a, b)| match edition {
        Edition::First => a < b && natural_cmp(a, b).is_gt() && !differ_in_decimals(a, b),
        Edition::Second => a > b && natural_cmp(a, b).is_lt() && differ_in_decimals(a, b),
    });
    found.map(Into::into)
}

/// Whether two names first differ in digits that follow a digit and a point.
fn differ_in_decimals(a: &str, b: &str) -> bool {
    let same = a.bytes().zip(b.bytes()).take_while(|(a, b)| a == b).count();
    let mut before = a.as_bytes()[..same].iter().rev().skip_while(|it| it.is_ascii_digit());
    before.next() == Some(&b'.') && before.next().is_some_and(u8::is_ascii_digit)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn whole_numbers_and_decimals_need_different_orders() {
        for (edition, names, is_misplaced) in [
            (Edition::First, ["t10", "t9"], true),
            (Edition::First, ["t.10", "t.9"], true),
            (Edition::First, ["t0.25", "t0.5"], false),
            (Edition::Second, ["t9", "t10"], false),
            (Edition::Second, ["t0.5", "t0.25"], true),
            (Edition::Second, ["t0.25", "t0.50"], false),
        ] {
            assert_eq!(misplaced(edition, names.into_iter()).is_some(), is_misplaced, "{names:?}");
        }
    }
}

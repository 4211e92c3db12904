//! Corrections at the places in the source that diagnostics name.

use super::brackets::closing;

const THIS: &str = "this->";
const VA_LIST_CAST: &str = "(__builtin_va_list *)";

/// Clang refuses a constant outside of an enumeration's range, which GCC accepts. In this macro it
/// only has to fold the expression, which it does as GCC would.
const FOLD: &str = "__manyhands_fold";
pub(super) const FOLD_DEFINITION: &str =
    "-D__manyhands_fold(...)=(__builtin_constant_p(__VA_ARGS__)?(__VA_ARGS__):(__VA_ARGS__))";

/// A replacement for one conversion of a `printf` or `scanf` format, for the `void` of `main`,
/// for a member's name that lacks `this->`, for the `&` before a `va_list`, or for a cast.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Fix {
    /// The source file, as clang names it.
    pub file: String,
    line: usize,
    /// The start column and the exclusive end column, counted in bytes from 1.
    columns: (usize, usize),
    replacement: String,
}

impl Fix {
    /// Parses `a.c":{6:76-6:80}:"%5llu"`.
    pub(super) fn parse(text: &str) -> Option<Self> {
        let (file, rest) = text.split_once("\":{")?;
        let (range, replacement) = rest.split_once("}:\"")?;
        let numbers: Vec<usize> = range.split([':', '-']).flat_map(str::parse).collect();
        let [line, start, last_line, end] = numbers[..] else { return None };
        let replacement = replacement.strip_suffix('"')?.to_owned();
        (line == last_line && start < end).then(|| Self {
            file: file.to_owned(),
            line,
            columns: (start, end),
            replacement,
        })
    }

    /// With `-fpermissive`, GCC finds a member of a dependent base class without `this->`.
    pub(super) fn qualify_member(origin: &str, message: &str) -> Option<Self> {
        let rest = message.strip_prefix("explicit qualification required to use member '")?;
        let (name, _) = rest.split_once('\'')?;
        let (file, line, column) = position(origin.strip_suffix(": ")?)?;
        Some(Self {
            file: file.to_owned(),
            line,
            columns: (column, column.checked_add(name.len())?),
            replacement: format!("{THIS}{name}"),
        })
    }

    /// Corrects `&list` or `(&list)` at `origin`, which may be in a macro.
    ///
    /// Portable code expects a `va_list *` from it unless `__x86_64__` is defined. Our `va_list` is
    /// an array as on that processor, so a parameter of that type is itself that pointer.
    pub(super) fn cast_va_list(origin: &str) -> impl Iterator<Item = Self> {
        ["", "("].into_iter().filter_map(move |prefix| {
            let (file, line, column) = position(origin)?;
            Some(Self {
                file: file.to_owned(),
                line,
                columns: (column, column.checked_add(prefix.len() + 1)?),
                replacement: format!("{prefix}{VA_LIST_CAST}"),
            })
        })
    }

    /// Wraps the cast at `origin` in [`FOLD`].
    pub(super) fn fold_cast(origin: &str) -> Option<Self> {
        let (file, line, column) = position(origin)?;
        Some(Self {
            file: file.to_owned(),
            line,
            columns: (column, column),
            replacement: FOLD.into(),
        })
    }

    /// Whether both fixes replace the same conversion.
    #[must_use]
    pub fn is_at_same_place(&self, other: &Self) -> bool {
        (&self.file, self.line, self.columns) == (&other.file, other.line, other.columns)
    }

    /// Applies the fix to `source`. Fixes of one line must be applied from right to left.
    /// Returns `None` if the source does not have the expected text at that position.
    pub fn apply(&self, source: &mut Vec<u8>) -> Option<()> {
        let lines = source.split_inclusive(|byte| *byte == b'\n');
        let offset: usize = lines.take(self.line.checked_sub(1)?).map(<[u8]>::len).sum();
        let (start, end) = self.columns;
        let range = offset + start.checked_sub(1)?..offset + end - 1;
        if self.replacement == FOLD {
            let end = range.start + cast_length(source.get(range.start..)?)?;
            source.insert(end, b')');
            source.splice(range, format!("{FOLD}(").into_bytes());
            return Some(());
        }
        let mut replacement = self.replacement.clone().into_bytes();
        match *source.get(range.clone())? {
            // Clang also corrects the signedness, which would change how a value is printed.
            [b'%', .., conversion] if self.replacement.contains("ll") => {
                *replacement.last_mut()? = conversion;
            }
            [b'%', ..] | [b'v', b'o', b'i', b'd'] => {}
            ref name if replacement.strip_prefix(THIS.as_bytes()) == Some(name) => {}
            [ref prefix @ .., b'&']
                if replacement == [prefix, VA_LIST_CAST.as_bytes()].concat() => {}
            _ => return None,
        }
        source.splice(range, replacement);
        Some(())
    }
}

/// The length of `static_cast<T>(a)`, `T(a)`, `(T)(a)`, `(T)-1` or a template's parameter at the
/// start of `source`.
fn cast_length(source: &[u8]) -> Option<usize> {
    let text = source.utf8_chunks().next()?.valid();
    let is_name = |it: char| it.is_alphanumeric() || it == '_' || it == ':';
    let (name, after_name) = text.split_at(text.find(|it| !is_name(it))?);
    let end = || Some(closing(text)? + 1);
    if !name.is_empty() {
        let is_macro = name.len() > 2 && !name.contains(char::is_lowercase);
        return match after_name.chars().next()? {
            '(' => end().filter(|_| !is_macro),
            '<' => end().filter(|_| name == "static_cast"),
            _ => Some(name.len()),
        };
    }
    let operand = text[end()?..].trim_start_matches([' ', '-', '~']);
    let length = match operand.find(|it| !is_name(it)).filter(|_| text.starts_with('('))? {
        length if operand[length..].starts_with('(') => closing(operand)? + 1,
        0 => return None,
        length => length,
    };
    Some(text.len() - operand.len() + length)
}

/// Parses `file:line:column`.
pub(super) fn position(origin: &str) -> Option<(&str, usize, usize)> {
    let (rest, column) = origin.rsplit_once(':')?;
    let (file, line) = rest.rsplit_once(':')?;
    Some((file, line.parse().ok()?, column.parse().ok()?))
}

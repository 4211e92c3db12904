//! Corrections at the places in the source that diagnostics name.

const THIS: &str = "this->";
const VA_LIST_CAST: &str = "(__builtin_va_list *)";

/// A replacement for one conversion of a `printf` or `scanf` format, for the `void` of `main`,
/// for a member's name that lacks `this->`, or for the `&` before a `va_list`.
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

/// Parses `file:line:column`.
pub(super) fn position(origin: &str) -> Option<(&str, usize, usize)> {
    let (rest, column) = origin.rsplit_once(':')?;
    let (file, line) = rest.rsplit_once(':')?;
    Some((file, line.parse().ok()?, column.parse().ok()?))
}

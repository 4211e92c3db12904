//! An argument with placeholders.

use std::collections::BTreeMap;

use super::output_pattern;

/// Starts the name of a placeholder that stands for input files, as in `{input:reads/*.fq}`.
pub const INPUT_PREFIX: &str = "input:";

/// An argument in which `{axis}` stands for the unit's value on that axis.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Template {
    parts: Vec<Part>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Part {
    Text(String),
    Axis(String),
}

/// A syntax error in a template.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TemplateError {
    /// `{` without `}`.
    #[error("`{{` is never closed; write `{{{{` for a brace")]
    Open,
    /// `}` without `{`.
    #[error("`}}` has no matching `{{`; write `}}}}` for a literal brace")]
    Close,
}

impl Template {
    /// Parses a template: `{name}` is a placeholder, `{{` and `}}` are braces.
    ///
    /// # Errors
    /// If the braces do not match.
    pub fn parse(text: &str) -> Result<Self, TemplateError> {
        let mut parts = Vec::new();
        let mut plain = String::new();
        let mut rest = text;
        while let Some(at) = rest.find(['{', '}']) {
            plain.push_str(&rest[..at]);
            let (brace, after) = rest[at..].split_at(1);
            if let Some(after) = after.strip_prefix(brace) {
                plain.push_str(brace);
                rest = after;
                continue;
            }
            if brace == "}" {
                return Err(TemplateError::Close);
            }
            let (name, after) = after.split_once('}').ok_or(TemplateError::Open)?;
            parts.push(Part::Text(std::mem::take(&mut plain)));
            parts.push(Part::Axis(name.to_owned()));
            rest = after;
        }
        plain.push_str(rest);
        parts.push(Part::Text(plain));
        Ok(Self { parts })
    }

    /// The axis names in the placeholders.
    pub fn axes(&self) -> impl Iterator<Item = &str> {
        self.parts.iter().filter_map(|part| match part {
            Part::Axis(name) => Some(name.as_str()),
            Part::Text(_) => None,
        })
    }

    /// The patterns of its `{input:…}` placeholders.
    pub fn input_patterns(&self) -> impl Iterator<Item = &str> {
        self.axes().filter_map(|name| name.strip_prefix(INPUT_PREFIX))
    }

    /// Splits an argument at its `{input:…}` placeholder. Returns the filled text before it, the
    /// pattern, and the filled text after it.
    pub(super) fn around_input(&self, values: &BTreeMap<&str, String>) -> Option<[String; 3]> {
        let (at, pattern) = self.parts.iter().enumerate().find_map(|(at, part)| match part {
            Part::Axis(name) if !values.contains_key(name.as_str()) => {
                Some((at, name.strip_prefix(INPUT_PREFIX)?))
            }
            Part::Axis(_) | Part::Text(_) => None,
        })?;
        let fill = |parts: &[Part]| Self { parts: parts.to_vec() }.fill(values);
        let pattern = pattern.trim_end_matches('/').to_owned();
        Some([fill(&self.parts[..at]), pattern, fill(&self.parts[at + 1..])])
    }

    /// The arguments that it stands for: one, or one for each of the `inputs` that it lists.
    pub(super) fn expand(&self, values: &BTreeMap<&str, String>, inputs: &[&str]) -> Vec<String> {
        let Some([before, pattern, after]) = self.around_input(values) else {
            return vec![self.fill(values)];
        };
        let listed = inputs.iter().filter(|path| output_pattern::matches(&pattern, path));
        listed.map(|path| format!("{before}{path}{after}")).collect()
    }

    /// Fills in the placeholders. A missing value, which validation rules out, becomes an empty
    /// string.
    #[must_use]
    pub fn fill(&self, values: &BTreeMap<&str, String>) -> String {
        let fill = |part: &Part| match part {
            Part::Text(text) => text.clone(),
            Part::Axis(name) => values.get(name.as_str()).cloned().unwrap_or_default(),
        };
        self.parts.iter().map(fill).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(template: &str, expected: &str) {
        let values = BTreeMap::from([("p", "31".to_owned()), ("q", "7".to_owned())]);
        assert_eq!(Template::parse(template).unwrap().fill(&values), expected);
    }

    #[test]
    fn placeholders_are_filled_and_doubled_braces_kept() {
        check("", "");
        check("plain", "plain");
        check("--exponent={p}", "--exponent=31");
        check("{p}{q}", "317");
        check("{{p}}", "{p}");
        check("{{{p}}}", "{31}");
    }

    #[test]
    fn input_placeholder_repeats_its_argument_for_each_file() {
        let values = BTreeMap::from([("p", "{input:all}".to_owned())]);
        let inputs = ["all/1/a.bam", "ref.fa", "all/0/a.bam", "all/0/a.bai"];
        let expand = |text| Template::parse(text).unwrap().expand(&values, &inputs);
        assert_eq!(expand("-I={input:all/*/*.bam}"), ["-I=all/1/a.bam", "-I=all/0/a.bam"]);
        assert_eq!(expand("{input:all/}").len(), 3);
        assert_eq!(expand("{input:absent}"), [""; 0]);
        assert_eq!([expand("{p}"), expand("{{input:all}}")], [["{input:all}"]; 2]);
    }

    #[test]
    fn unmatched_braces_are_refused() {
        assert_eq!(Template::parse("{p"), Err(TemplateError::Open));
        assert_eq!(Template::parse("p}"), Err(TemplateError::Close));
        let message = Template::parse("{p").unwrap_err().to_string();
        assert_eq!(message, "`{` is never closed; write `{{` for a brace");
    }
}

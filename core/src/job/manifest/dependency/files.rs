//! Which of a predecessor's outputs a unit reads, and at which paths.

use std::borrow::Cow;

use super::{AxisMatch, Dependencies, Dependency, Predecessor};
use crate::job::manifest::axis::{positions, texts};
use crate::job::manifest::output_pattern::{self, STDOUT};
use crate::job::manifest::parameters::{self, Parameters};
use crate::job::manifest::template::Template;

/// What a unit reads from one predecessor.
#[derive(Clone, Debug)]
pub struct Wanted<'a> {
    pub(crate) dependencies: &'a Dependencies,
    input: Predecessor,
    /// The dependency.
    pub dependency: &'a Dependency,
    /// The output's name or pattern, with its placeholders filled.
    pub output: Cow<'a, str>,
}

impl Dependencies {
    /// What the unit reads from this predecessor.
    #[must_use]
    pub fn wanted(&self, input: Predecessor) -> Wanted<'_> {
        let dependency = &self.list[input.dependency];
        let output = self.fill(&dependency.output, input);
        Wanted { dependencies: self, input, dependency, output }
    }

    /// The path of an input that is one file; `None` for the standard input.
    #[must_use]
    pub fn path(&self, input: Predecessor) -> Option<String> {
        let wanted = self.wanted(input);
        wanted.path(&wanted.output)
    }

    fn fill<'a>(&self, text: &'a str, input: Predecessor) -> Cow<'a, str> {
        match self.is_named() && text.contains('{') {
            true => parameters::fill(text, &self.parameters(input)),
            false => Cow::Borrowed(text),
        }
    }

    /// The reader's parameters, overridden by those in which the predecessor differs from it.
    fn parameters(&self, input: Predecessor) -> Parameters<'_> {
        let own = self.axes.as_deref().unwrap_or_default();
        let (mut values, mut rest) = (texts(&positions(own, input.reader)), input.unit);
        for matched in self.list[input.dependency].matches().iter().rev() {
            let length = matched.length(self.lengths());
            if let Some(axis) = matched.axis() {
                values.retain(|name, _| !axis.defines(name));
                values.extend(texts(&[(axis, (rest % length).into())]));
            }
            rest /= length;
        }
        values
    }
}

impl Wanted<'_> {
    /// Whether the reader's inputs are [named](Dependencies::is_named).
    #[must_use]
    pub fn is_named(&self) -> bool {
        self.dependencies.is_named()
    }

    /// Whether it is any number of files, instead of one.
    #[must_use]
    pub fn is_pattern(&self) -> bool {
        self.dependencies.is_named() && output_pattern::is_pattern(&self.dependency.output)
    }

    /// Whether the predecessor's output `name` is wanted.
    #[must_use]
    pub fn matches(&self, name: &str) -> bool {
        match self.is_pattern() {
            true => name != STDOUT && output_pattern::matches(&self.output, name),
            false => name == self.output,
        }
    }

    /// The path at which the unit gets the output `name`; `None` for the standard input.
    #[must_use]
    pub fn path(&self, name: &str) -> Option<String> {
        let Self { dependencies, input, dependency, .. } = *self;
        let path = dependency.path.as_ref()?;
        if !dependencies.is_named() {
            let template = Template::parse(path).ok().filter(|it| it.axes().count() > 0);
            return Some(match template {
                _ if !dependency.gathers() => path.clone(),
                Some(template) => without_colons(template.fill(&dependencies.parameters(input))),
                None => self.numbered(path, name),
            });
        }
        let filled = match dependencies.fill(path, input).into_owned() {
            filled if !dependency.gathers() => filled,
            filled if filled == *path => return Some(self.numbered(path, name)),
            filled => without_colons(filled),
        };
        if !self.is_pattern() {
            return Some(filled);
        }
        let folder = output_pattern::folder(&self.output);
        let below = name.strip_prefix(folder).unwrap_or(name).trim_start_matches('/');
        Some(if filled.is_empty() { below.to_owned() } else { format!("{filled}/{below}") })
    }

    /// The path of a gathered file in its predecessor's folder. Where units are matched by value or
    /// generation, the number counts within the group, so that other groups do not affect it.
    fn numbered(&self, path: &str, name: &str) -> String {
        let Self { dependencies, input, dependency, .. } = *self;
        let is_joined = |it: &AxisMatch| matches!(it, AxisMatch::Where { .. });
        let is_generation =
            dependency.source().is_none() || dependency.is_first_only() && dependencies.is_named();
        let edges = &dependencies.edges[input.dependency];
        let (number, count) = match is_generation || dependency.matches().iter().any(is_joined) {
            true => (input.nth, edges.fan_in(input.reader)),
            false => (input.unit, edges.source_units()),
        };
        let digits = count.saturating_sub(1).to_string().len();
        format!("{path}/{number:0digits$}/{name}")
    }
}

/// A path cannot have a colon, but a value such as the interval `chr1:1-100` can.
fn without_colons(path: String) -> String {
    if path.contains(':') { path.replace(':', "_") } else { path }
}

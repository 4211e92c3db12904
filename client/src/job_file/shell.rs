//! Turns a shell script with placeholders into a template in which values stay text.
//!
//! Only `{name}` of a parameter is a placeholder, so the shell's and awk's braces need no escaping.
//! A parameter whose values are all plain words is filled in. Any other reaches the script in an
//! environment variable, which the shell never parses as code.

use std::collections::BTreeMap;

use manyhands_core::job::manifest::template::INPUT_PREFIX;
use manyhands_core::job::manifest::{Axis, Values};

/// A translated script.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Script {
    pub(super) template: String,
    /// The templates of the variables that it reads.
    pub(super) variables: BTreeMap<String, String>,
    /// The template of its positional arguments, if it lists inputs.
    pub(super) input_list: Option<String>,
}

/// What encloses a place in a script.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Scope {
    Single,
    Double,
    Parentheses,
    Backticks,
    Comment,
}

pub(super) fn escape_braces(text: &str) -> String {
    text.replace('{', "{{").replace('}', "}}")
}

pub(super) fn translate(text: &str, axes: &[Axis]) -> Result<Script, String> {
    // Editors on Windows end the lines of a multi-line string so.
    let text = text.replace("\r\n", "\n");
    let (mut script, mut scopes, mut at) = (Script::default(), Vec::new(), 0);
    while let Some(char) = text[at..].chars().next() {
        let (before, rest, scope) = (&text[..at], &text[at..], scopes.last().copied());
        let name = rest.strip_prefix('{').and_then(|it| it.split_once('}')).map(|(name, _)| name);
        if let Some(name) = name.filter(|_| !before.ends_with('$') && scope != Some(Scope::Comment))
            && let Some(replacement) = script.placeholder(name, axes, scope, before)?
        {
            script.template.push_str(&replacement);
            at += name.len() + 2;
            continue;
        }
        let is_escape = char == '\\' && !matches!(scope, Some(Scope::Single | Scope::Comment));
        let length = rest.chars().take(1 + usize::from(is_escape)).map(char::len_utf8).sum();
        script.template.push_str(&escape_braces(&rest[..length]));
        track(&mut scopes, char, before);
        at += length;
    }
    Ok(script)
}

/// Opens or closes a scope for an unescaped character.
fn track(scopes: &mut Vec<Scope>, char: char, before: &str) {
    let starts_word = before.is_empty() || before.ends_with([' ', '\t', '\n', ';']);
    match (scopes.last(), char) {
        (Some(Scope::Single), '\'')
        | (Some(Scope::Double), '"')
        | (Some(Scope::Parentheses), ')')
        | (Some(Scope::Backticks), '`')
        | (Some(Scope::Comment), '\n') => drop(scopes.pop()),
        (Some(Scope::Single | Scope::Comment), _) => {}
        (_, '`') => scopes.push(Scope::Backticks),
        (Some(Scope::Double), '(') if before.ends_with('$') => scopes.push(Scope::Parentheses),
        (Some(Scope::Double), _) => {}
        (_, '\'') => scopes.push(Scope::Single),
        (_, '"') => scopes.push(Scope::Double),
        (_, '(') => scopes.push(Scope::Parentheses),
        (_, '#') if starts_word => scopes.push(Scope::Comment),
        _ => {}
    }
}

impl Script {
    /// The text for `{name}`, or `None` if it is no placeholder.
    fn placeholder(
        &mut self,
        name: &str,
        axes: &[Axis],
        scope: Option<Scope>,
        before: &str,
    ) -> Result<Option<String>, String> {
        let template = format!("{{{name}}}");
        let defines = |axis: &&Axis| axis.name == name || axis.titles().any(|title| title == name);
        let variable = match axes.iter().find(defines) {
            Some(axis) if has_plain_values(axis, name) => return Ok(Some(template)),
            Some(_) => {
                let known = self.variables.iter().find(|(_, it)| **it == template);
                let new = || format!("MANYHANDS_VALUE_{}", self.variables.len() + 1);
                let variable = known.map_or_else(new, |(variable, _)| variable.clone());
                self.variables.insert(variable.clone(), template.clone());
                variable
            }
            None if !name.starts_with(INPUT_PREFIX) => return Ok(None),
            None if *self.input_list.get_or_insert_with(|| template.clone()) == template => {
                "@".to_owned()
            }
            None => return Err("a script can have only one kind of `{input:…}`".to_owned()),
        };
        // The quotes of a here-document are text, so its scopes are unknown.
        if before.replace("<<<", "").contains("<<") {
            return Err(format!(
                "`{template}` has spaces or special characters, and comes after `<<`; copy it to a \
                 shell variable in the first line, and use that"
            ));
        }
        Ok(Some(match scope {
            Some(Scope::Double) => format!("${{{{{variable}}}}}"),
            Some(Scope::Single) => format!("'\"${{{{{variable}}}}}\"'"),
            _ => format!("\"${{{{{variable}}}}}\""),
        }))
    }
}

/// Whether every value of the parameter `name` means the same in and outside quotes.
fn has_plain_values(axis: &Axis, name: &str) -> bool {
    let is_plain = |text: &str| {
        !text.is_empty() && text.chars().all(|it| it.is_alphanumeric() || "+-./:_".contains(it))
    };
    match &axis.values {
        Values::Range { .. } => true,
        Values::List(texts) => texts.iter().all(|text| is_plain(text)),
        Values::Files(files) => files.iter().all(|file| is_plain(&file.name)),
        Values::Table(table) => {
            (0..table.count()).all(|row| table.cell(name, row).is_none_or(is_plain))
        }
    }
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use std::process::Command;

    use manyhands_core::job::manifest::Template;

    use super::*;

    const HOSTILE: &str = "a  'b\" $(echo x) `echo y` ; * \\ {n}";

    fn axes() -> [Axis; 2] {
        let list = |name: &str, value: &str| Axis {
            name: name.into(),
            values: Values::List(vec![value.into()]),
        };
        [list("n", "3"), list("text", HOSTILE)]
    }

    fn run(text: &str) -> String {
        let script = translate(text, &axes()).unwrap();
        let values = BTreeMap::from([("n", "3".to_owned()), ("text", HOSTILE.to_owned())]);
        let fill = |text: &str| Template::parse(text).unwrap().fill(&values);
        let mut bash = Command::new("bash");
        bash.args(["-c", &fill(&script.template), "command", "in 1", "in 2"]);
        bash.envs(script.variables.iter().map(|(name, value)| (name, fill(value))));
        String::from_utf8(bash.output().unwrap().stdout).unwrap()
    }

    #[test]
    fn values_stay_text_in_every_kind_of_quotes() {
        for text in [
            "printf '[%s]' {text}",
            "printf '[%s]' \"{text}\"",
            "printf '[%s]' '{text}'",
            "printf '[%s]' \"$(printf %s {text})\"",
            "printf '[%s]' \"`printf %s {text}`\"",
            "# don't {text}\r\n: \\' \"it's (\" ${#HOME}; printf '[%s]' {text}",
        ] {
            assert_eq!(run(text), format!("[{HOSTILE}]"), "{text}");
        }
    }

    #[test]
    fn other_braces_belong_to_the_script() {
        assert_eq!(run("n=7; echo {1..{n}} ${n} {a,b} | awk '{print $3, $4, $6}'"), "3 7 b\n");
        assert_eq!(run("cat <<E\nn={n}\nE"), "n=3\n");
        assert_eq!(run("printf '[%s]' {input:*.fq}"), "[in 1][in 2]");
    }

    proptest::proptest! {
        #[test]
        fn any_script_without_parameters_is_unchanged(text in r#"[a{}$'"`()\\#<é \n]{0,30}"#) {
            let template = translate(&text, &axes()).unwrap().template;
            assert_eq!(Template::parse(&template).unwrap().fill(&BTreeMap::new()), text);
        }
    }

    #[test]
    fn unsafe_value_in_a_here_document_is_refused() {
        assert!(translate("cat <<E\n{text}\nE", &axes()).unwrap_err().contains("after `<<`"));
    }
}

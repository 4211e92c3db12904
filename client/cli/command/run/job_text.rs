//! Writes the job file that a `manyhands run` command stands for.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use manyhands_console::failure::Failure;
use manyhands_core::base::limits::INPUTS_MAX;
use manyhands_core::base::{path, text};
use manyhands_os::advice;
use toml::{Table, Value};

use super::args::Run;

/// The replacement strings of GNU parallel that a job file has no equivalent for.
const UNSUPPORTED: [&str; 6] = ["{.}", "{/}", "{//}", "{/.}", "{#}", "{%}"];

/// Returns the job file. Its paths start with `base`, which stands for the current folder.
pub(super) fn render(run: &Run, base: &Path, warn: impl Fn(&str)) -> Result<String, Failure> {
    let end = run.words.iter().position(|word| is_separator(word)).unwrap_or(run.words.len());
    let (words, lists) = (&run.words[..end], lists(&run.words[end..])?);
    let local = |path: &Path| Value::from(base.join(path).to_string_lossy().into_owned());
    let mut job = Table::new();
    job.insert("edition".into(), 2.into());
    job.insert("name".into(), name(words).into());
    let default_image = Some(Path::new("environment.yml")).filter(|path| path.is_file());
    let optional = [
        ("image", run.image.as_deref().or(default_image).map(local)),
        ("cores", run.cores.map(|cores| i64::from(cores).into())),
        ("memory", run.memory.clone().map(Value::from)),
        ("hosts", run.hosts.clone().map(Value::from)),
        ("quorum", run.quorum.map(|size| table([("size", size.into())]))),
    ];
    job.extend(optional.into_iter().filter_map(|(key, value)| Some((key.to_owned(), value?))));
    job.insert("command".into(), command(words, lists.len())?);
    let outputs = run.output.iter().map(|pattern| numbered(pattern, lists.len()));
    job.insert("outputs".into(), outputs.collect::<Vec<_>>().into());
    // One unit cannot get two files with one name, so all units then get all, at their paths.
    let has_clash = share_a_name(lists.iter().filter(|list| are_files(list)));
    let listed = lists.iter().filter(|list| has_clash && are_files(list)).flatten();
    let sent: Vec<String> = run.input.iter().chain(listed).cloned().collect();
    let shared = shared_inputs(words, &sent, &run.output)?;
    let file = |name: &String| table([("path", (&**name).into()), ("file", local(name.as_ref()))]);
    let (mut inputs, mut axes): (Vec<Value>, Vec<Value>) =
        (shared.iter().map(file).collect(), Vec::new());
    for (name, values) in (1..).map(|number: u32| number.to_string()).zip(lists) {
        if let Some(warning) = partly_files(&values) {
            warn(&warning);
        }
        if has_clash || !are_files(&values) {
            axes.push(table([("name", name.into()), ("values", values.into())]));
            continue;
        }
        let pattern = |value: &String| glob::Pattern::escape(&base.join(value).to_string_lossy());
        let patterns: Vec<String> = values.iter().map(pattern).collect();
        inputs.push(table([("path", format!("{{{name}}}").into()), ("axis", (&*name).into())]));
        axes.push(table([("name", name.into()), ("files", patterns.into())]));
    }
    job.extend([("input".to_owned(), inputs.into()), ("axis".to_owned(), axes.into())]);
    job.retain(|_, value| value.as_array().is_none_or(|list| !list.is_empty()));
    toml::to_string(&job).map_err(Failure::failed)
}

fn are_files(values: &[String]) -> bool {
    values.iter().all(|value| Path::new(value).is_file())
}

/// Explains why a list that has files or folders is treated as text.
fn partly_files(values: &[String]) -> Option<String> {
    let other = values.iter().find(|value| !Path::new(value).is_file())?;
    let existing = values.iter().find(|value| Path::new(value).exists())?;
    Some(format!(
        "warning: `{other}` is not a file, so the values of its list are only text, and \
         `{existing}` is not sent unless --input names it"
    ))
}

/// Whether two of the lists have a file with the same name.
fn share_a_name<'a>(mut lists: impl Iterator<Item = &'a Vec<String>>) -> bool {
    let mut seen = BTreeSet::new();
    lists.any(|list| {
        let names: BTreeSet<_> = list.iter().map(|it| Path::new(it).file_name()).collect();
        names.into_iter().any(|name| !seen.insert(name))
    })
}

fn table<const N: usize>(entries: [(&str, Value); N]) -> Value {
    Value::Table(entries.into_iter().map(|(key, value)| (key.to_owned(), value)).collect())
}

fn is_separator(word: &str) -> bool {
    word.starts_with(":::")
}

/// The lists of values in `::: a b :::: file`.
fn lists(words: &[String]) -> Result<Vec<Vec<String>>, Failure> {
    let lines = |file: &String| {
        let unreadable = |cause| Failure::bad_input(format!("{file}: {cause}"));
        let bytes = if file == "-" {
            std::io::read_to_string(std::io::stdin()).map(Vec::from)
        } else {
            fs::read(file)
        };
        let bytes = bytes.map_err(|error| unreadable(advice::file(&error)))?;
        let text = text::decode(bytes).map_err(|error| unreadable(error.to_string()))?;
        Ok(text.lines().map(str::trim).filter(|line| !line.is_empty()).map(str::to_owned).collect())
    };
    let list = |group: &[String]| match (&*group[0], &group[1..]) {
        (":::", values) => Ok(values.to_vec()),
        ("::::", [file]) => lines(file),
        _ => Err(Failure::bad_input("a list is `::: VALUE...` or `:::: FILE`")),
    };
    let lists: Vec<Vec<String>> =
        words.chunk_by(|_, next| !is_separator(next)).map(list).collect::<Result<_, _>>()?;
    if lists.iter().any(Vec::is_empty) {
        return Err(Failure::bad_input("a list has no values"));
    }
    Ok(lists)
}

/// The name of the command's program.
fn name(words: &[String]) -> String {
    let program =
        words.iter().flat_map(|word| word.split_whitespace()).find(|word| !word.contains('='));
    let program = program.unwrap_or_default();
    let name = program.rsplit('/').next().unwrap_or_default().chars();
    let name: String =
        name.filter(|it| it.is_alphanumeric() || "._-".contains(*it)).take(30).collect();
    if name.is_empty() { "run".to_owned() } else { name }
}

/// Replaces `{}` by the placeholder of the only list.
fn numbered(text: &str, lists: usize) -> String {
    if lists == 1 { text.replace("{}", "{1}") } else { text.to_owned() }
}

fn command(words: &[String], lists: usize) -> Result<Value, Failure> {
    let has = |text: &str| words.iter().any(|word| word.replace("${", "").contains(text));
    if words.is_empty() {
        return Err(Failure::bad_input("the command is missing before `:::`"));
    }
    if let Some(text) = UNSUPPORTED.into_iter().find(|text| has(text)) {
        let hint = "use the shell instead, as in 'f={}; sort \"$f\" > \"${f%.*}.out\"'";
        return Err(Failure::bad_input(format!("`{text}` is not supported")).hint(hint));
    }
    if lists > 1 && has("{}") {
        return Err(Failure::bad_input(
            "with several lists, write `{1}` and `{2}` instead of `{}`",
        ));
    }
    let placeholders: Vec<String> = (1..=lists).map(|number| format!("{{{number}}}")).collect();
    let is_used = has("{}") || placeholders.iter().any(|it| has(it));
    let appended = placeholders.iter().filter(|_| !is_used).cloned();
    if let [script] = words {
        let all: Vec<String> = [numbered(script, lists)].into_iter().chain(appended).collect();
        return Ok(all.join(" ").into());
    }
    let escape = |word: &String| {
        let escaped = numbered(word, lists).replace('{', "{{").replace('}', "}}");
        placeholders.iter().fold(escaped, |text, it| text.replace(&format!("{{{it}}}"), it))
    };
    Ok(words.iter().map(escape).chain(appended).collect::<Vec<_>>().into())
}

/// The relative paths of the files that the command names, and of those below each `--input`.
fn shared_inputs(
    words: &[String],
    inputs: &[String],
    outputs: &[String],
) -> Result<BTreeSet<String>, Failure> {
    let plain = |text: &str| text.trim_start_matches("./").trim_end_matches('/').to_owned();
    let parts = words
        .iter()
        .flat_map(|it| it.split(|it: char| it.is_whitespace() || "'\"=<>|;&()".contains(it)));
    let quoted = words.iter().flat_map(|word| word.split(['\'', '"']));
    let protected: Vec<String> = words.iter().map(|word| word.replace("\\ ", "\0")).collect();
    let escaped = protected.iter().flat_map(|word| word.split(' ')).map(|it| it.replace('\0', " "));
    let named = words.iter().map(String::as_str).chain(parts).chain(quoted);
    let named = named.map(plain).chain(escaped.map(|it| plain(&it)));
    // An earlier run may have left an output here, which a program might append to.
    let is_input =
        |it: &String| path::check(it).is_ok() && Path::new(it).is_file() && !outputs.contains(it);
    let mut files: BTreeSet<String> = named.filter(is_input).collect();
    let mut pending: Vec<String> = inputs.iter().map(|input| plain(input)).collect();
    while let Some(name) = pending.pop().filter(|_| files.len() <= INPUTS_MAX) {
        let refuse = |cause: String| Failure::bad_input(format!("--input {name}: {cause}"));
        path::check(&name).map_err(|error| refuse(error.to_string()))?;
        if !Path::new(&name).is_dir() {
            files.insert(name);
            continue;
        }
        for entry in fs::read_dir(&name).map_err(|error| refuse(advice::file(&error)))? {
            let child = entry?.file_name().to_string_lossy().into_owned();
            pending.extend((!child.starts_with('.')).then(|| format!("{name}/{child}")));
        }
    }
    Ok(files)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(text: &str) -> Vec<String> {
        text.split(' ').map(str::to_owned).collect()
    }

    #[test]
    fn values_replace_their_placeholders_or_are_appended() {
        let text = |words: &[String], lists| command(words, lists).unwrap().to_string();
        assert_eq!(text(&words("echo -n"), 2), r#"["echo", "-n", "{1}", "{2}"]"#);
        assert_eq!(text(&words("awk {print} {}.txt"), 1), r#"["awk", "{{print}}", "{1}.txt"]"#);
        assert_eq!(text(&["echo ${1} | cat -".to_owned()], 1), r#""echo ${1} | cat - {1}""#);
        assert!(command(&words("gzip {.}"), 1).is_err() && command(&words("echo {}"), 2).is_err());
    }

    #[test]
    fn lists_start_at_separators() {
        assert_eq!(lists(&words("::: a b ::: 1")).unwrap(), [words("a b"), words("1")]);
        for bad in [":::", "::: a :::+ b", ":::: /no/such/file"] {
            assert!(lists(&words(bad)).is_err(), "{bad}");
        }
    }
}

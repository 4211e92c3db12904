//! Translations of the site's strings. A translation maps the English text to its replacement, so
//! operators can also reword the English site.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::sync::Arc;

use manyhands_core::base::text;

const ENGLISH: &str = "en";
const GERMAN: &str = include_str!("words.de.toml");

/// Maps each key of an earlier release to the current key.
const RENAMED_KEYS: &str = include_str!("renamed_keys.toml");

type Table = BTreeMap<String, String>;

#[derive(Debug, Default)]
pub(crate) struct Language {
    /// The language code, such as `de`.
    pub(crate) code: String,
    texts: Table,
}

impl Language {
    /// Translates a string, falling back to English.
    pub(crate) fn t<'a>(&'a self, english: &'a str) -> &'a str {
        self.texts.get(english).map_or(english, String::as_str)
    }

    /// Translates a string, and replaces each `{}` with a value.
    pub(crate) fn format(&self, english: &str, values: &[&str]) -> String {
        let values = values.iter().copied().chain(std::iter::repeat(""));
        self.t(english).split("{}").zip(values).flat_map(<[&str; 2]>::from).collect()
    }

    /// The language's name in that language, or its code.
    pub(crate) fn name(&self) -> &str {
        let has_name = self.code == ENGLISH || self.texts.contains_key("English");
        if has_name { self.t("English") } else { &self.code }
    }
}

/// The available languages, English first.
#[derive(Debug)]
pub(crate) struct Languages(pub(crate) Vec<Arc<Language>>);

impl Languages {
    /// Merges the built-in languages with the operator's `words.LANG.toml` files.
    pub(crate) fn read(folder: &Path) -> Result<Self, String> {
        let built_in = [(ENGLISH.to_owned(), Table::new()), ("de".to_owned(), parse(GERMAN)?)];
        let mut tables = BTreeMap::from(built_in);
        for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
            let (name, path) = (entry.file_name().into_string().unwrap_or_default(), entry.path());
            let code = name.strip_prefix("words.").and_then(|rest| rest.strip_suffix(".toml"));
            if let Some(code) = code.filter(|code| code.chars().all(|c| c.is_ascii_lowercase())) {
                let texts =
                    read_file(&path).map_err(|error| format!("{}: {error}", path.display()));
                tables.entry(code.to_owned()).or_default().extend(texts?);
            }
        }
        let mut languages: Vec<_> =
            tables.into_iter().map(|(code, texts)| Arc::new(Language { code, texts })).collect();
        languages.sort_by_key(|language| language.code != ENGLISH);
        Ok(Self(languages))
    }

    /// Picks the first available language from a list such as `de-AT,en;q=0.5`. Browsers list the
    /// preferred language first.
    pub(crate) fn choose(&self, accepted: &str) -> Arc<Language> {
        let mut codes = accepted.split(',').filter_map(|tag| tag.trim().split([';', '-']).next());
        let find = |code: &str| self.0.iter().find(|known| known.code.eq_ignore_ascii_case(code));
        Arc::clone(codes.find_map(find).unwrap_or_else(|| &self.0[0]))
    }
}

fn parse(source: &str) -> Result<Table, String> {
    toml::from_str(source).map_err(|error| error.to_string())
}

/// Reads an operator's file and updates its old keys. If it has both keys, the current one wins.
fn read_file(path: &Path) -> Result<Table, String> {
    let bytes = fs::read(path).map_err(|error| error.to_string())?;
    let mut texts = parse(&text::decode(bytes).map_err(|error| error.to_string())?)?;
    for (old, new) in parse(RENAMED_KEYS)? {
        if let Some(text) = texts.remove(&old) {
            texts.entry(new).or_insert(text);
        }
    }
    Ok(texts)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn operator_files_override_strings_and_add_languages() {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("words.fr.toml"), "\u{feff}Join = 'Participer'\r\n").unwrap();
        fs::write(folder.path().join("words.en.toml"), "Join = 'Help us'").unwrap();
        let languages = Languages::read(folder.path()).unwrap();
        let labels = ["ja, DE-at;q=0.8, en", "fr", "", "*"]
            .map(|accepted| languages.choose(accepted).t("Join").to_owned());
        assert_eq!(labels, ["Mitmachen", "Participer", "Help us", "Help us"]);
        fs::write(folder.path().join("words.fr.toml"), "Join").unwrap();
        assert!(Languages::read(folder.path()).unwrap_err().contains("words.fr.toml"));
    }

    #[test]
    fn every_old_key_overrides_its_current_string() {
        let (renamed, german) = (parse(RENAMED_KEYS).unwrap(), parse(GERMAN).unwrap());
        let folder = tempfile::tempdir().unwrap();
        // One at a time, because a string that was reworded twice has two old keys.
        for (old, new) in &renamed {
            fs::write(folder.path().join("words.de.toml"), format!("{old:?} = {old:?}\n")).unwrap();
            let language = Languages::read(folder.path()).unwrap().choose("de");
            assert!(german.contains_key(new) && !german.contains_key(old), "{old}");
            assert_eq!(old.matches("{}").count(), new.matches("{}").count(), "{old}");
            assert_eq!(language.t(new), old.as_str());
        }
    }

    #[test]
    fn german_translates_exactly_the_strings_in_use() {
        let mut paths = vec![Path::new(env!("CARGO_MANIFEST_DIR")).join("src")];
        let mut used = BTreeSet::new();
        while let Some(path) = paths.pop() {
            let entries = fs::read_dir(&path).into_iter().flatten();
            paths.extend(entries.map(|entry| entry.unwrap().path()));
            let source = fs::read_to_string(&path).unwrap_or_default();
            let source = source.split("#[cfg(test)]").next().unwrap();
            // Joins string literals that continue on the next line.
            let source: String = source.split("\\\n").map(str::trim_start).collect();
            let calls = source.split(".t(").skip(1).chain(source.split(".format(").skip(1));
            used.extend(calls.filter_map(|rest| {
                Some(rest.trim_start().strip_prefix('"')?.split_once('"')?.0.to_owned())
            }));
        }
        let german = parse(GERMAN).unwrap();
        assert_eq!(&used ^ &german.keys().cloned().collect(), BTreeSet::new());
        for (english, german) in &german {
            assert_eq!(english.matches("{}").count(), german.matches("{}").count(), "{english}");
        }
    }
}

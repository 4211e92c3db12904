//! The site's own words in other languages, or as the operator wants them: tables from the English text to another one.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::sync::Arc;

use manyhands_core::base::text;

const ENGLISH: &str = "en";
const GERMAN: &str = include_str!("words.de.toml");

/// One language.
#[derive(Debug, Default)]
pub(super) struct Words {
    /// Such as `de`.
    pub(super) code: String,
    texts: BTreeMap<String, String>,
}

impl Words {
    /// What is not translated stays English.
    pub(super) fn t<'a>(&'a self, english: &'a str) -> &'a str {
        self.texts.get(english).map_or(english, String::as_str)
    }

    /// What the language calls itself.
    pub(super) fn name(&self) -> &str {
        if self.code == ENGLISH || self.texts.contains_key("English") {
            self.t("English")
        } else {
            &self.code
        }
    }
}

/// All that there are, English first.
#[derive(Debug)]
pub(super) struct Languages(pub(super) Vec<Arc<Words>>);

impl Languages {
    /// Ours, with what files such as `words.fr.toml` in the operator's folder add or change.
    pub(super) fn read(folder: &Path) -> Result<Self, String> {
        let table = |text: &str| {
            toml::from_str::<BTreeMap<String, String>>(text).map_err(|error| error.to_string())
        };
        let mut all = BTreeMap::from([
            (ENGLISH.to_owned(), BTreeMap::new()),
            ("de".to_owned(), table(GERMAN)?),
        ]);
        for path in fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path()) {
            let code = path
                .file_name()
                .and_then(|name| name.to_str()?.strip_prefix("words.")?.strip_suffix(".toml"));
            let Some(code) = code.filter(|code| code.bytes().all(|it| it.is_ascii_lowercase()))
            else {
                continue;
            };
            let bytes = fs::read(&path).map_err(|error| error.to_string());
            let texts = bytes
                .and_then(|bytes| table(&text::decode(bytes).map_err(|error| error.to_string())?));
            all.entry(code.to_owned())
                .or_default()
                .extend(texts.map_err(|why| format!("{}: {why}", path.display()))?);
        }
        let mut all: Vec<_> =
            all.into_iter().map(|(code, texts)| Arc::new(Words { code, texts })).collect();
        all.sort_by_key(|words| words.code != ENGLISH);
        Ok(Self(all))
    }

    /// The first one that there is of a list such as `de-AT,en;q=0.5`: browsers name the best one first.
    pub(super) fn choose(&self, wanted: &str) -> Arc<Words> {
        let mut codes = wanted.split(',').filter_map(|it| it.trim().split([';', '-']).next());
        let found = codes
            .find_map(|code| self.0.iter().find(|words| words.code.eq_ignore_ascii_case(code)));
        Arc::clone(found.unwrap_or_else(|| &self.0[0]))
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn the_operator_changes_words_and_adds_languages() {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("words.fr.toml"), "\u{feff}Join = 'Participer'\r\n").unwrap();
        fs::write(folder.path().join("words.en.toml"), "Join = 'Help us'").unwrap();
        let all = Languages::read(folder.path()).unwrap();
        let said = ["ja, DE-at;q=0.8, en", "fr", "", "*"]
            .map(|wanted| all.choose(wanted).t("Join").to_owned());
        assert_eq!(said, ["Mitmachen", "Participer", "Help us", "Help us"]);
        fs::write(folder.path().join("words.fr.toml"), "Join").unwrap();
        assert!(Languages::read(folder.path()).unwrap_err().contains("words.fr.toml"));
    }

    #[test]
    fn german_has_every_text_of_the_pages_and_no_other() {
        let (mut used, mut paths) =
            (BTreeSet::new(), vec![Path::new(env!("CARGO_MANIFEST_DIR")).join("src/site")]);
        while let Some(path) = paths.pop() {
            paths.extend(
                fs::read_dir(&path).into_iter().flatten().map(|entry| entry.unwrap().path()),
            );
            let source = fs::read_to_string(&path).unwrap_or_default();
            let source = source.split("#[cfg(test)]").next().unwrap();
            let calls = source.split(".t(").skip(1).chain(source.split(".fill(").skip(1));
            used.extend(calls.filter_map(|rest| {
                Some(rest.trim_start().strip_prefix('"')?.split_once('"')?.0.to_owned())
            }));
        }
        let german: BTreeMap<String, String> = toml::from_str(GERMAN).unwrap();
        assert_eq!(&used ^ &german.keys().cloned().collect(), BTreeSet::new());
        for (english, german) in &german {
            assert_eq!(english.matches("{}").count(), german.matches("{}").count(), "{english}");
        }
    }
}

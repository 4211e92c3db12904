//! The operator's words and pictures: files in a folder, read when they are asked for.
//!
//! ```text
//! about.md, about.de.md      what the project is for; the same for readers of one language
//! news/2026-12-23 Title.md   news, each with its day and title as the file's name
//! logo.svg, logo.png         beside the project's name
//! anything.png               pictures, which texts name as files/anything.png
//! ```

use std::fs::{self, File};
use std::io::Read as _;
use std::path::{Path, PathBuf};

/// Longer texts are cut off here.
const TEXT_BYTES_MAX: u64 = 1 << 20;

/// News that are looked at, the newest first.
const NEWS_MAX: usize = 1_000;

/// Kinds of pictures.
const KINDS: [(&str, &str); 6] = [
    ("svg", "image/svg+xml"),
    ("png", "image/png"),
    ("jpg", "image/jpeg"),
    ("jpeg", "image/jpeg"),
    ("gif", "image/gif"),
    ("webp", "image/webp"),
];

/// See the module.
#[derive(Debug)]
pub(super) struct Texts {
    folder: PathBuf,
}

/// Something new.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct News {
    /// As `2026-12-23`.
    pub(super) day: String,
    pub(super) title: String,
    /// Markdown.
    pub(super) text: String,
}

impl Texts {
    pub(super) fn new(folder: PathBuf) -> Self {
        Self { folder }
    }

    /// What the project is for, if anybody wrote it down.
    pub(super) fn about(&self, language: &str) -> Option<String> {
        [&format!("about.{language}.md"), "about.md"]
            .iter()
            .find_map(|name| read(&self.folder.join(name)))
    }

    /// Where a picture is, and its media type.
    pub(super) fn picture(&self, name: &str) -> Option<(PathBuf, &'static str)> {
        // A name, and no way to somewhere else.
        let is_name = !name.contains(['/', '\\', ':']) && !name.starts_with('.');
        Some(self.folder.join(name))
            .filter(|path| is_name && path.is_file())
            .zip(kind_of_picture(name))
    }

    /// The name of the logo's file.
    pub(super) fn logo(&self) -> Option<&'static str> {
        ["logo.svg", "logo.png"].into_iter().find(|name| self.folder.join(name).is_file())
    }

    /// Up to so many news, the newest first.
    pub(super) fn news(&self, count: usize) -> Vec<News> {
        let folder = self.folder.join("news");
        let entries = fs::read_dir(&folder).into_iter().flatten().take(NEWS_MAX);
        let names = entries.filter_map(|entry| entry.ok()?.file_name().into_string().ok());
        let mut names: Vec<String> = names.filter(|name| titled(name).is_some()).collect();
        names.sort_unstable_by(|a, b| b.cmp(a));
        let news = names.iter().take(count).filter_map(|name| {
            let (day, title) = titled(name)?;
            let text = read(&folder.join(name))?;
            Some(News { day: day.to_owned(), title: title.to_owned(), text })
        });
        news.collect()
    }
}

/// The day and the title in a file's name.
fn titled(name: &str) -> Option<(&str, &str)> {
    let (day, title) = name.strip_suffix(".md")?.split_once(' ')?;
    let is_day = day.parse::<jiff::civil::Date>().is_ok();
    (is_day && !title.trim().is_empty()).then_some((day, title.trim()))
}

fn read(path: &Path) -> Option<String> {
    let mut bytes = Vec::new();
    File::open(path).ok()?.take(TEXT_BYTES_MAX).read_to_end(&mut bytes).ok()?;
    manyhands_core::base::text::decode(bytes).ok()
}

/// The media type of a file, if its name is that of a picture.
pub(super) fn kind_of_picture(name: &str) -> Option<&'static str> {
    let (_, end) = name.rsplit_once('.')?;
    KINDS.iter().find(|(known, _)| end.eq_ignore_ascii_case(known)).map(|(_, kind)| *kind)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn news_are_files_with_a_day_and_a_title() {
        let folder = tempfile::tempdir().unwrap();
        let texts = Texts::new(folder.path().to_owned());
        assert_eq!(texts.news(9), []);
        fs::create_dir(folder.path().join("news")).unwrap();
        for name in
            ["2026-12-01 First.md", "2026-12-23 Second one.md", "draft.md", "2026-13-99 No day.md"]
        {
            fs::write(folder.path().join("news").join(name), "text").unwrap();
        }
        let news = texts.news(9);
        let found: Vec<_> = news.iter().map(|it| (it.day.as_str(), it.title.as_str())).collect();
        assert_eq!(found, [("2026-12-23", "Second one"), ("2026-12-01", "First")]);
        assert_eq!(texts.news(1).len(), 1);
    }
}

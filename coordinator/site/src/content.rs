//! Reads the operator's texts and images from a folder, on each request.
//!
//! ```text
//! about.md, about.de.md      the project's description, and its German version
//! privacy.md, privacy.de.md  the privacy notice
//! news/2026-12-23 Title.md   a news item, named by its date and title
//! logo.svg, logo.png         shown beside the project's name
//! anything.png               an image, which texts link to as files/anything.png
//! ```

use std::fs::{self, File};
use std::io::Read as _;
use std::path::{Path, PathBuf};

/// Longer texts are truncated.
const TEXT_BYTES_MAX: u64 = 1 << 20;

/// The maximum number of entries that are read from the news folder.
const NEWS_MAX: usize = 1_000;

/// The name of the text with the privacy notice.
pub(crate) const PRIVACY: &str = "privacy";

/// Media types by file extension.
const IMAGE_TYPES: [(&str, &str); 6] = [
    ("svg", "image/svg+xml"),
    ("png", "image/png"),
    ("jpg", "image/jpeg"),
    ("jpeg", "image/jpeg"),
    ("gif", "image/gif"),
    ("webp", "image/webp"),
];

#[derive(Debug)]
pub(crate) struct Content {
    pub(crate) folder: PathBuf,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct NewsItem {
    /// The date, such as `2026-12-23`.
    pub(crate) day: String,
    pub(crate) title: String,
    /// Markdown.
    pub(crate) text: String,
}

impl Content {
    /// A text such as `about`, in `language` if there is a translation.
    pub(crate) fn text(&self, name: &str, language: &str) -> Option<String> {
        self.text_paths(name, language).iter().find_map(|path| read(path))
    }

    pub(crate) fn has_text(&self, name: &str, language: &str) -> bool {
        self.text_paths(name, language).iter().any(|path| path.is_file())
    }

    fn text_paths(&self, name: &str, language: &str) -> [PathBuf; 2] {
        [format!("{name}.{language}.md"), format!("{name}.md")].map(|name| self.folder.join(name))
    }

    /// An image's path and media type.
    pub(crate) fn image(&self, name: &str) -> Option<(PathBuf, &'static str)> {
        // Rejects path traversal and hidden files.
        let is_safe = !name.contains(['/', '\\', ':']) && !name.starts_with('.');
        let path = Some(self.folder.join(name)).filter(|path| is_safe && path.is_file());
        path.zip(image_type(name))
    }

    /// The logo's file name.
    pub(crate) fn logo(&self) -> Option<&'static str> {
        ["logo.svg", "logo.png"].into_iter().find(|name| self.folder.join(name).is_file())
    }

    /// Up to `count` news items, newest first.
    pub(crate) fn news(&self, count: usize) -> Vec<NewsItem> {
        let folder = self.folder.join("news");
        let entries = fs::read_dir(&folder).into_iter().flatten().take(NEWS_MAX);
        let names = entries.filter_map(|entry| entry.ok()?.file_name().into_string().ok());
        let mut names: Vec<String> = names.filter(|name| parse_name(name).is_some()).collect();
        names.sort_unstable_by(|a, b| b.cmp(a));
        let news = names.iter().take(count).filter_map(|name| {
            let (day, title) = parse_name(name)?;
            let text = read(&folder.join(name))?;
            Some(NewsItem { day: day.to_owned(), title: title.to_owned(), text })
        });
        news.collect()
    }
}

/// Splits a news item's file name into its date and title.
fn parse_name(name: &str) -> Option<(&str, &str)> {
    let (day, title) = name.strip_suffix(".md")?.split_once(' ')?;
    let is_day = day.parse::<jiff::civil::Date>().is_ok();
    (is_day && !title.trim().is_empty()).then_some((day, title.trim()))
}

fn read(path: &Path) -> Option<String> {
    let mut bytes = Vec::new();
    File::open(path).ok()?.take(TEXT_BYTES_MAX).read_to_end(&mut bytes).ok()?;
    manyhands_core::base::text::decode(bytes).ok()
}

/// The media type, if the name has an image extension.
pub(crate) fn image_type(name: &str) -> Option<&'static str> {
    let (_, extension) = name.rsplit_once('.')?;
    IMAGE_TYPES
        .iter()
        .find(|(known, _)| extension.eq_ignore_ascii_case(known))
        .map(|(_, kind)| *kind)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn news_file_names_need_a_date_and_a_title() {
        let folder = tempfile::tempdir().unwrap();
        let content = Content { folder: folder.path().to_owned() };
        assert_eq!(content.news(9), []);
        fs::create_dir(folder.path().join("news")).unwrap();
        for name in
            ["2026-12-01 First.md", "2026-12-23 Second one.md", "draft.md", "2026-13-99 No day.md"]
        {
            fs::write(folder.path().join("news").join(name), "text").unwrap();
        }
        let news = content.news(9);
        let titles: Vec<_> =
            news.iter().map(|item| (item.day.as_str(), item.title.as_str())).collect();
        assert_eq!(titles, [("2026-12-23", "Second one"), ("2026-12-01", "First")]);
        assert_eq!(content.news(1).len(), 1);
    }
}

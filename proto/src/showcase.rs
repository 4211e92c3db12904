//! Validates what a scientist makes public about a job: a title, a summary, a link and a picture.

use manyhands_core::base::text::is_control;

use crate::v1;

/// The maximum size of a picture.
pub const PICTURE_BYTES_MAX: usize = 512 << 10;
/// The maximum number of jobs in one `Site.About` call.
pub const JOBS_MAX: usize = 16;

const TITLE_CHARS_MAX: usize = 120;
const SUMMARY_CHARS_MAX: usize = 1_000;
const LINK_BYTES_MAX: usize = 2_000;

/// Why a public description is invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ShowcaseError {
    /// The title is missing or too long.
    #[error("the public title must have 1 to {TITLE_CHARS_MAX} characters")]
    Title,
    /// The summary is too long.
    #[error("the public summary can have at most {SUMMARY_CHARS_MAX} characters")]
    Summary,
    /// The link is not a web address.
    #[error("the public link must start with https:// or http://, and contain no spaces")]
    Link,
    /// The picture has another format, or is too large.
    #[error("the public picture must be a PNG or JPEG file of at most 512 KiB")]
    Picture,
}

/// Checks a description, and reduces each text to one line without control characters.
///
/// # Errors
/// The first invalid field.
pub fn validate(showcase: &v1::Showcase) -> Result<v1::Showcase, ShowcaseError> {
    let (title, summary) = (one_line(&showcase.title), one_line(&showcase.summary));
    let link = showcase.link.trim().to_owned();
    let address = link.strip_prefix("https://").or_else(|| link.strip_prefix("http://"));
    let is_web = address.is_some_and(|address| !address.is_empty())
        && link.len() <= LINK_BYTES_MAX
        && !link.chars().any(|c| c.is_whitespace() || is_control(c));
    match () {
        () if !(1..=TITLE_CHARS_MAX).contains(&title.chars().count()) => Err(ShowcaseError::Title),
        () if summary.chars().count() > SUMMARY_CHARS_MAX => Err(ShowcaseError::Summary),
        () if !link.is_empty() && !is_web => Err(ShowcaseError::Link),
        () => Ok(v1::Showcase { title, summary, link, ..*showcase }),
    }
}

/// The media type of a picture.
///
/// # Errors
/// If it is neither PNG nor JPEG, or too large. Other formats, such as SVG, can contain scripts.
pub fn picture_type(picture: &[u8]) -> Result<&'static str, ShowcaseError> {
    match picture {
        _ if picture.len() > PICTURE_BYTES_MAX => Err(ShowcaseError::Picture),
        [0x89, b'P', b'N', b'G', b'\r', b'\n', 0x1a, b'\n', ..] => Ok("image/png"),
        [0xff, 0xd8, 0xff, ..] => Ok("image/jpeg"),
        _ => Err(ShowcaseError::Picture),
    }
}

/// Bounds a coordinator's reply, and drops its invalid descriptions.
#[must_use]
pub fn sanitise(reply: &v1::AboutReply) -> v1::AboutReply {
    let jobs = reply.jobs.iter().take(JOBS_MAX).filter_map(|job| validate(job).ok()).collect();
    v1::AboutReply { name: one_line(&reply.name).chars().take(TITLE_CHARS_MAX).collect(), jobs }
}

fn one_line(text: &str) -> String {
    let mut line = text.split_whitespace().collect::<Vec<_>>().join(" ");
    line.retain(|c| !is_control(c));
    line
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(title: &str, link: &str) -> Result<String, ShowcaseError> {
        let showcase = v1::Showcase { title: title.into(), link: link.into(), ..<_>::default() };
        validate(&showcase).map(|valid| valid.title)
    }

    #[test]
    fn texts_become_one_plain_line() {
        assert_eq!(check(" Fold\n\x1b[31m <b>it</b> ", "").unwrap(), "Fold [31m <b>it</b>");
        assert_eq!(check("\n", ""), Err(ShowcaseError::Title));
        assert_eq!(check(&"ü".repeat(121), ""), Err(ShowcaseError::Title));
    }

    #[test]
    fn only_web_links_are_accepted() {
        assert!(check("a", "https://example.org/a?b=c#d").is_ok());
        for link in ["javascript://%0aalert(1)", "example.org", "https://", "https://a b"] {
            assert_eq!(check("a", link), Err(ShowcaseError::Link), "{link}");
        }
    }

    #[test]
    fn only_small_raster_pictures_are_accepted() {
        assert_eq!(picture_type(b"\x89PNG\r\n\x1a\n"), Ok("image/png"));
        assert!(picture_type(b"<svg/>").is_err());
        assert!(
            picture_type(&[&[0xff, 0xd8, 0xff], &*vec![0; PICTURE_BYTES_MAX]].concat()).is_err()
        );
    }
}

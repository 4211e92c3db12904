//! Reads the `[public]` table: what volunteers and the site's visitors may see of a job.

use std::fs::File;
use std::io::Read as _;

use manyhands_proto::showcase::{self, PICTURE_BYTES_MAX, ShowcaseError};
use manyhands_proto::v1;
use toml::Spanned;

use super::error::{JobFileError, Problem};
use super::path_scope::PathScope;
use super::raw::{Public, RawJob};
use super::source::SourceText;

/// The request that describes the job, without the job's number.
pub(super) fn read(
    source: &SourceText,
    scope: PathScope,
    file: &RawJob,
) -> Result<Option<v1::DescribeRequest>, JobFileError> {
    if let Some(misplaced) = file.stage.iter().find_map(|stage| stage.get_ref().public.as_ref()) {
        let problem = "`public` describes the whole workflow: write [public], before the stages";
        return Err(source.error(misplaced.span(), Problem::Toml(problem.to_owned())));
    }
    let Some(table) = &file.public else { return Ok(None) };
    let Public { title, summary, link, picture, results } = table.get_ref();
    let text = |key: Option<&Spanned<String>>| key.map(|it| it.get_ref().clone());
    let showcase = v1::Showcase {
        title: title.get_ref().clone(),
        summary: text(summary.as_ref()).unwrap_or_default(),
        link: text(link.as_ref()).unwrap_or_default(),
        ..v1::Showcase::default()
    };
    let invalid = |error: ShowcaseError| {
        let key = match error {
            ShowcaseError::Title => Some(title),
            ShowcaseError::Summary => summary.as_ref(),
            ShowcaseError::Link => link.as_ref(),
            ShowcaseError::Picture => picture.as_ref(),
        };
        source.error(
            key.map_or_else(|| table.span(), Spanned::span),
            Problem::Toml(error.to_string()),
        )
    };
    let showcase = Some(showcase::validate(&showcase).map_err(invalid)?);
    let mut bytes = Vec::new();
    if let Some(path) = picture {
        bytes = read_picture(source, scope, path.get_ref())
            .map_err(|problem| source.error(path.span(), problem))?;
        showcase::picture_type(&bytes).map_err(invalid)?;
    }
    Ok(Some(v1::DescribeRequest { showcase, picture: bytes.into(), publishes_results: *results }))
}

/// Reads at most one byte more than a picture may have.
fn read_picture(source: &SourceText, scope: PathScope, path: &str) -> Result<Vec<u8>, Problem> {
    if !scope.allows(path) {
        return Err(Problem::Outside(path.to_owned()));
    }
    let (path, mut bytes) = (source.folder().join(path), Vec::new());
    File::open(&path)
        .and_then(|file| file.take(PICTURE_BYTES_MAX as u64 + 1).read_to_end(&mut bytes))
        .map_err(|error| Problem::File { key: "public.picture", path, error })?;
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use crate::job_file::WorkflowFile;

    use super::*;

    const PNG: &[u8] = b"\x89PNG\r\n\x1a\n";

    fn read_table(table: &str) -> Result<Option<v1::DescribeRequest>, String> {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("job.toml");
        fs::write(&path, format!("name = 'a'\nmodule = 'a.wasm'\n{table}")).unwrap();
        fs::write(folder.path().join("a.png"), PNG).unwrap();
        fs::write(folder.path().join("big.png"), [PNG, &vec![0; 512 << 10]].concat()).unwrap();
        let file = WorkflowFile::read_uploaded(&path).map_err(|error| error.to_string())?;
        Ok(file.public().cloned())
    }

    #[test]
    fn only_the_table_is_public() {
        assert_eq!(read_table("description = 'secret'"), Ok(None));
        let table = "[public]\ntitle = ' Folding '\nsummary = \"a\\n b\"\npicture = 'a.png'";
        let public = read_table(table).unwrap().unwrap();
        let showcase = public.showcase.unwrap();
        assert_eq!((showcase.title.as_str(), showcase.summary.as_str()), ("Folding", "a b"));
        assert_eq!((&*public.picture, public.publishes_results), (PNG, false));
    }

    #[test]
    fn errors_name_the_line_and_the_cause() {
        for (keys, cause) in [
            ("link = 'javascript:alert(1)'", "must start with https://"),
            ("picture = 'job.toml'", "PNG or JPEG"),
            ("picture = 'big.png'", "at most 512 KiB"),
            ("picture = '../a.png'", "was not uploaded"),
            ("picture = 'b.png'", "public.picture: "),
        ] {
            let error = read_table(&format!("[public]\ntitle = 'a'\n{keys}")).unwrap_err();
            assert!(error.contains(cause) && error.contains("job.toml:5"), "{error}");
        }
        let error = read_table("[[stage]]\nname = 's'\npublic = { title = 'a' }").unwrap_err();
        assert!(error.contains("the whole workflow"), "{error}");
    }
}

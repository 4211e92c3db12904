//! The secret token in the page's URL. It is stored in a private file and survives restarts, so
//! that bookmarks keep working.

use std::fs::{self, OpenOptions};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use manyhands_os::{advice, disk};

use crate::os;

/// The file's name in the data folder.
const NAME: &str = "page-token";

/// The number of random bytes in a token.
const BYTES: usize = 32;

#[derive(Debug, thiserror::Error)]
#[error("cannot save the web page's token in {}: {}", path.display(), advice::file(source))]
pub(super) struct TokenError {
    path: PathBuf,
    source: io::Error,
}

/// Loads the data folder's token, or creates one. A token that is malformed or readable by other
/// users is replaced.
pub(super) fn load_or_create(folder: &Path) -> Result<String, TokenError> {
    let path = folder.join(NAME);
    let token_error = |source| TokenError { path: path.clone(), source };
    match fs::symlink_metadata(&path) {
        Ok(metadata) if metadata.is_file() && os::exposed_mode(&metadata).is_none() => {
            let token = fs::read_to_string(&path).map_err(token_error)?.trim().to_owned();
            if is_token(&token) {
                return Ok(token);
            }
            fs::remove_file(&path).map_err(token_error)?;
        }
        Ok(_) => fs::remove_file(&path).map_err(token_error)?,
        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
        Err(error) => return Err(token_error(error)),
    }
    let token = generate().map_err(token_error)?;
    let file = disk::private(OpenOptions::new().write(true).create_new(true)).open(&path);
    file.and_then(|mut file| file.write_all(token.as_bytes())).map_err(token_error)?;
    Ok(token)
}

pub(super) fn generate() -> io::Result<String> {
    let mut secret = [0; BYTES];
    getrandom::fill(&mut secret).map_err(|error| io::Error::other(error.to_string()))?;
    Ok(secret.iter().map(|byte| format!("{byte:02x}")).collect())
}

fn is_token(text: &str) -> bool {
    text.len() == 2 * BYTES && text.bytes().all(|byte| byte.is_ascii_hexdigit())
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;

    #[test]
    fn token_is_persistent_and_private() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join(NAME);
        let token = load_or_create(folder.path()).unwrap();
        assert!(is_token(&token));
        assert_eq!(path.metadata().unwrap().permissions().mode() & 0o777, 0o600);
        assert_eq!(load_or_create(folder.path()).unwrap(), token);
        fs::set_permissions(&path, fs::Permissions::from_mode(0o644)).unwrap();
        let next = load_or_create(folder.path()).unwrap();
        assert_ne!(next, token, "an exposed token must be replaced");
        fs::write(&path, "short").unwrap();
        assert!(is_token(&load_or_create(folder.path()).unwrap()));
    }

    #[test]
    fn write_error_names_the_file() {
        let folder = tempfile::tempdir().unwrap();
        let error = load_or_create(&folder.path().join("gone")).unwrap_err().to_string();
        assert!(error.contains("gone/page-token"), "{error}");
    }
}

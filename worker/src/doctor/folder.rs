//! Checks that the data folder is writable, is private, and has enough free space.

use std::fs::{self, Metadata};
use std::io;
use std::path::Path;

use manyhands_core::base::size::Size;
use manyhands_os::advice;

use super::finding::Finding;
use crate::os;

const NAME: &str = "data folder";
/// The space needed for one module, its inputs and a checkpoint.
const FREE_BYTES_MIN: u64 = 256 << 20;

pub(super) fn check(root: &Path) -> Vec<Finding> {
    let name = root.display();
    let metadata = match fs::metadata(root) {
        Ok(metadata) => metadata,
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            let detail = format!("{name} does not exist yet; the worker will create it");
            return vec![Finding::pass(NAME, detail)];
        }
        Err(error) => {
            return vec![Finding::fail(NAME, format!("{name}: {}", advice::file(&error)))];
        }
    };
    if !metadata.is_dir() {
        return vec![Finding::fail(NAME, format!("{name} is not a folder; choose another path"))];
    }
    let mut findings =
        vec![check_writable(root), check_private(root, &metadata), check_free_space(root)];
    if let Ok(key) = fs::metadata(root.join("key")) {
        findings.push(check_private(&root.join("key"), &key));
    }
    findings
}

fn check_writable(root: &Path) -> Finding {
    let name = root.display();
    match tempfile::tempfile_in(root) {
        Ok(_file) => Finding::pass(NAME, format!("{name} is writable")),
        Err(error) => Finding::fail(NAME, format!("cannot write {name}: {}", advice::file(&error))),
    }
}

fn check_private(path: &Path, metadata: &Metadata) -> Finding {
    let name = path.display();
    let Some(mode) = os::exposed_mode(metadata) else {
        return Finding::pass(NAME, format!("{name} {}", os::PRIVATE_DETAIL));
    };
    let detail = format!("other users can access {name} (mode {mode:03o}); run `chmod go= {name}`");
    Finding::fail(NAME, detail)
}

fn check_free_space(root: &Path) -> Finding {
    let free = match fs4::available_space(root) {
        Ok(free) => free,
        Err(error) => {
            let cause = advice::describe(&error);
            return Finding::fail(NAME, format!("cannot read the free disk space: {cause}"));
        }
    };
    let detail = format!("{} free on the disk that holds {}", Size(free), root.display());
    if free >= FREE_BYTES_MIN {
        return Finding::pass(NAME, detail);
    }
    Finding::fail(NAME, format!("{detail}; a worker needs at least {}", Size(FREE_BYTES_MIN)))
}

#[cfg(test)]
mod tests {
    use std::fs::Permissions;
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;

    fn failures(root: &Path) -> Vec<String> {
        let failed = check(root).into_iter().filter(|finding| !finding.has_passed());
        failed.map(|finding| finding.detail).collect()
    }

    #[test]
    fn missing_or_private_folder_passes() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().join("worker");
        assert_eq!(failures(&root), Vec::<String>::new());
        fs::create_dir(&root).unwrap();
        fs::set_permissions(&root, Permissions::from_mode(0o700)).unwrap();
        assert_eq!(failures(&root), Vec::<String>::new());
        assert_eq!(fs::read_dir(&root).unwrap().count(), 0);
    }

    #[test]
    fn folder_and_key_readable_by_others_fail() {
        let dir = tempfile::tempdir().unwrap();
        fs::set_permissions(dir.path(), Permissions::from_mode(0o750)).unwrap();
        let key = dir.path().join("key");
        fs::write(&key, "secret").unwrap();
        fs::set_permissions(&key, Permissions::from_mode(0o604)).unwrap();
        let texts = failures(dir.path());
        assert_eq!(texts.len(), 2, "{texts:?}");
        assert!(texts[0].contains("mode 750") && texts[1].contains("mode 604"), "{texts:?}");
    }

    #[test]
    fn file_instead_of_folder_fails() {
        let file = tempfile::NamedTempFile::new().unwrap();
        assert!(failures(file.path())[0].contains("is not a folder"));
    }
}

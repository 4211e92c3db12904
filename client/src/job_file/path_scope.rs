//! Restricts the paths that a job file may reference.

/// The part of the file system that a job file may read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum PathScope {
    /// The job file belongs to the user who runs this process.
    Anywhere,
    /// The job file is an untrusted upload. Its folder contains no symbolic links.
    OwnFolder,
}

impl PathScope {
    /// Whether everything that a path or pattern can match is in scope. Components that start with
    /// a dot are rejected, because a pattern such as `.*` also matches `..`.
    pub(super) fn allows(self, path: &str) -> bool {
        let may_climb = |part: &str| part.starts_with('.') && part != ".";
        let escapes =
            path.starts_with('/') || path.contains(['\\', ':']) || path.split('/').any(may_climb);
        self == Self::Anywhere || !escapes
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use manyhands_core::job::private::JobSecret;

    use crate::job_file::JobFile;

    #[test]
    fn uploaded_job_file_cannot_escape_its_folder() {
        let outer = tempfile::tempdir().unwrap();
        let (secret, folder) = (outer.path().join("secret"), outer.path().join("job"));
        fs::create_dir(&folder).unwrap();
        for path in [&secret, &folder.join("own")] {
            fs::write(path, "a\n1\n").unwrap();
        }
        let program =
            wat::parse_str(r#"(module (memory (export "memory") 1) (func (export "_start")))"#);
        fs::write(folder.join("p.wasm"), program.unwrap()).unwrap();
        let templates = [
            "stdin = { file = PATH }",
            "[[input]]\nfile = PATH",
            "[[input]]\nfiles = PATH",
            "args = ['{a}']\n[[axis]]\ntable = PATH",
            "stdin = { axis = 'a' }\n[[axis]]\nname = 'a'\nfiles = PATH",
        ];
        for template in templates {
            let read = |path: &str| {
                let text = format!("name = 'a'\nmodule = '../../built/p.wasm'\n{template}");
                fs::write(folder.join("job.toml"), text.replace("PATH", &format!("'{path}'")))
                    .unwrap();
                JobFile::read_uploaded(&folder.join("job.toml"), JobSecret([0; 32]))
            };
            read("./own").unwrap();
            for path in
                ["../secret", "./../secret", ".*/secret", ".?/secret", secret.to_str().unwrap()]
            {
                let error = read(path).unwrap_err().to_string();
                assert!(error.contains("was not uploaded"), "{template}, {path}: {error}");
            }
            for path in ["[.][.]/secret", "??/secret", "**/secret"] {
                assert!(read(path).is_err(), "{template}, {path}");
            }
        }
    }
}

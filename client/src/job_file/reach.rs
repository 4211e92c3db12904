//! Which files a job file may name.

/// How far the paths of a job file lead.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Reach {
    /// It is read for its owner.
    Anywhere,
    /// It is somebody else's, and lies in a folder without links.
    OwnFolder,
}

impl Reach {
    /// Whether all that a path or a pattern can name is within reach. A pattern such as `.*` names the folder above, too.
    pub(super) fn has(self, written: &str) -> bool {
        let may_climb = |part: &str| part.starts_with('.') && part != ".";
        let leaves = written.starts_with('/')
            || written.contains(['\\', ':'])
            || written.split('/').any(may_climb);
        self == Self::Anywhere || !leaves
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use manyhands_core::job::private::JobSecret;

    use crate::job_file::JobFile;

    #[test]
    fn an_uploaded_job_file_names_nothing_outside_its_folder() {
        let outer = tempfile::tempdir().unwrap();
        let (secret, folder) = (outer.path().join("secret"), outer.path().join("job"));
        fs::create_dir(&folder).unwrap();
        for path in [&secret, &folder.join("own")] {
            fs::write(path, "a\n1\n").unwrap();
        }
        let program =
            wat::parse_str(r#"(module (memory (export "memory") 1) (func (export "_start")))"#);
        fs::write(folder.join("p.wasm"), program.unwrap()).unwrap();
        let ways = [
            "stdin = { file = PATH }",
            "[[input]]\nfile = PATH",
            "[[input]]\nfiles = PATH",
            "args = ['{a}']\n[[axis]]\ntable = PATH",
            "stdin = { axis = 'a' }\n[[axis]]\nname = 'a'\nfiles = PATH",
        ];
        for way in ways {
            let read = |path: &str| {
                let text = format!("name = 'a'\nmodule = '../../built/p.wasm'\n{way}");
                fs::write(folder.join("job.toml"), text.replace("PATH", &format!("'{path}'")))
                    .unwrap();
                JobFile::read_uploaded(&folder.join("job.toml"), JobSecret([0; 32]))
            };
            read("./own").unwrap();
            for path in
                ["../secret", "./../secret", ".*/secret", ".?/secret", secret.to_str().unwrap()]
            {
                let said = read(path).unwrap_err().to_string();
                assert!(said.contains("was not sent"), "{way}, {path}: {said}");
            }
            for path in ["[.][.]/secret", "??/secret", "**/secret"] {
                assert!(read(path).is_err(), "{way}, {path}");
            }
        }
    }
}

//! The optimising tier, with real processes.

pub(crate) mod jobs;
pub(crate) mod slots;

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use manyhands_worker::sandbox::internal::tier::{CLANG, is_supported};

/// The real compiler. The error says why the tier cannot run here.
fn clang() -> Result<PathBuf, String> {
    let has_landlock =
        fs::read_to_string("/sys/kernel/security/lsm").map_or(true, |it| it.contains("landlock"));
    let path = env::var_os("PATH").unwrap_or_default();
    let clang = env::split_paths(&path).map(|folder| folder.join(CLANG)).find(|it| it.is_file());
    let clang = clang.filter(|_| is_supported() && has_landlock);
    clang.ok_or_else(|| format!("needs {CLANG}, Landlock, and x86-64 with AVX2"))
}

/// Builds a faulty compiler in `folder/bin`, from the body of its `main`.
fn fake_clang(folder: &Path, body: &str) -> PathBuf {
    let (source, program) = (folder.join("fake.c"), folder.join("bin").join(CLANG));
    let headers = ["errno", "fcntl", "stdio", "stdlib", "sys/socket", "unistd"];
    let headers = headers.map(|name| format!("#include <{name}.h>\n")).concat();
    fs::create_dir_all(folder.join("bin")).unwrap();
    fs::write(&source, format!("{headers}int main(void) {{ {body} }}")).unwrap();
    assert!(Command::new("cc").arg(source).arg("-o").arg(&program).status().unwrap().success());
    program
}

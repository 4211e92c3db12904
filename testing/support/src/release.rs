//! Signed releases of small stand-in files, and users who install from them.

use std::fmt::Write as _;
use std::fs;
use std::io::Cursor;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use minisign::{KeyAlgorithm, KeyPair};
use sha2::{Digest as _, Sha256};

use crate::grid::Grid;
use crate::http::{Address, free_address};
use crate::program;

pub const VERSION: &str = env!("CARGO_PKG_VERSION");

/// A release's folder, and its signing key.
pub struct Release {
    pub folder: PathBuf,
    pair: KeyPair,
}

impl Release {
    pub fn new(folder: PathBuf) -> Self {
        fs::create_dir(&folder).unwrap();
        Self { folder, pair: KeyPair::generate_unencrypted_keypair(KeyAlgorithm::Ed25519).unwrap() }
    }

    pub fn key(&self) -> String {
        self.pair.pk.to_base64()
    }

    /// Writes these files, and signs a list of only them.
    pub fn publish(&self, files: &[(&str, &[u8])]) {
        let mut list = String::new();
        for (name, content) in files {
            fs::write(self.folder.join(name), content).unwrap();
            Sha256::digest(content).iter().for_each(|byte| write!(list, "{byte:02x}").unwrap());
            writeln!(list, "  {name}").unwrap();
        }
        self.sign(&list);
    }

    pub fn sign(&self, list: &str) {
        let comment = Some("built by <a test>");
        let signature = minisign::sign(None, &self.pair.sk, Cursor::new(list), comment, None);
        fs::write(self.folder.join("SHA256SUMS"), list).unwrap();
        fs::write(self.folder.join("SHA256SUMS.minisig"), signature.unwrap().into_string())
            .unwrap();
    }

    /// Runs `manyhands coordinator release`.
    pub fn add_to(&self, grid: &Grid) -> Output {
        let (folder, data) = (self.folder.to_str().unwrap(), grid.text("coordinator"));
        let key = self.key();
        grid.run(&["coordinator", "release", folder, "--key", &key, "--data", &data, "--replace"])
    }
}

/// Starts a grid that anybody can join, with a site. `more` continues its `[site]` table.
pub fn grid_with_site(more: &str) -> (Grid, Address) {
    let listen = free_address();
    let settings = format!("open_enrolment = true\n[site]\nlisten = '{listen}'\n{more}");
    (Grid::start_with(&settings), Address { authority: listen.to_string(), token: String::new() })
}

/// The commands that a page offers for copying.
pub fn commands(page: &str) -> Vec<String> {
    let blocks = page.split("<pre><code>").skip(1).map(|it| it.split("</code>").next().unwrap());
    blocks.map(|it| it.replace("&quot;", "\"").replace("&amp;", "&")).collect()
}

/// A shell command of a user with this home and no settings. `$M` is the program under test.
pub fn as_user(home: &Path, line: &str) -> Command {
    fs::create_dir_all(home).unwrap();
    let mut shell = Command::new("/bin/sh");
    shell.args(["-c", line]).current_dir(home).env_clear().stdin(Stdio::null());
    shell.env("HOME", home).env("PATH", "/usr/bin:/bin").env("M", program("manyhands"));
    shell
}

/// The paths of all files below a folder.
pub fn file_names(folder: &Path) -> Vec<String> {
    let output = Command::new("find").args([".", "-type", "f"]).current_dir(folder).output();
    let text = String::from_utf8(output.unwrap().stdout).unwrap();
    let mut names: Vec<_> = text.lines().map(|it| it[2..].to_owned()).collect();
    names.sort();
    names
}

//! `worker install` on a system without systemd.

use std::path::Path;

use crate::grid::files;
use crate::process::{assert_fails, run_worker};

const INVITE: &str = "manyhands+plain://127.0.0.1:9/";

pub(crate) fn without_systemd_nothing_is_installed() -> Result<(), String> {
    if Path::new("/run/systemd/system").exists() {
        return Err("systemd runs here, and a service would really be installed".to_owned());
    }
    let home = tempfile::tempdir().unwrap();
    let output = run_worker(home.path(), &["install", "--join", INVITE, "--yes"]);
    assert_fails(&output, 1, "systemd is not running");
    assert_eq!(files(home.path()).len(), 0);
    Ok(())
}

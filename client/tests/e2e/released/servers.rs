//! A fixture's coordinator as it was stored in PostgreSQL and S3: the folder `cluster` has a dump,
//! the bucket's objects, and what remained of the data folder.

use std::fs;
use std::path::Path;
use std::process::Command;

use manyhands_test_support::servers::{new_bucket, new_database, s3};

use super::start;
use crate::grid::{Grid, files, write_files};
use crate::process::{run, stderr, stdout};

/// In the stored files, these stand for the database and the bucket with its prefix.
const DATABASE: &str = "postgres://127.0.0.1:5432/grid";
const BUCKET: &str = "s3://science/grid";

/// A copy of the fixture whose coordinator runs on the restored database and bucket.
pub(super) fn open(fixture: &Path) -> Grid {
    let dir = tempfile::tempdir().unwrap();
    let (database, bucket) = (new_database(), new_bucket());
    let stored = fixture.join("cluster");
    write_files(dir.path(), &files(fixture));
    write_files(&dir.path().join("coordinator"), &files(&stored.join("coordinator")));
    for (name, bytes) in files(&stored.join("bucket")) {
        s3("PUT", &bucket, &name, &bytes);
    }
    let dump = dir.path().join("cluster/postgres.sql");
    replace(&dump, BUCKET, &bucket);
    run_ok(Command::new("psql").args([&database, "-Xq", "-v", "ON_ERROR_STOP=1", "-f"]).arg(dump));
    let storage = dir.path().join("coordinator/storage.json");
    replace(&storage, BUCKET, &bucket);
    replace(&storage, DATABASE, &without_secrets(&database));
    let settings = dir.path().join("coordinator.toml");
    let text = fs::read_to_string(&settings).unwrap();
    fs::write(&settings, format!("database = {database:?}\n{text}")).unwrap();
    // Since 0.3.0 a bucket names its database, and a restored dump only reads until it takes over.
    if stored.join("bucket/owner").exists() {
        let data = dir.path().join("coordinator");
        let grid = ["--config", settings.to_str().unwrap(), "--data", data.to_str().unwrap()];
        let reconcile = ["coordinator", "reconcile", "--take-over"];
        let output = run(dir.path(), &[&reconcile[..], &grid].concat());
        assert!(output.status.success(), "{}{}", stdout(&output), stderr(&output));
    }
    start(dir)
}

/// Migrates a copy of the fixture's coordinator to the servers, and stores the result.
pub(super) fn write(fixture: &Path) {
    let dir = tempfile::tempdir().unwrap();
    let (data, database, bucket) = (dir.path().join("data"), new_database(), new_bucket());
    write_files(&data, &files(&fixture.join("coordinator")));
    let servers = ["--database", &database, "--blobs", &bucket];
    let migrate = ["coordinator", "migrate", "--data", data.to_str().unwrap()];
    let moved = run(dir.path(), &[&migrate[..], &servers].concat());
    assert!(moved.status.success(), "{}", stderr(&moved));

    let stored = fixture.join("cluster");
    let mut remaining = files(&data);
    let is_moved = |name: &str| {
        ["blobs", "secrets", "coordinator.db", "site.db", "lock"]
            .iter()
            .any(|it| name.starts_with(it))
    };
    remaining.retain(|name, _| !is_moved(name));
    write_files(&stored.join("coordinator"), &remaining);
    let storage = stored.join("coordinator/storage.json");
    replace(&storage, &bucket, BUCKET);
    replace(&storage, &without_secrets(&database), DATABASE);

    let dump = run_ok(Command::new("pg_dump").args(["--no-owner", &database]));
    // Only some versions of psql know `\restrict`.
    let lines = dump.lines().filter(|it| !it.starts_with("\\restrict") && !it.starts_with("\\unr"));
    let dump: String = lines.map(|line| line.replace(&bucket, BUCKET) + "\n").collect();
    fs::write(stored.join("postgres.sql"), dump).unwrap();

    let (root, prefix) = bucket.rsplit_once('/').unwrap();
    let listing = s3("GET", root, &format!("?list-type=2&prefix={prefix}%2F"), b"");
    let listing = String::from_utf8(listing).unwrap();
    assert!(listing.contains("<IsTruncated>false"), "{listing}");
    let keys = listing.split("<Key>").skip(1).map(|it| it.split_once('<').unwrap().0);
    let objects = keys.map(|key| (key[prefix.len() + 1..].to_owned(), s3("GET", root, key, b"")));
    write_files(&stored.join("bucket"), &objects.collect());
}

/// The URL as `storage.json` has it.
fn without_secrets(database: &str) -> String {
    let (_, address) = database.split_once('@').unwrap();
    format!("postgres://{}", address.split_once('?').unwrap().0)
}

fn replace(path: &Path, old: &str, new: &str) {
    let text = fs::read_to_string(path).unwrap();
    assert!(text.contains(old), "{} lacks {old}", path.display());
    fs::write(path, text.replace(old, new)).unwrap();
}

fn run_ok(command: &mut Command) -> String {
    let output = command.output().unwrap();
    assert!(output.status.success(), "{}", stderr(&output));
    stdout(&output)
}

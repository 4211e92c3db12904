//! The names of the files and folders in a backup.

use crate::storage::folder::{
    ACME, BLOBS, COMMUNITY, COORDINATORS, DATABASE, KEY, SECRETS, SITE, STARTS,
};

/// The folder in which the next backup is staged.
pub(super) const STAGING: &str = "next";

/// The files and folders that are copied besides the blobs.
pub(super) const FILES: [&str; 5] = [KEY, DATABASE, COMMUNITY, COORDINATORS, STARTS];

pub(super) const FOLDERS: [&str; 3] = [SECRETS, SITE, ACME];
pub(super) const TOP_LEVEL: [&str; 9] =
    [KEY, DATABASE, COMMUNITY, COORDINATORS, STARTS, SECRETS, SITE, ACME, BLOBS];

/// SQLite's journal files, which it would apply to the next database, and the staging files of
/// release 0.2.
pub(super) const LEFTOVERS: [&str; 12] = [
    "coordinator.db-wal",
    "coordinator.db-shm",
    "coordinator.db-journal",
    "site.db-wal",
    "site.db-shm",
    "site.db-journal",
    "coordinator.db.new",
    "coordinator.db.new-wal",
    "coordinator.db.new-shm",
    "site.new",
    "site.new-wal",
    "site.new-shm",
];

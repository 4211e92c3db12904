//! Verifies a grid's data, either on demand or slowly in the background. A coordinator may be
//! running. Damaged blobs are quarantined, and the repair task restores them.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;
use std::{fmt, fs};

use manyhands_core::base::key::Key;
use manyhands_core::base::limits::PAGE_MAX;
use manyhands_core::base::size::Size;
use manyhands_core::credit::ledger::Head;
use manyhands_core::store::Store;
use manyhands_proto::document::coordinators::read_file;
use manyhands_proto::identity::Identity;
use manyhands_store::postgres::Outage;
use manyhands_store::{SqliteStore, check_database};
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

use super::progress::{OnProgress, Phase, Progress};
use crate::config::Config;
use crate::shared::Shared;
use crate::storage::blobs::{BlobError, Blobs, run_parallel};
use crate::storage::database::Database;
use crate::storage::folder::{BLOBS, COMMUNITY, COORDINATORS, DATABASE, KEY, RESCAN};
use crate::storage::references::References;
use crate::storage::secrets::Secrets;
use crate::storage::watermark::Watermark;
use crate::storage::{Location, StorageError, folder};

/// Blobs are verified in groups, by the first byte of their digest.
const SHARDS: u32 = 256;

/// The ratio of the background scrub's sleeping time to its reading time.
const SLEEP_FACTOR: u32 = 3;

/// The outcome of a scrub.
#[derive(Debug, Default)]
pub struct Scrubbed {
    /// The number of intact blobs.
    pub blobs: u64,
    /// The total size of those blobs.
    pub bytes: u64,
    /// One line for each problem, with the name of the file.
    pub problems: Vec<String>,
}

/// The folder is not a data folder, or its database or bucket is unusable.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub struct NotADataFolder {
    message: String,
    is_outage: bool,
}

impl NotADataFolder {
    /// Whether a server is unavailable, so that the same command may work later.
    #[must_use]
    pub fn is_outage(&self) -> bool {
        self.is_outage
    }
}

fn unusable(error: impl Into<StorageError>) -> NotADataFolder {
    let error = error.into();
    let is_outage = match &error {
        StorageError::Postgres(error) => Outage::of(error).is_some(),
        other => matches!(other, StorageError::Blobs(BlobError::Bucket(_))),
    };
    NotADataFolder { message: error.to_string(), is_outage }
}

impl fmt::Display for Scrubbed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (noun, verb) = if self.blobs == 1 { ("blob", "is") } else { ("blobs", "are") };
        write!(f, "{} {noun} ({}) {verb} intact", self.blobs, Size(self.bytes))
    }
}

/// Verifies the databases, the key and every blob of a data folder. Blocks.
///
/// # Errors
/// If `data` is not a data folder. Damage is part of the result.
pub fn scrub(data: &Path, progress: OnProgress<'_>) -> Result<Scrubbed, NotADataFolder> {
    scrub_grid(&Config::in_folder(data.to_owned()), progress)
}

/// Like [`scrub`], for the grid of `config`. PostgreSQL checks its own pages.
///
/// # Errors
/// As [`scrub`].
pub fn scrub_grid(config: &Config, progress: OnProgress<'_>) -> Result<Scrubbed, NotADataFolder> {
    let data = &config.data_dir;
    let grid = Location::find(config).map_err(unusable)?;
    if grid.database.url().is_none() && !folder::is_data_folder(data) {
        let advice = "is not the data folder of a coordinator; to verify a backup, restore it";
        let message = format!("{} {advice}", data.display());
        return Err(NotADataFolder { message, is_outage: false });
    }
    let (blobs, secrets) = (grid.blobs().map_err(unusable)?, grid.secrets().map_err(unusable)?);
    let mut report = Scrubbed::default();
    report.problems.extend(blobs.staleness(&grid.database).map_err(unusable)?);
    let mut quarantined = Vec::new();
    for shard in 0..=u8::MAX {
        progress(Progress { phase: Phase::Blobs, done: shard.into(), total: SHARDS.into() });
        let digests = blobs.shard(shard).unwrap_or_else(|error| {
            report.problems.push(format!("{BLOBS}/{shard:02x}: {error}"));
            Vec::new()
        });
        let verify = |digest: &_| blobs.verify(digest);
        run_parallel(&digests, blobs.transfers_with(&blobs), verify, |digest, result| {
            match result {
                Ok(bytes) => {
                    (report.blobs, report.bytes) = (report.blobs + 1, report.bytes + bytes)
                }
                Err(BlobError::NotHeld(_)) => {}
                Err(BlobError::Damaged(_)) => quarantined.push(*digest),
                Err(outage @ BlobError::Bucket(_)) => return Err(unusable(outage)),
                Err(error) => report.problems.push(format!("{}: {error}", blobs.name(digest))),
            }
            Ok(())
        })?;
    }
    progress(Progress { phase: Phase::Database, done: 0, total: 1 });
    let stores = Stores { data, database: &grid.database, blobs: &blobs, secrets: &secrets };
    let (problems, references) = check_records(&stores, &CancellationToken::new());
    let references = references.unwrap_or_default();
    let damage = &references.damage;
    let reported: BTreeSet<_> = damage.iter().filter_map(|item| item.blob()).collect();
    let others = quarantined.iter().filter(|digest| !reported.contains(digest));
    let others = others.map(|blob| format!("{}: damaged, and quarantined", blobs.name(blob)));
    report.problems.extend(problems.into_iter().chain(references.problems()));
    report.problems.extend(others);
    if !damage.is_empty()
        && let Err(error) = fs::write(data.join(RESCAN), "")
    {
        tracing::debug!(%error, "cannot start repairing files until the next file cleanup");
    }
    Ok(report)
}

struct Stores<'a> {
    data: &'a Path,
    database: &'a Database,
    blobs: &'a Blobs,
    secrets: &'a Secrets,
}

/// Checks everything except the contents of blobs. Returns the problems that repair cannot solve.
fn check_records(
    stores: &Stores<'_>,
    stop: &CancellationToken,
) -> (Vec<String>, Option<References>) {
    let (data, url) = (stores.data, stores.database.url());
    let check = |name| {
        let stop = stop.clone();
        check_database(&data.join(name), move || stop.is_cancelled())
            .map_err(|error| error.to_string())
    };
    let mut problems = Vec::new();
    if url.is_none() && (folder::had_site(data) || data.join(COMMUNITY).exists()) {
        problems.extend(check(COMMUNITY).err());
    }
    if data.join(COORDINATORS).exists() {
        let error = read_file(&data.join(COORDINATORS)).err();
        problems.extend(error.map(|error| format!("{COORDINATORS}: {error}")));
    }
    let name = url.map_or_else(|| DATABASE.to_owned(), ToString::to_string);
    let references = url.map_or_else(|| check(DATABASE), |_| Ok(())).and_then(|()| {
        check_rows(stores, &name, &mut problems).map_err(|error| format!("{name}: {error}"))
    });
    let references = references.map_err(|problem| problems.push(problem)).ok();
    (problems, references)
}

type AnyError = Box<dyn std::error::Error>;

fn check_rows(
    &Stores { data, database, blobs, secrets }: &Stores<'_>,
    name: &str,
    problems: &mut Vec<String>,
) -> Result<References, AnyError> {
    let watermark = match database {
        Database::Sqlite(path) if SqliteStore::is_current(path)? => Watermark::read(data),
        Database::Sqlite(_) => {
            return Err(
                "was written by an earlier release: start the coordinator to upgrade it".into()
            );
        }
        Database::Postgres(_) => Watermark::default(),
    };
    let store = database.reader()?;
    problems.extend(watermark.check(&store).map(|loss| format!("{name}: {loss}")));
    problems.extend(check_key(data, &store).err().map(|error| format!("{KEY}: {error}")));
    problems.extend(check_ledger(&store).err().map(|error| format!("{name}: ledger: {error}")));
    Ok(References::collect(&store, blobs, secrets)?)
}

fn check_running(shared: &Shared) -> (Vec<String>, Option<References>) {
    let Shared { config, database, blobs, secrets, .. } = shared;
    check_records(&Stores { data: &config.data_dir, database, blobs, secrets }, &shared.draining)
}

/// Detects a corrupted key file, which may still parse as a valid key. The database has an account
/// for every key that the coordinator has used.
pub(crate) fn check_key(data: &Path, store: &dyn Store) -> Result<(), AnyError> {
    let key = Key(*Identity::load(&data.join(KEY))?.public_key().as_bytes());
    if store.account(&key)?.is_none() && !store.accounts(None, 1)?.is_empty() {
        return Err(
            "the key is damaged or was replaced: this grid previously used another key".into()
        );
    }
    Ok(())
}

fn check_ledger(store: &dyn Store) -> Result<(), AnyError> {
    let (mut head, end) = (Head::EMPTY, store.ledger_head()?);
    while head.rows < end.rows {
        let rows = store.ledger(head.rows, PAGE_MAX)?;
        if rows.is_empty() {
            return Err(format!("row {} is missing", head.rows + 1).into());
        }
        rows.iter().try_for_each(|row| head.follow(row))?;
    }
    Ok(())
}

/// Verifies everything once per `blobs.scrub`, resuming where the last run stopped. Runs until
/// dropped.
pub(crate) async fn run(shared: Arc<Shared>) {
    let cursor = shared.config.data_dir.join(folder::SCRUB_CURSOR);
    let stored = fs::read_to_string(&cursor).ok().and_then(|text| text.trim().parse().ok());
    let mut shard: u8 = stored.unwrap_or(0);
    loop {
        sleep(shared.config.blobs.scrub / SHARDS).await;
        if !shared.is_leader() {
            continue;
        }
        verify_shard(&shared.blobs, shard).await;
        if shard == u8::MAX {
            let state = Arc::clone(&shared);
            let check = spawn_blocking(move || check_running(&state));
            let Ok((problems, references)) = check.await else { return };
            if shared.draining.is_cancelled() {
                return;
            }
            problems.iter().for_each(|problem| tracing::error!("{problem}"));
            shared.metrics.set_scrub_problems(problems.len());
            if references.is_some_and(|references| !references.damage.is_empty()) {
                shared.blobs.request_scan();
            }
        }
        shard = shard.wrapping_add(1);
        if let Err(error) = tokio::fs::write(&cursor, shard.to_string()).await {
            tracing::debug!(%error, "cannot save the progress of the background file check");
        }
    }
}

async fn verify_shard(blobs: &Blobs, shard: u8) {
    let store = blobs.clone();
    let Ok(Ok(digests)) = spawn_blocking(move || store.to_scrub(shard)).await else {
        return tracing::error!("cannot list {BLOBS}/{shard:02x}");
    };
    for digest in digests {
        let (started_at, store) = (Instant::now(), blobs.clone());
        if let Ok(Err(BlobError::Io(error))) = spawn_blocking(move || store.verify(&digest)).await {
            tracing::error!(file = %blobs.name(&digest), %error, "cannot verify a stored file");
        }
        sleep(started_at.elapsed() * SLEEP_FACTOR).await;
    }
}

//! Verifies a grid: on demand, also beside a running coordinator, and slowly in the
//! background. Damaged blobs are quarantined, and `repair` restores them.

use std::collections::BTreeSet;
use std::fmt;
use std::fs;
use std::path::Path;
use std::sync::Arc;

use manyhands_core::base::key::Key;
use manyhands_core::base::limits::PAGE_MAX;
use manyhands_core::base::size::Size;
use manyhands_core::credit::ledger::Head;
use manyhands_core::store::Store;
use manyhands_proto::document::coordinators::read_file;
use manyhands_proto::identity::Identity;
use manyhands_store::postgres::Outage;
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

use crate::blobs::{BlobError, Blobs, concurrently};
use crate::config::Config;
use crate::database::Database;
use crate::folder::{self, BLOBS, COMMUNITY, COORDINATORS, DATABASE, KEY, RESCAN};
use crate::progress::{OnProgress, Phase, Progress};
use crate::references::References;
use crate::rpc::Shared;
use crate::secrets::Secrets;
use crate::storage::{Location, StorageError};
use crate::store::sqlite::{SqliteStore, check_database};
use crate::watermark::Watermark;

/// Blobs are verified in groups, by the first byte of their digest.
const SHARDS: u32 = 256;

/// The background pass rests so many times as long as it reads.
const REST_OVER_WORK: u32 = 3;

/// What a scrub found.
#[derive(Debug, Default)]
pub struct Scrubbed {
    /// Intact blobs.
    pub blobs: u64,
    /// Their size.
    pub bytes: u64,
    /// One line for each problem, with the name of the file.
    pub problems: Vec<String>,
}

/// The folder is not one that a coordinator has used, or its database or bucket cannot be used.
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

fn refused(error: impl Into<StorageError>) -> NotADataFolder {
    let error = error.into();
    let is_outage = match &error {
        StorageError::Postgres(error) => Outage::of(error).is_some(),
        other => matches!(other, StorageError::Blobs(BlobError::Bucket(_))),
    };
    NotADataFolder { message: error.to_string(), is_outage }
}

impl fmt::Display for Scrubbed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} blobs ({}) are intact", self.blobs, Size(self.bytes))
    }
}

/// Verifies the databases, the key and every blob of a data folder. Blocks.
///
/// # Errors
/// If it is no data folder. Damage is part of the result.
pub fn scrub(data: &Path, progress: OnProgress<'_>) -> Result<Scrubbed, NotADataFolder> {
    scrub_grid(&Config::in_folder(data.to_owned()), progress)
}

/// As [`scrub`], of the grid of `config`. PostgreSQL checks its own pages.
///
/// # Errors
/// As [`scrub`].
pub fn scrub_grid(config: &Config, progress: OnProgress<'_>) -> Result<Scrubbed, NotADataFolder> {
    let data = &config.data_dir;
    let grid = Location::find(config).map_err(refused)?;
    if grid.database.url().is_none() && !folder::is_data_folder(data) {
        let advice = "is not the data folder of a coordinator; to verify a backup, restore it";
        return Err(NotADataFolder {
            message: format!("{} {advice}", data.display()),
            is_outage: false,
        });
    }
    let (blobs, secrets) = (grid.blobs().map_err(refused)?, grid.secrets().map_err(refused)?);
    let mut found = Scrubbed::default();
    found.problems.extend(blobs.staleness(&grid.database).map_err(refused)?);
    let mut quarantined = Vec::new();
    for shard in 0..=u8::MAX {
        progress(Progress { phase: Phase::Blobs, done: shard.into(), total: SHARDS.into() });
        let digests = blobs.shard(shard).unwrap_or_else(|error| {
            found.problems.push(format!("{BLOBS}/{shard:02x}: {error}"));
            Vec::new()
        });
        let verify = |digest: &_| blobs.verify(digest);
        concurrently(&digests, blobs.transfers_with(&blobs), verify, |digest, verified| {
            match verified {
                Ok(bytes) => (found.blobs, found.bytes) = (found.blobs + 1, found.bytes + bytes),
                Err(BlobError::NotHeld(_)) => {}
                Err(BlobError::Damaged(_)) => quarantined.push(*digest),
                Err(outage @ BlobError::Bucket(_)) => return Err(refused(outage)),
                Err(error) => found.problems.push(format!("{}: {error}", blobs.name(digest))),
            }
            Ok(())
        })?;
    }
    progress(Progress { phase: Phase::Database, done: 0, total: 1 });
    let stores = Stores { data, database: &grid.database, blobs: &blobs, secrets: &secrets };
    let (problems, references) = check_records(&stores, &CancellationToken::new());
    let references = references.unwrap_or_default();
    let damage = &references.damage;
    let explained: BTreeSet<_> = damage.iter().filter_map(|it| it.blob()).collect();
    let others = quarantined.iter().filter(|digest| !explained.contains(digest));
    let others = others.map(|it| format!("{}: damaged, and quarantined", blobs.name(it)));
    found.problems.extend(problems.into_iter().chain(references.problems()));
    found.problems.extend(others);
    if !damage.is_empty()
        && let Err(error) = fs::write(data.join(RESCAN), "")
    {
        tracing::debug!(%error, "the coordinator will find the damage with its next sweep");
    }
    Ok(found)
}

/// What is checked.
struct Stores<'a> {
    data: &'a Path,
    database: &'a Database,
    blobs: &'a Blobs,
    secrets: &'a Secrets,
}

/// Checks all but the contents of blobs. Returns the problems that no repair can solve.
fn check_records(
    stores: &Stores<'_>,
    stop: &CancellationToken,
) -> (Vec<String>, Option<References>) {
    let (data, url) = (stores.data, stores.database.url());
    let check = |name| {
        let stop = stop.clone();
        check_database(&data.join(name), move || stop.is_cancelled()).map_err(|it| it.to_string())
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
                "it is of an earlier release: start the coordinator once to update it".into()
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

/// The same for the background scrub.
fn check_running(shared: &Shared) -> (Vec<String>, Option<References>) {
    let Shared { config, database, blobs, secrets, .. } = shared;
    check_records(&Stores { data: &config.data_dir, database, blobs, secrets }, &shared.draining)
}

/// A changed letter makes another valid key. The database knows every key that it has run under.
pub(crate) fn check_key(data: &Path, store: &dyn Store) -> Result<(), AnyError> {
    let key = Key(*Identity::load(&data.join(KEY))?.public_key().as_bytes());
    if store.account(&key)?.is_none() && !store.accounts(None, 1)?.is_empty() {
        return Err("it is damaged or was replaced: this grid has run under another key".into());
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

/// Verifies everything once in `blobs.scrub`, and goes on where the last run stopped. Runs until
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
            let checking = Arc::clone(&shared);
            let Ok((problems, references)) = spawn_blocking(move || check_running(&checking)).await
            else {
                return;
            };
            if shared.draining.is_cancelled() {
                return;
            }
            problems.iter().for_each(|problem| tracing::error!("{problem}"));
            shared.metrics.scrubbed(problems.len());
            if references.is_some_and(|references| !references.damage.is_empty()) {
                shared.blobs.raise_suspicion();
            }
        }
        shard = shard.wrapping_add(1);
        if let Err(error) = tokio::fs::write(&cursor, shard.to_string()).await {
            tracing::debug!(%error, "the scrub's position is not saved");
        }
    }
}

async fn verify_shard(blobs: &Blobs, shard: u8) {
    let listing = blobs.clone();
    let Ok(Ok(digests)) = spawn_blocking(move || listing.to_scrub(shard)).await else {
        return tracing::error!("cannot list {BLOBS}/{shard:02x}");
    };
    for digest in digests {
        let (began_at, verifying) = (Instant::now(), blobs.clone());
        if let Ok(Err(BlobError::Io(error))) =
            spawn_blocking(move || verifying.verify(&digest)).await
        {
            tracing::error!(file = %blobs.name(&digest), %error, "cannot verify a blob");
        }
        sleep(began_at.elapsed() * REST_OVER_WORK).await;
    }
}

//! The site's background tasks. Errors are logged where they occur, and the next round retries.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use manyhands_core::base::id::{HostId, VolunteerId};
use manyhands_core::base::limits::JOBS_OPEN_MAX;
use manyhands_core::base::time::Timestamp;
use manyhands_core::store::Store as _;
use tokio::time::{Instant, sleep};
use tonic::Status;

use crate::clock;
use crate::community::deletions::{self, Kind};
use crate::community::totals::{DAY_MS, LedgerSums};
use crate::community::{accounts, papers, profiles, totals};
use crate::grid::Notice;
use crate::state::SiteState;
use crate::widgets::day;

const INTERVAL: Duration = Duration::from_secs(3);

/// A merge or an erasure is applied by its request. This interval covers interrupted requests.
const ACCOUNTS_INTERVAL: Duration = Duration::from_secs(60);

/// Ledger rows per query. Visitors' queries wait while it runs.
const ROWS_PER_READ: usize = 10_000;

/// Ledger rows that are summed in memory before the totals are written.
const ROWS_PER_WRITE: u64 = 200_000;

/// How long workers display a notice.
const NOTICE_AGE_MS: u64 = 30 * DAY_MS;

/// Keeps the credit totals up to date. Runs until dropped.
pub(crate) async fn follow_ledger(site: &SiteState) {
    while reconcile(site).await.is_err() {
        sleep(INTERVAL).await;
    }
    let mut applied_at = Instant::now();
    loop {
        if applied_at.elapsed() >= ACCOUNTS_INTERVAL && apply_account_changes(site).await.is_ok() {
            applied_at = Instant::now();
        }
        if add_new_rows(site).await.unwrap_or(0) < ROWS_PER_WRITE {
            sleep(INTERVAL).await;
        }
    }
}

/// Makes the community database consistent with the store. They are written separately, and either
/// may have been restored from a backup.
async fn reconcile(site: &SiteState) -> Result<(), Status> {
    let summed = site.community.read(totals::summed_rows).await?;
    let applied = site.community.read(totals::owners).await?;
    let stored = site.read_store(|store| Ok((store.ledger_head()?, store.merged_volunteers()?)));
    let (head, merged) = stored.await?;
    let merged = BTreeMap::from_iter(merged);
    if summed > head.rows || applied.keys().any(|volunteer| !merged.contains_key(volunteer)) {
        site.community.write(totals::clear).await?;
    }
    apply_account_changes(site).await
}

/// Applies the merges and erasures that the engine has committed and the community database lacks.
pub(crate) async fn apply_account_changes(site: &SiteState) -> Result<(), Status> {
    apply_merges(site).await?;
    // Reading the hosts last ensures that one that enrols meanwhile is not taken for erased.
    let computers = site.community.read(|db| accounts::computers(db, false)).await?;
    let mut departed = site.community.read(profiles::volunteers).await?;
    let stored = site.read_store(|store| Ok((store.last_ids()?, store.host_owners()?)));
    let (last, live) = stored.await?;
    let (hosts, owners): (BTreeSet<_>, BTreeSet<_>) = live.into_iter().unzip();
    for host in computers.into_iter().filter(|host| !hosts.contains(host)) {
        site.community.erase_computer(host).await?;
    }
    departed.retain(|volunteer| !owners.contains(volunteer));
    if !departed.is_empty() {
        // A volunteer who was merged just now has no hosts either, but their name must move.
        apply_merges(site).await?;
        site.community.erase_profiles(departed).await?;
    }
    if !site.community.read(deletions::is_backfilled).await? {
        // Nothing shows which of these were exported, so all of them get a tombstone.
        let volunteers = (1..=last.volunteer).filter(|id| !owners.contains(&VolunteerId(*id)));
        let hosts = (1..=last.host).filter(|id| !hosts.contains(&HostId(*id)));
        let volunteers = volunteers.map(|id| (Kind::Volunteer, id));
        let erased: Vec<_> = volunteers.chain(hosts.map(|id| (Kind::Host, id))).collect();
        site.community.write(move |db| deletions::backfill(db, &erased)).await?;
    }
    Ok(())
}

/// Moves the totals and profiles of the volunteers that the engine has merged.
pub(crate) async fn apply_merges(site: &SiteState) -> Result<(), Status> {
    let applied = site.community.read(totals::owners).await?;
    for (volunteer, owner) in site.read_store(|store| store.merged_volunteers()).await? {
        if applied.get(&volunteer) != Some(&owner) {
            site.community.write(move |db| accounts::merge(db, volunteer, owner)).await?;
        }
    }
    Ok(())
}

/// Returns the number of ledger rows added to the totals.
async fn add_new_rows(site: &SiteState) -> Result<u64, Status> {
    let summed = site.community.read(totals::summed_rows).await?;
    let mut sums = LedgerSums::default();
    let mut has_more = true;
    while has_more && sums.rows < ROWS_PER_WRITE {
        let page = site.read_store(move |store| {
            let payments = store.payments(summed + sums.rows, ROWS_PER_READ)?;
            payments.iter().for_each(|payment| sums.add(payment));
            Ok((sums, payments.len() == ROWS_PER_READ))
        });
        (sums, has_more) = page.await?;
    }
    let rows = sums.rows;
    if rows > 0 {
        let now = confirmed_time(site);
        site.community.write(move |db| sums.store(db, summed, now)).await?;
    }
    Ok(rows)
}

/// The time by which rows are deleted. A brief jump of the system clock does not advance it.
fn confirmed_time(site: &SiteState) -> Timestamp {
    clock::now().min(site.grid.engine_time())
}

/// Expires sessions, sends notices to workers, and refreshes open pages. Runs until dropped.
pub(crate) async fn publish_changes(site: &SiteState) {
    let mut previous = None;
    loop {
        let now = clock::now();
        if site.sessions.sweep(confirmed_time(site)).await.is_ok()
            && site.grid.remote_control().sweep().await.is_ok()
            && let Ok(notices) = notices(site, now).await
        {
            site.grid.post_notices(&notices);
        }
        if site.version.receiver_count() == 0 {
            previous = None;
        } else if let Ok(current) = fingerprint(site).await
            && previous.replace(current) != Some(current)
        {
            site.notify_pages();
        }
        sleep(INTERVAL).await;
    }
}

/// Returns counters that change whenever any page's content changes.
async fn fingerprint(site: &SiteState) -> Result<[u64; 8], Status> {
    let summed = site.community.read(totals::summed_rows).await?;
    let connected = site.grid.connected_hosts();
    let remote = site.grid.remote_control().version().await?;
    site.read_store(move |store| {
        let last = store.last_ids()?;
        let open = store.jobs_open(JOBS_OPEN_MAX)?;
        let progress =
            open.iter().map(|job| u64::from(job.counts.ended()) + u64::from(job.tally.leased));
        let ending = store.jobs_settling(JOBS_OPEN_MAX)?.len()
            + store.jobs_being_swept(JOBS_OPEN_MAX)?.len();
        let progress = progress.sum();
        let open = open.len() as u64;
        Ok([
            summed,
            connected,
            remote,
            last.job,
            last.audit_log_entry(),
            open,
            ending as u64,
            progress,
        ])
    })
    .await
}

async fn notices(site: &SiteState, now: Timestamp) -> Result<Vec<Notice>, Status> {
    let papers = site.community.read(papers::latest).await?.into_iter().map(|paper| {
        let text = format!("Your work was used in: {}", paper.title);
        Notice { day: day(paper.at), text, job: Some(paper.job) }
    });
    let news = site.content.news(3).into_iter();
    let news = news.map(|item| Notice { day: item.day, text: item.title, job: None });
    let since = day(Timestamp(now.0.saturating_sub(NOTICE_AGE_MS)));
    let mut notices: Vec<_> = papers.chain(news).filter(|notice| notice.day >= since).collect();
    notices.sort_by(|a, b| b.day.cmp(&a.day));
    Ok(notices)
}

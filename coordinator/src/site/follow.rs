//! What the site does while nobody asks. A failure is logged where it happens, and the same is tried again.

use std::time::Duration;

use manyhands_core::base::limits::JOBS_OPEN_MAX;
use manyhands_core::base::time::Timestamp;
use manyhands_core::store::Store as _;
use tokio::time::sleep;

use super::ground::Ground;
use super::parts::day;
use crate::clock;
use crate::community::work::{self, DAY_MS, Sums};
use crate::community::{papers, people};
use crate::engine::EngineError;
use crate::notices::Notice;

const EVERY: Duration = Duration::from_secs(3);

/// Rows of the ledger that are read at a time, while visitors wait; and that are added up before they are written.
const ROWS_A_READ: usize = 10_000;
const ROWS_A_WRITE: u64 = 200_000;

/// How long something is new to volunteers.
const NEW_MS: u64 = 30 * DAY_MS;

/// Keeps the sums of the ledger up to date until dropped.
pub(super) async fn ledger(ground: &Ground) {
    while reconcile(ground).await.is_err() {
        sleep(EVERY).await;
    }
    loop {
        if sum_up(ground).await.unwrap_or(0) < ROWS_A_WRITE {
            sleep(EVERY).await;
        }
    }
}

/// The two databases are written one after the other, and either may have been put back from a copy.
async fn reconcile(ground: &Ground) -> Result<(), EngineError> {
    let (community, reader) = (&ground.community, &ground.setup.reader);
    if community.read(work::summed).await? > reader.read(|store| store.ledger_head()).await?.rows {
        community.write(work::clear).await?;
    }
    people::forget_those_who_left(community, reader, community.read(people::all).await?).await
}

/// Adds new rows, and says how many.
async fn sum_up(ground: &Ground) -> Result<u64, EngineError> {
    let (summed, mut sums) = (ground.community.read(work::summed).await?, Sums::default());
    let mut has_more = true;
    while has_more && sums.rows < ROWS_A_WRITE {
        let more = ground.setup.reader.read(move |store| {
            let payments = store.payments(summed + sums.rows, ROWS_A_READ)?;
            payments.iter().for_each(|paid| sums.add(paid));
            Ok((sums, payments.len() == ROWS_A_READ))
        });
        (sums, has_more) = more.await?;
    }
    let rows = sums.rows;
    if rows > 0 {
        ground.community.write(move |db| sums.keep(db, summed, clock::now())).await?;
    }
    Ok(rows)
}

/// Tells workers and open pages what is new, until dropped.
pub(super) async fn changes(ground: &Ground) {
    let mut seen = None;
    loop {
        let now = clock::now();
        if ground.shared.sessions.sweep(now).await.is_ok()
            && let Ok(notices) = notices(ground, now).await
        {
            ground.shared.notices.post(&notices);
        }
        if ground.version.receiver_count() == 0 {
            seen = None;
        } else if let Ok(state) = state(ground).await
            && seen.replace(state) != Some(state)
        {
            ground.changed();
        }
        sleep(EVERY).await;
    }
}

/// Numbers of which one changes whenever a page would.
async fn state(ground: &Ground) -> Result<[u64; 7], EngineError> {
    let (summed, connected) =
        (ground.community.read(work::summed).await?, ground.shared.hub.connected());
    let state = ground.setup.reader.read(move |store| {
        let (last, open) = (store.last_ids()?, store.jobs_open(JOBS_OPEN_MAX)?);
        let moved =
            open.iter().map(|job| u64::from(job.counts.ended()) + u64::from(job.tally.leased));
        let ending =
            store.jobs_settling(JOBS_OPEN_MAX)?.len() + store.jobs_swept(JOBS_OPEN_MAX)?.len();
        Ok([
            summed,
            connected as u64,
            last.job,
            last.act,
            open.len() as u64,
            ending as u64,
            moved.sum(),
        ])
    });
    state.await
}

async fn notices(ground: &Ground, now: Timestamp) -> Result<Vec<Notice>, EngineError> {
    let papers = ground.community.read(papers::latest).await?.into_iter().map(|paper| {
        let text = format!("Your work was used in: {}", paper.title);
        Notice { day: day(paper.at), text, job: Some(paper.job) }
    });
    let news = ground.setup.texts.news(3).into_iter();
    let news = news.map(|news| Notice { day: news.day, text: news.title, job: None });
    let since = day(Timestamp(now.0.saturating_sub(NEW_MS)));
    let mut all: Vec<Notice> = papers.chain(news).filter(|notice| notice.day >= since).collect();
    all.sort_by(|one, other| other.day.cmp(&one.day));
    Ok(all)
}

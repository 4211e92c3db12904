//! Stores where the notices about each job go, and what was sent there.

use manyhands_core::base::id::JobId;
use manyhands_core::base::time::Timestamp;
use manyhands_core::internal::notices::NoticeState;
use manyhands_store::sql::{Queries as _, Result, Sql, params};
use tonic::Status;

use crate::async_sql::count;
use crate::community::Community;

/// A destination for the notices about one job. It is removed with the last of them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Subscription {
    /// The job.
    pub job: JobId,
    /// A webhook's URL, or an e-mail address.
    pub destination: String,
    /// When the job was submitted.
    pub submitted_at: Timestamp,
    /// What was sent.
    pub state: NoticeState,
}

type Row = (i64, String, i64, bool, Option<i64>, Option<i64>, u32, i64, String);

impl Community {
    /// The subscriptions of one job, or of all.
    pub async fn subscriptions(
        &self,
        job: Option<JobId>,
    ) -> std::result::Result<Vec<Subscription>, Status> {
        let sql = "select job, destination, submitted_at, knows_failures, blocked_at,
                          stall_sent_at, tries, retry_at, error
                   from subscription where job between ?1 and ?2 order by job, destination";
        let range = job.map_or([0, i64::MAX], |job| [job.0.cast_signed(); 2]);
        self.read(move |db| db.list(sql, range, decode)).await
    }

    /// Removes some subscriptions and adds others, atomically.
    pub async fn replace_subscriptions(
        &self,
        removed: Vec<Subscription>,
        added: Vec<Subscription>,
    ) -> std::result::Result<(), Status> {
        if removed.is_empty() && added.is_empty() {
            return Ok(());
        }
        let change = move |db: &dyn Sql| {
            for it in &removed {
                let sql = "delete from subscription where job = ?1 and destination = ?2";
                db.execute(sql, params![it.job.0.cast_signed(), it.destination])?;
            }
            for it in &added {
                let sql = "insert into subscription values (?1, ?2, ?3, 0, null, null, 0, 0, '')
                           on conflict do nothing";
                let submitted_at = it.submitted_at.0.cast_signed();
                db.execute(sql, params![it.job.0.cast_signed(), it.destination, submitted_at])?;
            }
            Ok(())
        };
        self.write(move |db| db.atomically(|| change(db))).await
    }

    /// Stores a subscription's state, unless it was removed meanwhile.
    pub async fn update_subscription(&self, it: Subscription) -> std::result::Result<(), Status> {
        let sql =
            "update subscription set knows_failures = ?3, blocked_at = ?4, stall_sent_at = ?5,
                   tries = ?6, retry_at = ?7, error = ?8 where job = ?1 and destination = ?2";
        let NoticeState { knows_failures, blocked_at, stall_sent_at, tries, retry_at, error } =
            it.state;
        let [blocked_at, stall_sent_at, retry_at] =
            [blocked_at, stall_sent_at, Some(retry_at)].map(|at| at.map(|at| at.0.cast_signed()));
        let (job, destination) = (it.job.0.cast_signed(), it.destination);
        self.write(move |db| {
            let values = params![
                job,
                destination,
                knows_failures,
                blocked_at,
                stall_sent_at,
                tries,
                retry_at,
                error
            ];
            db.execute(sql, values).map(drop)
        })
        .await
    }
}

fn decode(row: Row) -> Result<Subscription> {
    let (
        job,
        destination,
        submitted_at,
        knows_failures,
        blocked_at,
        stall_at,
        tries,
        retry_at,
        error,
    ) = row;
    let time = |column| Timestamp(count(column));
    let (blocked_at, stall_sent_at) = (blocked_at.map(time), stall_at.map(time));
    let state = NoticeState {
        knows_failures,
        blocked_at,
        stall_sent_at,
        tries,
        retry_at: time(retry_at),
        error,
    };
    Ok(Subscription {
        job: JobId(count(job)),
        destination,
        submitted_at: time(submitted_at),
        state,
    })
}

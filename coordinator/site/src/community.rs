//! The community database: volunteers' names and teams, jobs' public descriptions, published
//! results, papers, credit totals, and where the notices about jobs go.
//!
//! It is separate from the engine's store, because the engine never uses this data and must not
//! wait for it.

pub(crate) mod accounts;
pub(crate) mod deletions;
pub(crate) mod papers;
pub(crate) mod profiles;
pub(crate) mod showcases;
pub(crate) mod statistics;
pub(crate) mod totals;

use std::path::Path;

use manyhands_core::base::id::{HostId, JobId, VolunteerId};
use manyhands_proto::showcase::{self, ShowcaseError};
use manyhands_proto::v1::{DescribeRequest, Showcase};
use manyhands_store::postgres::{DatabaseUrl, Postgres};
use manyhands_store::sql::Sql;
use manyhands_store::{OpenError, sql};
use rusqlite::Connection;
use rusqlite_migration::{M, Migrations};
use tonic::Status;

use self::accounts::Computer;
pub use self::profiles::{Profile, departed_volunteers};
use self::showcases::ShowcaseSource;
use crate::async_sql::AsyncSql;

/// One writing and one reading connection. Clones share them.
#[derive(Clone, Debug)]
pub struct Community {
    writer: AsyncSql,
    reader: AsyncSql,
}

impl Community {
    /// Opens or creates the SQLite file.
    pub fn open(path: &Path) -> Result<Self, OpenError> {
        let (writer, reader) = (Self::connect(path)?, Self::connect(path)?);
        Ok(Self { writer: AsyncSql::new(writer), reader: AsyncSql::new(reader) })
    }

    /// Uses the site's tables in the grid's PostgreSQL database.
    pub fn postgres(url: &DatabaseUrl) -> Self {
        let connect = || AsyncSql::new(Postgres::new(url));
        Self { writer: connect(), reader: connect() }
    }

    /// Connects to the SQLite file and migrates its schema.
    pub fn connect(path: &Path) -> Result<Connection, OpenError> {
        let open = || {
            let mut db = Connection::open(manyhands_os::disk::long_path(path))?;
            // With `secure_delete`, a removed name leaves no trace in the file.
            db.execute_batch(
                "pragma journal_mode = wal; pragma synchronous = full; pragma fullfsync = on;
                 pragma secure_delete = on",
            )?;
            let steps = [
                include_str!("community/0001_start.sql"),
                include_str!("community/0002_accounts.sql"),
                include_str!("community/0003_deletions.sql"),
                include_str!("community/0004_subscriptions.sql"),
            ];
            Migrations::new(steps.map(M::up).into()).to_latest(&mut db)?;
            Ok(db)
        };
        open().map_err(|source| OpenError::Failed { path: path.to_owned(), source })
    }

    /// Reads a volunteer's name and team.
    pub async fn profile(&self, volunteer: VolunteerId) -> Result<Profile, Status> {
        self.read(move |db| profiles::get(db, volunteer)).await
    }

    /// Erases these volunteers' names and teams.
    pub async fn erase_profiles(&self, volunteers: Vec<VolunteerId>) -> Result<(), Status> {
        let empty = Profile::default();
        self.write(move |db| {
            volunteers.into_iter().try_for_each(|id| profiles::set(db, id, &empty))
        })
        .await
    }

    /// Reads the name that a computer's owner gave it, and whether it is listed publicly.
    pub async fn computer(&self, host: HostId) -> Result<(String, bool), Status> {
        let Computer { name, is_listed } =
            self.read(move |db| accounts::computer(db, host)).await?;
        Ok((name, is_listed))
    }

    /// Erases both.
    pub async fn erase_computer(&self, host: HostId) -> Result<(), Status> {
        self.write(move |db| accounts::set_computer(db, host, &Computer::default())).await
    }

    /// The public descriptions of those jobs that have one.
    pub async fn showcases(&self, jobs: Vec<ShowcaseSource>) -> Result<Vec<Showcase>, Status> {
        self.read(move |db| {
            jobs.iter().filter_map(|job| showcases::get(db, job).transpose()).collect()
        })
        .await
    }

    /// The public picture of the first job, if it has one.
    pub async fn picture(&self, jobs: Vec<ShowcaseSource>) -> Result<Option<Vec<u8>>, Status> {
        self.read(move |db| jobs.first().map_or(Ok(None), |job| showcases::picture(db, job))).await
    }

    /// Validates and stores a job's public description. If all its texts are empty, it is removed.
    /// `None` keeps the picture, and an empty one removes it.
    pub async fn describe(&self, new: &Showcase, picture: Option<Vec<u8>>) -> Result<(), Status> {
        let job = JobId(new.job);
        if [&new.title, &new.summary, &new.link].iter().all(|text| text.trim().is_empty()) {
            return self.write(move |db| showcases::remove(db, job)).await;
        }
        let invalid = |error: ShowcaseError| Status::invalid_argument(error.to_string());
        let new = showcase::validate(new).map_err(invalid)?;
        if let Some(picture) = picture.as_ref().filter(|picture| !picture.is_empty()) {
            showcase::picture_type(picture).map_err(invalid)?;
        }
        self.write(move |db| showcases::set(db, &new, picture.as_deref())).await
    }

    /// Applies the `[public]` table of the job file that was submitted as `job`.
    pub async fn apply(&self, job: JobId, public: DescribeRequest) -> Result<(), Status> {
        let showcase = Showcase { job: job.0, ..public.showcase.unwrap_or_default() };
        self.describe(&showcase, Some(public.picture.into())).await?;
        if public.publishes_results {
            self.write(move |db| papers::set_published(db, job, true)).await?;
        }
        Ok(())
    }

    pub(crate) async fn read<T: Send + 'static>(
        &self,
        query: impl FnOnce(&dyn Sql) -> sql::Result<T> + Send + 'static,
    ) -> Result<T, Status> {
        self.reader.run(query).await
    }

    /// The change is durable when this returns.
    pub(crate) async fn write(
        &self,
        change: impl FnOnce(&dyn Sql) -> sql::Result<()> + Send + 'static,
    ) -> Result<(), Status> {
        self.writer.run(change).await
    }
}

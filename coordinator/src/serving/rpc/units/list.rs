//! Streams the records of the units that a request selects.
//!
//! Parameters are matched without the database, and states without decoding rows. Only sorting by
//! a figure reads every selected row.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use manyhands_core::internal::inspect::{
    Condition, Ranking, Selection, SelectionError, SortKey, Stage, UnitStatus, spread,
};
use manyhands_core::job::Job;
use manyhands_core::query;
use manyhands_core::store::StoreError;
use manyhands_proto::internal::unit_record;
use manyhands_proto::v1;
use manyhands_site::StatusStream;
use manyhands_store::SqlStore;
use tonic::Status;

use crate::shared::{Shared, unexpected_reply};

const CONDITIONS_MAX: usize = 64;
const SAMPLE_MAX: u32 = 10_000;

/// The units whose states one query reads, and whose rows. Workers' queries wait meanwhile.
const STATES_PER_READ: u32 = 16_384;
const ROWS_PER_READ: usize = 512;

/// With its logs and parameters, a record may have 300 KB.
const RECORDS_PER_MESSAGE: usize = 16;

/// Checks the request, and returns the stream of its records.
pub(crate) async fn list_units(
    shared: &Arc<Shared>,
    job: Job,
    request: v1::ListUnitsRequest,
) -> Result<StatusStream<v1::UnitList>, Status> {
    let stages = stages(shared, job, &request.stage).await?;
    let prepare = move || Listing::new(stages, &request);
    let listing =
        tokio::task::spawn_blocking(prepare).await.map_err(|_panic| unexpected_reply())??;
    let head = v1::UnitList { parameters: listing.names.to_vec(), units: Vec::new() };
    let pages = stream::try_unfold((listing, Arc::clone(shared)), async |(mut listing, shared)| {
        let Some(records) = listing.next(&shared).await? else { return Ok::<_, Status>(None) };
        let mut records = records.into_iter();
        let message = move || {
            let units: Vec<_> = records.by_ref().take(RECORDS_PER_MESSAGE).collect();
            (!units.is_empty()).then(|| Ok(v1::UnitList { parameters: Vec::new(), units }))
        };
        Ok(Some((stream::iter(std::iter::from_fn(message)), (listing, shared))))
    });
    Ok(Box::pin(stream::iter([Ok(head)]).chain(pages.try_flatten())))
}

/// The stages of a job, or the one with this name or number.
async fn stages(shared: &Shared, job: Job, only: &str) -> Result<Vec<Stage>, Status> {
    let mut rows = shared.read(move |store| query::stages(store, &job)).await?;
    if !only.is_empty() {
        let by_name = rows.iter().position(|it| it.stage_name() == only);
        let Some(at) = rows.iter().position(|it| it.id.to_string() == only).or(by_name) else {
            let names = rows.iter().map(Job::stage_name).collect::<Vec<_>>().join(", ");
            let message = format!("there is no stage `{only}`; the job has {names}");
            return Err(Status::invalid_argument(message));
        };
        rows = vec![rows.swap_remove(at)];
    }
    stream::iter(rows).then(|row| shared.stage(row)).try_collect().await
}

/// Finds the selected units, stage by stage.
struct Scanner {
    selections: Vec<Option<Selection>>,
    states: Vec<UnitStatus>,
    sample: u32,
    /// Where each stage starts.
    from: u32,
    /// The stage and the index that come next.
    position: usize,
    next: u32,
}

impl Scanner {
    /// The position of a stage and some of its selected units, or `None` at the end.
    async fn next(
        &mut self,
        shared: &Shared,
        stages: &[Stage],
    ) -> Result<Option<(usize, Vec<u32>)>, Status> {
        let position = self.position;
        let Some(Stage { job, .. }) = stages.get(position) else { return Ok(None) };
        let may_match = self.states.is_empty() || self.states.iter().any(|it| it.count(job) > 0);
        let selection = self.selections[position].as_ref().filter(|_| may_match);
        let range = self.next..job.units_total.min(self.next.saturating_add(STATES_PER_READ));
        self.next = range.end;
        if range.end == job.units_total || selection.is_none() || self.sample > 0 {
            (self.position, self.next) = (position + 1, self.from);
        }
        let Some(selection) = selection else { return Ok(Some((position, Vec::new()))) };
        let (id, unstarted) = (job.id, UnitStatus::unstarted(job));
        let mut indices: Vec<u32> = match self.states[..] {
            _ if self.sample > 0 => spread(job.begun_until(), self.sample),
            [] => range.collect(),
            [UnitStatus::Failed] => shared.scan(move |db| db.units_failed(id, &range)).await?,
            _ if !range.clone().any(|index| selection.contains(index)) => Vec::new(),
            _ => {
                let indices = range.clone();
                let statuses = shared.scan(move |db| db.unit_statuses(id, &range)).await?;
                let is_wanted = |it: Option<_>| self.states.contains(&it.unwrap_or(unstarted));
                indices.zip(statuses).filter(|it| is_wanted(it.1)).map(|it| it.0).collect()
            }
        };
        indices.retain(|index| selection.contains(*index));
        Ok(Some((position, indices)))
    }
}

struct Listing {
    stages: Arc<[Stage]>,
    names: Arc<[String]>,
    scanner: Scanner,
    /// The order, until the units are sorted.
    order: Option<(Vec<SortKey>, Ranking)>,
    /// The units to send next, each with the position of its stage.
    queue: VecDeque<(u32, u32)>,
    /// How many more may be sent.
    left: usize,
    with_outputs: bool,
}

impl Listing {
    /// Blocks, since it examines every value of the parameters that the request names.
    fn new(stages: Vec<Stage>, request: &v1::ListUnitsRequest) -> Result<Self, Status> {
        if request.conditions.len().max(request.states.len()) > CONDITIONS_MAX {
            return Err(Status::invalid_argument(format!(
                "use at most {CONDITIONS_MAX} conditions"
            )));
        }
        let invalid = |error: SelectionError| Status::invalid_argument(error.to_string());
        let states: Result<_, _> = request.states.iter().map(|it| it.parse()).collect();
        let conditions: Result<Vec<Condition>, _> =
            request.conditions.iter().map(|it| it.parse()).collect();
        let conditions = conditions.map_err(invalid)?;
        conditions.iter().try_for_each(|it| it.check(&stages)).map_err(invalid)?;
        let left = usize::try_from(request.limit).ok().filter(|it| *it > 0).unwrap_or(usize::MAX);
        let is_sorted = request.reverse || !request.sort.is_empty();
        let keys = is_sorted.then(|| SortKey::for_stages(&request.sort, &stages)).transpose();
        let scanner = Scanner {
            selections: stages.iter().map(|stage| Selection::new(stage, &conditions)).collect(),
            states: states.map_err(invalid)?,
            sample: request.sample.min(SAMPLE_MAX),
            from: request.from,
            position: 0,
            next: request.from,
        };
        Ok(Self {
            names: Stage::parameter_names(&stages).into(),
            stages: stages.into(),
            scanner,
            order: keys.map_err(invalid)?.map(|keys| (keys, Ranking::new(left, request.reverse))),
            queue: VecDeque::new(),
            left,
            with_outputs: request.with_outputs,
        })
    }

    /// The next records, or `None` at the end.
    async fn next(&mut self, shared: &Shared) -> Result<Option<Vec<v1::UnitRecord>>, Status> {
        if let Some((keys, ranking)) = self.order.take() {
            self.queue = self.sort(shared, keys.into(), ranking).await?.finish().collect();
        }
        while self.queue.is_empty() && self.left > 0 {
            let Some((at, found)) = self.scanner.next(shared, &self.stages).await? else { break };
            self.queue.extend(found.into_iter().map(|index| (stage_number(at), index)));
        }
        let units: Vec<_> =
            self.queue.drain(..self.queue.len().min(self.left).min(ROWS_PER_READ)).collect();
        if units.is_empty() {
            return Ok(None);
        }
        let (stages, names) = (Arc::clone(&self.stages), Arc::clone(&self.names));
        let with_outputs = self.with_outputs;
        let read = shared.read(move |store| {
            let mut found = BTreeMap::new();
            for (at, stage) in (0..).zip(&*stages) {
                let indices: Vec<u32> =
                    units.iter().filter(|it| it.0 == at).map(|it| it.1).collect();
                store.visit_units_at(stage.job.id, &indices, &mut |row| {
                    let record =
                        unit_record(stage, (row.id.index, Some(row)), &names, with_outputs);
                    found.insert((at, row.id.index), record);
                })?;
            }
            let record = |unit @ (at, index): (u32, u32)| {
                let unstarted = || unit_record(&stages[at as usize], (index, None), &names, false);
                found.remove(&unit).unwrap_or_else(unstarted)
            };
            Ok(units.into_iter().map(record).collect::<Vec<_>>())
        });
        let (mut records, states) = (read.await?, &self.scanner.states);
        // A unit may have changed since it was selected.
        records
            .retain(|it| states.is_empty() || states.iter().any(|state| state.name() == it.state));
        self.left -= records.len();
        Ok(Some(records))
    }

    async fn sort(
        &mut self,
        shared: &Shared,
        keys: Arc<[SortKey]>,
        mut ranking: Ranking,
    ) -> Result<Ranking, Status> {
        let _permit = shared.summaries.scans.acquire().await;
        while let Some((at, found)) = self.scanner.next(shared, &self.stages).await? {
            for chunk in found.chunks(ROWS_PER_READ).map(<[u32]>::to_vec) {
                let (stages, keys) = (Arc::clone(&self.stages), Arc::clone(&keys));
                let rank = move |store: &SqlStore| {
                    rank(store, (at, &stages[at]), &keys[at], &chunk, &mut ranking)?;
                    Ok(ranking)
                };
                ranking = shared.scan(rank).await?;
            }
        }
        Ok(ranking)
    }
}

/// Adds the units `indices` of the stage at position `at` to `ranking`.
fn rank(
    store: &SqlStore,
    (at, stage): (usize, &Stage),
    key: &SortKey,
    indices: &[u32],
    ranking: &mut Ranking,
) -> Result<(), StoreError> {
    let (position, mut figures) = (stage_number(at), BTreeMap::new());
    if matches!(key, SortKey::Figure(_)) {
        store.visit_units_at(stage.job.id, indices, &mut |row| {
            figures.insert(row.id.index, stage.figures(row));
        })?;
    }
    for &index in indices {
        ranking.add(key.rank(position, index, figures.get(&index)), position, index);
    }
    Ok(())
}

/// A workflow has at most 100 stages.
fn stage_number(position: usize) -> u32 {
    u32::try_from(position).unwrap_or(u32::MAX)
}

//! Generated programs under random edits of their job: reused results equal computed ones.

use std::fs;

use manyhands::job_file::{FileCache, WorkflowFile};
use manyhands::profile::Profile;
use manyhands::session::Session;
use manyhands::submission::{Options, submit_workflow};
use manyhands_core::job::private::JobSecret;
use manyhands_proto::identity::Identity;
use manyhands_proto::v1::{self, unit_outputs::End};
use manyhands_test_support::campaign_size;

use crate::grid::Grid;
use crate::random::Random;

/// The functions of `observer.wat`.
const OBSERVATIONS: [&str; 15] = [
    "arguments",
    "variables",
    "stdin",
    "input",
    "listing",
    "output",
    "random",
    "device",
    "clock",
    "open_file_time",
    "path_time",
    "deadline",
    "small_allocation",
    "large_allocation",
    "scratch_file",
];

/// A job file has one line from each list. Seeds and limits come first.
const KEYS: [&[&str]; 10] = [
    &["", "seed = 1", "seed = 2", "seed = 3"],
    &["memory = '1 MiB'", "memory = '2 MiB'", "memory = '8 MiB'"],
    &["limits.output = '1 MiB'", "limits.output = '64 KiB'"],
    &["args = ['{n}']", "args = ['{n}', '']", "args = ['x{n}']", "args = []"],
    &["env.A = 1", "env.A = '{n}'", "env.B = 1"],
    &["", "stdin.file = 'a'", "stdin.file = 'b'"],
    &[
        "input = [{ file = 'a' }]",
        "input = [{ file = 'b', path = 'a' }]",
        "input = [{ file = 'a' }, { file = 'b' }]",
        "input = [{ file = 'b' }, { file = 'a' }]",
    ],
    &["", "outputs = ['result']", "outputs = ['r*']"],
    &["axis = [{ name = 'n', values = [1, 2] }]", "axis = [{ name = 'n', values = [3, 2, 1] }]"],
    &["", "priority = 1", "limits.cpu = '1 h'", "limits.log = '1 KiB'"],
];

const EDITS_PER_PROGRAM: usize = 10;

struct Scientist {
    grid: Grid,
    session: Session,
    identity: Identity,
}

#[tokio::test]
async fn reused_results_equal_fresh_ones() {
    let scientist = Scientist::start().await;
    let (mut random, mut reused, mut units) = (Random(1), 0, 0);
    for program in 0..campaign_size(OBSERVATIONS.len(), 2_000 / EDITS_PER_PROGRAM) {
        // Few observations, since one that marks the run hides the others.
        let mut calls = vec![OBSERVATIONS[program % OBSERVATIONS.len()]];
        calls.extend(OBSERVATIONS.into_iter().filter(|_| random.below(12) == 0));
        scientist.write_program(program, &calls);
        let mut lines = KEYS.map(|choices| choices[random.index(choices.len())]);
        scientist.run(&lines, false).await;
        for _ in 0..EDITS_PER_PROGRAM {
            let (before, keys) = (lines, if random.below(2) == 0 { 3 } else { KEYS.len() });
            while lines == before {
                let key = random.index(keys);
                lines[key] = KEYS[key][random.index(KEYS[key].len())];
            }
            let (job, results) = scientist.run(&lines, false).await;
            let fresh = scientist.run(&lines, true).await;
            assert!(results == fresh.1, "{calls:?}: from {before:?} to {lines:?}");
            assert_eq!(fresh.0.reused, 0);
            (reused, units) = (reused + job.reused, units + results.len() as u64);
        }
    }
    assert!(reused > units / 5, "only {reused} of {units} units were reused");
}

impl Scientist {
    async fn start() -> Self {
        let grid = Grid::with_workers(&["ada"]);
        ["a", "b"].iter().for_each(|name| fs::write(grid.path(name), name).unwrap());
        let profile = Profile::locate(Some(grid.path("profile"))).unwrap();
        let (identity, invite) = (profile.identity().unwrap(), profile.coordinator().unwrap());
        let session = Session::open(invite.endpoint(), &identity).await.unwrap();
        Self { grid, session, identity }
    }

    fn write_program(&self, number: usize, calls: &[&str]) {
        let (functions, calls) = (include_str!("observer.wat"), calls.join(" call $"));
        let start = format!(r#"(func (export "_start") i32.const {number} drop call ${calls})"#);
        let module = wat::parse_str(format!("(module {functions} {start})")).unwrap();
        fs::write(self.grid.path("observer.wasm"), module).unwrap();
    }

    /// Runs a job to its end, and returns it with each unit's digest, or `None` for a failure.
    async fn run(&self, lines: &[&str], fresh: bool) -> (v1::Job, Vec<Option<Vec<u8>>>) {
        let head = "name = 'study'\nmodule = 'observer.wasm'\nquorum.size = 1";
        let path = self.grid.path("job.toml");
        fs::write(&path, format!("{head}\n{}", lines.join("\n"))).unwrap();
        let file = WorkflowFile::read(&path).unwrap();
        let workflow = file.describe(JobSecret([0; 32]), &FileCache::new(None), &[].into());
        let mut options = Options::default();
        options.fresh = fresh;
        let (session, workflow) = (&self.session, workflow.unwrap());
        let submitted = Box::pin(submit_workflow(session, &self.identity, &workflow, &options));
        let job = submitted.await.unwrap().0.job;
        let mut updates = session.jobs().watch(v1::GetJobRequest { job }).await.unwrap();
        let ended = loop {
            let state = updates.get_mut().message().await.unwrap().unwrap();
            if state.state() == v1::JobState::Finished {
                break state;
            }
        };
        let request = v1::OutputsRequest { job, ..Default::default() };
        let mut units = session.jobs().outputs(request).await.unwrap().into_inner();
        let mut results = Vec::new();
        while let Some(unit) = units.message().await.unwrap() {
            results.push(match unit.end.unwrap() {
                End::Canonical(canonical) => Some(canonical.answer.to_vec()),
                End::Failed(_) => None,
            });
        }
        (ended, results)
    }
}

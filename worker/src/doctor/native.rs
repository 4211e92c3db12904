//! Checks whether this machine can isolate native programs.

use super::finding::Finding;
use crate::slots::native::{Runner, RunnerOptions};
use crate::slots::{Priority, SlotProgram};

const NAME: &str = "native jobs";

/// Starts a test container. A failure counts only if the owner has opted in.
pub(crate) async fn check(program: SlotProgram, has_opted_in: bool) -> Finding {
    let test = async {
        let parent = tempfile::tempdir().map_err(|error| error.to_string())?;
        let (folder, priority) = (parent.path().join("runner"), Priority::Lowest);
        let runner = Runner::open(RunnerOptions { folder, program, priority, cgroup: None });
        runner.await.map(drop).map_err(|error| error.to_string())
    };
    match (test.await, has_opted_in) {
        (Ok(()), true) => Finding::pass(NAME, "on; bubblewrap, Landlock and seccomp isolate them"),
        (Ok(()), false) => {
            Finding::pass(NAME, "off; with --native KEY, this machine could run them")
        }
        (Err(cause), true) => Finding::fail(NAME, format!("none will run: {cause}")),
        (Err(cause), false) => Finding::pass(NAME, format!("off, and not possible: {cause}")),
    }
}

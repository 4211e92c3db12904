//! A unit's inputs and result, as workflows track them for dependent units.

use std::borrow::Cow;
use std::collections::BTreeSet;

use crate::base::digest::Digest;
use crate::unit::replica::{Output, Replica, ReplicaState};
use crate::unit::results::STDOUT;
use crate::unit::{Dataflow, Trigger, UnitState, WorkUnit};

impl WorkUnit {
    /// See [`Dataflow::inputs`].
    #[must_use]
    pub fn inputs(&self) -> Option<Digest> {
        self.dataflow.as_ref()?.inputs
    }

    /// See [`Dataflow::previous`].
    #[must_use]
    pub fn previous(&self) -> Option<&Replica> {
        self.replica(self.dataflow.as_ref()?.previous?)
    }

    /// The replica whose outputs the unit's dependents have as inputs.
    #[must_use]
    pub fn result(&self) -> Option<&Replica> {
        self.previous().or_else(|| self.canonical())
    }

    /// An output of its [`result`](Self::result). A program that printed nothing has an empty
    /// standard output.
    #[must_use]
    pub fn output(&self, name: &str) -> Option<Cow<'_, Output>> {
        let stored = self.result()?.outputs().iter().find(|output| output.name == name);
        stored
            .map(Cow::Borrowed)
            .or_else(|| (name == STDOUT).then(|| Cow::Owned(Output::inline(STDOUT, Vec::new()))))
    }

    /// See [`Dataflow::discarded`].
    #[must_use]
    pub fn discarded(&self) -> &[String] {
        self.dataflow.as_ref().map_or(&[], |it| &it.discarded)
    }

    /// See [`Dataflow::trigger`].
    #[must_use]
    pub fn trigger(&self) -> Option<Trigger> {
        self.dataflow.as_ref()?.trigger
    }

    /// Whether the unit counts as waiting, like a unit without a row.
    #[must_use]
    pub fn is_waiting(&self) -> bool {
        matches!(self.state, UnitState::Blocked | UnitState::Released)
    }

    /// The size of the blobs that only discarded outputs refer to.
    #[must_use]
    pub fn discarded_bytes(&self) -> u64 {
        let outputs = self.replicas.iter().flat_map(Replica::outputs);
        let (dead, live): (Vec<&Output>, Vec<_>) =
            outputs.partition(|it| self.discarded().contains(&it.name));
        let blobs = |outputs: Vec<&Output>| -> BTreeSet<(Digest, u64)> {
            outputs.into_iter().map(|it| (it.digest, it.bytes)).collect()
        };
        blobs(dead).difference(&blobs(live)).map(|(_, bytes)| *bytes).fold(0, u64::saturating_add)
    }

    /// Changes its [`Dataflow`], which takes no space while it is empty.
    pub(crate) fn edit_dataflow(&mut self, edit: impl FnOnce(&mut Dataflow)) {
        let mut dataflow = self.dataflow.take().map_or_else(Dataflow::default, |it| *it);
        edit(&mut dataflow);
        self.dataflow = (dataflow != Dataflow::default()).then(|| Box::new(dataflow));
    }

    /// Records the current result before the unit is reopened.
    pub(crate) fn save_previous_result(&mut self) {
        if let UnitState::Done { canonical } = self.state {
            self.edit_dataflow(|it| it.previous = Some(canonical));
        }
    }

    /// Forgets that result, once the unit has ended again or its inputs have changed.
    pub(crate) fn forget_previous_result(&mut self) {
        self.edit_dataflow(|it| (it.previous, it.restoration) = (None, None));
    }

    /// Removes a reused result with its replicas. The unit is then open.
    pub(crate) fn forget_reused(&mut self) {
        let trigger = self.trigger();
        *self = Self { reopened: 1, ..Self::new(self.id) };
        self.edit_dataflow(|it| it.trigger = trigger);
    }

    /// Discards the bytes of these outputs. Their digests stay.
    pub(crate) fn discard(&mut self, names: Vec<String>) {
        for replica in &mut self.replicas {
            if let ReplicaState::Success { outputs, .. } = &mut replica.state {
                outputs
                    .iter_mut()
                    .filter(|it| names.contains(&it.name))
                    .for_each(|it| it.inline = None);
            }
        }
        self.edit_dataflow(|it| it.discarded.extend(names));
    }
}

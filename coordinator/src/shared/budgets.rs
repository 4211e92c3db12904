//! The daily upload budgets of untrusted hosts.

use std::sync::{Arc, Mutex, MutexGuard};

use manyhands_core::uploads::{Budgets, DailyBytes, OverBudget};

use crate::{clock, sync};

/// Clones share the budgets.
#[derive(Clone, Debug)]
pub(crate) struct UploadBudgets(Arc<Mutex<Budgets>>);

impl UploadBudgets {
    pub(crate) fn new(daily: DailyBytes) -> Self {
        Self(Arc::new(Mutex::new(Budgets::new(daily))))
    }

    /// A warning if the total budget is used up, which delays all untrusted hosts' results.
    pub(crate) fn warning(&self) -> Option<String> {
        self.lock().is_used_up(clock::engine::now()).then(|| OverBudget::Total.to_string())
    }

    pub(crate) fn lock(&self) -> MutexGuard<'_, Budgets> {
        sync::lock(&self.0)
    }
}

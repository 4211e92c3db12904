//! Lets the optimiser remove and merge the lookups of `THREADPRIVATE` variables.
//!
//! On entry, a procedure looks up every such variable that it can see, also those that it does not
//! use. A call stays in one thread, so the results cannot change while it runs.

use super::module::{Module, declaration};

const LOOKUPS: [&str; 2] = ["@__kmpc_global_thread_num", "@__kmpc_threadprivate_cached"];

pub(super) fn declare_pure(module: &mut Module) {
    for line in &mut module.globals {
        if declaration(line).is_some_and(|it| LOOKUPS.contains(&it.name)) {
            line.push_str(" nounwind willreturn memory(none)");
        }
    }
}

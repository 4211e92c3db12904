//! Finds the local variables that a procedure may use before it assigns them.
//!
//! This is one forward pass over the blocks. It assumes that each loop runs at least once, and that
//! an assignment to a part of a variable defines all of it.

use std::collections::HashMap;

use super::module::{Function, call, definition, label};
use crate::llvm::{list, values};

/// The most doubtful use of a variable.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Use {
    /// It is always assigned first.
    Assigned,
    /// Another procedure gets it first, and probably assigns it.
    Passed,
    /// It is read where no assignment precedes.
    Unassigned,
    /// It is used after a conditional assignment, as in `IF (FIRST) X = ...`.
    Conditional,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Access {
    Read,
    Write,
    /// The address is passed on.
    Escape,
}

/// Whether a variable is assigned on the paths to a point.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Assigned {
    Never,
    Sometimes,
    Always,
}

/// Classifies the `variables`, which are the names of allocations in `function`.
pub(super) fn analyse(function: &Function, variables: &[&str]) -> Vec<Use> {
    let mut pointers: HashMap<&str, usize> = variables.iter().copied().zip(0..).collect();
    let mut uses = vec![Use::Assigned; variables.len()];
    let mut state = vec![Assigned::Never; variables.len()];
    // The states at the blocks ahead, and the first lines of those behind.
    let (mut ahead, mut behind) = (HashMap::<&str, Vec<Assigned>>::new(), HashMap::new());
    let (mut last_writes, mut loop_start) = (vec![0; variables.len()], usize::MAX);
    for (at, line) in function.body.iter().enumerate() {
        if let Some(name) = label(line) {
            behind.insert(name, at);
            let unknown = if at == 0 { Assigned::Never } else { Assigned::Sometimes };
            state = ahead.remove(name).unwrap_or_else(|| vec![unknown; variables.len()]);
            let in_loop = state.iter_mut().zip(&last_writes).filter(|it| *it.1 > loop_start);
            in_loop.for_each(|(assigned, _)| *assigned = Assigned::Always);
            loop_start = usize::MAX;
        }
        for target in line.split("label %").skip(1).filter_map(|it| it.split([',', ' ']).next()) {
            match behind.get(target) {
                Some(start) => loop_start = *start,
                None => merge(ahead.entry(target).or_insert_with(|| state.clone()), &state),
            }
        }
        for (variable, access) in accesses(line, &mut pointers) {
            let this_use = match (state[variable], access) {
                (Assigned::Always, _) | (_, Access::Write) => Use::Assigned,
                (Assigned::Never, Access::Escape) => Use::Passed,
                (Assigned::Never, Access::Read) => Use::Unassigned,
                (Assigned::Sometimes, _) => Use::Conditional,
            };
            uses[variable] = uses[variable].max(this_use);
            if access != Access::Read {
                (state[variable], last_writes[variable]) = (Assigned::Always, at);
            }
        }
    }
    uses
}

fn merge(state: &mut [Assigned], other: &[Assigned]) {
    let differing = state.iter_mut().zip(other).filter(|(one, other)| *one != *other);
    differing.for_each(|(assigned, _)| *assigned = Assigned::Sometimes);
}

/// The variables that an instruction accesses. `pointers` collects the addresses within them.
fn accesses<'a>(line: &'a str, pointers: &mut HashMap<&'a str, usize>) -> Vec<(usize, Access)> {
    let (result, operation) = definition(line);
    let find = |operand: &str| values(operand).find_map(|it| pointers.get(it).copied());
    let Some(first) = find(operation) else { return Vec::new() };
    let copy = call(line).filter(|it| it.name.starts_with("@llvm.mem"));
    let (operands, kinds) = match (operation.split(' ').next(), copy) {
        (Some("getelementptr"), _) => {
            pointers.insert(result, first);
            return Vec::new();
        }
        (Some("load"), _) => return vec![(first, Access::Read)],
        (Some("store"), _) => (list(operation).0, [Access::Escape, Access::Write]),
        (_, Some(copy)) => (copy.items, [Access::Write, Access::Read]),
        _ => return values(operation).filter_map(find).map(|it| (it, Access::Escape)).collect(),
    };
    operands.into_iter().zip(kinds).filter_map(|(it, access)| Some((find(it)?, access))).collect()
}

#[cfg(test)]
mod tests {
    use super::super::module::Module;
    use super::*;

    const READ: &str = "%r = load i32, ptr %x";
    const WRITE: &str = "%p = getelementptr i32, ptr %x, i64 1|store i32 1, ptr %p";

    fn use_in(lines: &str) -> Use {
        let module = Module::parse(&format!("define void @f() {{|{lines}|}}").replace('|', "\n"));
        analyse(&module.functions[0], &["%x"])[0]
    }

    #[test]
    fn first_access_decides_in_straight_code() {
        assert_eq!(use_in(&format!("{WRITE}|{READ}")), Use::Assigned);
        assert_eq!(use_in(&format!("{READ}|{WRITE}")), Use::Unassigned);
        assert_eq!(use_in(&format!("call void @g(ptr %x)|{READ}")), Use::Passed);
    }

    #[test]
    fn assignment_in_a_branch_is_conditional_but_in_a_loop_it_is_not() {
        let code = |next: &str| {
            format!("a:|br i1 %c, label %b, label %end|b:|{WRITE}|br label %{next}|end:|{READ}")
        };
        assert_eq!(use_in(&code("end")), Use::Conditional);
        assert_eq!(use_in(&code("a")), Use::Assigned);
    }
}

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

struct Branch {
    line: usize,
    state: Vec<Assigned>,
}

/// Classifies the `variables`, which are the names of allocations in `function`.
pub(super) fn analyse(function: &Function, variables: &[&str]) -> Vec<Use> {
    let mut pointers: HashMap<&str, usize> = variables.iter().copied().zip(0..).collect();
    let mut uses = vec![Use::Assigned; variables.len()];
    let mut state = vec![Assigned::Never; variables.len()];
    // The branches to the blocks ahead, and the first lines of the blocks behind.
    let (mut ahead, mut behind) = (HashMap::<&str, Vec<Branch>>::new(), HashMap::new());
    let mut last_writes = vec![0; variables.len()];
    for (at, line) in function.body.iter().enumerate() {
        if let Some(name) = label(line) {
            behind.insert(name, at);
            let unknown = if at == 0 { Assigned::Never } else { Assigned::Sometimes };
            let states = ahead.remove(name).into_iter().flatten().map(|it| it.state);
            state = states.reduce(merge).unwrap_or_else(|| vec![unknown; variables.len()]);
        }
        // A loop's last branch may also leave it, so forward branches come first.
        let targets = line.split("label %").skip(1).filter_map(|it| it.split([',', ' ']).next());
        for target in targets.clone().filter(|it| !behind.contains_key(it)) {
            ahead.entry(target).or_default().push(Branch { line: at, state: state.clone() });
        }
        for start in targets.filter_map(|it| behind.get(it)) {
            let exits = ahead.values_mut().flatten().filter(|it| it.line > *start);
            let states = exits.flat_map(|it| it.state.iter_mut().zip(&last_writes));
            states.filter(|it| it.1 > start).for_each(|it| *it.0 = Assigned::Always);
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

fn merge(one: Vec<Assigned>, other: Vec<Assigned>) -> Vec<Assigned> {
    one.into_iter().zip(other).map(|(a, b)| if a == b { a } else { Assigned::Sometimes }).collect()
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

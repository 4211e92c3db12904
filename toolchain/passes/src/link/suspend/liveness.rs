//! Finds the locals that are live at each suspension point (*site*), by backward dataflow analysis.

use super::ir::{Body, Construct, Flow, Label, Node, handler_label};

/// The live locals of a site, in ascending order.
#[derive(Debug, Clone, Default)]
pub(super) struct Live {
    /// The locals that code after the resume label may read.
    pub(super) at_resume: Vec<u32>,
    /// The locals whose values must be saved. Call arguments are excluded, because a rewinding
    /// callee restores its own parameters.
    pub(super) needed: Vec<u32>,
}

/// A growable bit set of local indices.
#[derive(Debug, Clone, Default)]
struct LocalSet(Vec<u64>);

impl LocalSet {
    fn set(&mut self, local: u32, is_member: bool) {
        let (word, bit) = (local as usize / 64, 1 << (local % 64));
        self.0.resize(self.0.len().max(word + 1), 0);
        self.0[word] = if is_member { self.0[word] | bit } else { self.0[word] & !bit };
    }

    /// Adds the members of `other`. Returns whether the set grew.
    fn union_with(&mut self, other: &Self) -> bool {
        self.0.resize(self.0.len().max(other.0.len()), 0);
        let mut has_grown = false;
        for (word, other) in self.0.iter_mut().zip(&other.0) {
            has_grown |= other & !*word != 0;
            *word |= other;
        }
        has_grown
    }

    fn members(&self) -> Vec<u32> {
        let mut members = Vec::new();
        for (first, mut word) in (0_u32..).step_by(64).zip(self.0.iter().copied()) {
            while word != 0 {
                members.push(first + word.trailing_zeros());
                word &= word - 1;
            }
        }
        members
    }
}

struct Analysis<'a> {
    body: &'a Body,
    live: LocalSet,
    /// The live locals after a branch to each label.
    at_label: Vec<LocalSet>,
    /// For each enclosing `if`, the live locals on its false path.
    at_else: Vec<LocalSet>,
    /// For each enclosing `try_table`, the live locals in its handlers and all outer handlers.
    handlers: Vec<LocalSet>,
    after_call: Vec<Option<LocalSet>>,
    has_changed: bool,
}

pub(super) fn analyse(body: &Body) -> Vec<Live> {
    let mut analysis = Analysis {
        body,
        live: LocalSet::default(),
        at_label: vec![LocalSet::default(); body.labels.len()],
        at_else: Vec::new(),
        handlers: Vec::new(),
        after_call: vec![None; body.sites.len()],
        has_changed: !body.sites.is_empty(),
    };
    // Each pass propagates liveness across one more level of back edges.
    while std::mem::take(&mut analysis.has_changed) {
        analysis.live = LocalSet::default();
        body.nodes.iter().rev().for_each(|node| analysis.step(node));
    }
    let sites = body.sites.iter().zip(&analysis.after_call);
    let live = sites.map(|(site, after_call)| {
        let at_resume = &analysis.at_label[site.resume as usize];
        let needed = after_call.as_ref().unwrap_or(at_resume).members();
        Live { at_resume: at_resume.members(), needed }
    });
    live.collect()
}

impl Analysis<'_> {
    fn step(&mut self, node: &Node) {
        match node {
            Node::Code(_, flow) => self.leave(*flow),
            Node::Get(local) => self.live.set(*local, true),
            Node::Set(local) | Node::Tee(local) => self.live.set(*local, false),
            Node::Begin(label) => self.begin(*label),
            Node::Else(label) => {
                let at_end = self.at_label[*label as usize].clone();
                self.at_else.pop();
                self.at_else.push(std::mem::replace(&mut self.live, at_end));
            }
            Node::End(label) => self.end(*label),
            Node::Br(label) => self.live.clone_from(&self.at_label[*label as usize]),
            Node::BrIf(label) => _ = self.live.union_with(&self.at_label[*label as usize]),
            Node::BrTable(labels) => {
                self.live = LocalSet::default();
                for label in labels {
                    self.live.union_with(&self.at_label[*label as usize]);
                }
            }
            Node::BeforeRegion(_) | Node::Enter(_) => {}
            Node::Call(call) => {
                self.leave(Flow::Calls);
                call.callee.iter().for_each(|local| self.live.set(*local, true));
                self.after_call[call.site] = Some(self.live.clone());
                call.operands.iter().for_each(|operand| self.step(operand));
            }
        }
    }

    fn leave(&mut self, flow: Flow) {
        if matches!(flow, Flow::Throws | Flow::Stops) {
            self.live = LocalSet::default();
        }
        if let (Flow::Throws | Flow::Calls, Some(handlers)) = (flow, self.handlers.last()) {
            self.live.union_with(handlers);
        }
    }

    fn begin(&mut self, label: Label) {
        match self.body.labels[label as usize].0 {
            Construct::Block => {}
            Construct::Loop => {
                self.has_changed |= self.at_label[label as usize].union_with(&self.live)
            }
            Construct::If => _ = self.live.union_with(&self.at_else.pop().unwrap_or_default()),
            Construct::Try(_) => drop(self.handlers.pop()),
        }
    }

    fn end(&mut self, label: Label) {
        match &self.body.labels[label as usize].0 {
            Construct::Block => {}
            Construct::Loop => return,
            Construct::If => self.at_else.push(self.live.clone()),
            Construct::Try(catches) => {
                let mut live = self.handlers.last().cloned().unwrap_or_default();
                for mut catch in catches.clone() {
                    live.union_with(&self.at_label[*handler_label(&mut catch) as usize]);
                }
                self.handlers.push(live);
            }
        }
        self.at_label[label as usize].clone_from(&self.live);
    }
}

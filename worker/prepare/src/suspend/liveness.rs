//! Finds the locals that are live at each site, by backward dataflow analysis.

use super::ir::{Body, Construct, Flow, Label, Node, handler_label};

/// The live locals of a site, in ascending order.
#[derive(Debug, Clone, Default)]
pub(super) struct Live {
    /// Those that the code from its resume label on may read.
    pub(super) at_resume: Vec<u32>,
    /// Those whose values matter. The arguments of a call do not: its callee restores its own.
    pub(super) needed: Vec<u32>,
}

/// A set of locals. It is as long as its largest member needs.
#[derive(Debug, Clone, Default)]
struct Bits(Vec<u64>);

impl Bits {
    fn set(&mut self, local: u32, is_member: bool) {
        let (word, bit) = (local as usize / 64, 1 << (local % 64));
        self.0.resize(self.0.len().max(word + 1), 0);
        self.0[word] = if is_member { self.0[word] | bit } else { self.0[word] & !bit };
    }

    /// Returns whether that added a member.
    fn add(&mut self, other: &Self) -> bool {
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
    live: Bits,
    /// What is live after a branch to each label.
    at_label: Vec<Bits>,
    /// For each enclosing conditional, what is live where its condition is false.
    otherwise: Vec<Bits>,
    /// For each enclosing `try_table`, what is live in its handlers and in those around it.
    handlers: Vec<Bits>,
    after_call: Vec<Option<Bits>>,
    has_changed: bool,
}

pub(super) fn analyse(body: &Body) -> Vec<Live> {
    let mut analysis = Analysis {
        body,
        live: Bits::default(),
        at_label: vec![Bits::default(); body.labels.len()],
        otherwise: Vec::new(),
        handlers: Vec::new(),
        after_call: vec![None; body.sites.len()],
        has_changed: !body.sites.is_empty(),
    };
    // Each pass carries what is live across one more level of back edges.
    while std::mem::take(&mut analysis.has_changed) {
        analysis.live = Bits::default();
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
                self.otherwise.pop();
                self.otherwise.push(std::mem::replace(&mut self.live, at_end));
            }
            Node::End(label) => self.end(*label),
            Node::Br(label) => self.live.clone_from(&self.at_label[*label as usize]),
            Node::BrIf(label) => _ = self.live.add(&self.at_label[*label as usize]),
            Node::BrTable(labels) => {
                self.live = Bits::default();
                labels.iter().for_each(|it| _ = self.live.add(&self.at_label[*it as usize]));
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
            self.live = Bits::default();
        }
        if let (Flow::Throws | Flow::Calls, Some(handlers)) = (flow, self.handlers.last()) {
            self.live.add(handlers);
        }
    }

    fn begin(&mut self, label: Label) {
        match self.body.labels[label as usize].0 {
            Construct::Block => {}
            Construct::Loop => self.has_changed |= self.at_label[label as usize].add(&self.live),
            Construct::If => _ = self.live.add(&self.otherwise.pop().unwrap_or_default()),
            Construct::Try(_) => drop(self.handlers.pop()),
        }
    }

    fn end(&mut self, label: Label) {
        match &self.body.labels[label as usize].0 {
            Construct::Block => {}
            Construct::Loop => return,
            Construct::If => self.otherwise.push(self.live.clone()),
            Construct::Try(catches) => {
                let mut live = self.handlers.last().cloned().unwrap_or_default();
                for mut catch in catches.clone() {
                    live.add(&self.at_label[*handler_label(&mut catch) as usize]);
                }
                self.handlers.push(live);
            }
        }
        self.at_label[label as usize].clone_from(&self.live);
    }
}

//! Digests of what decides a unit's result, whichever job the unit is in.

use super::artefact::Source;
use super::axis::{positions, texts};
use super::draft::Draft;
use super::profile;
use super::unit::{Recipe, file};
use crate::base::digest::Digest;
use crate::base::key::Key;
use crate::job::native::NativeApp;
use crate::job::requirement::Kind;

/// Hashes tagged fields with their lengths, so that different sequences have different digests.
struct Fields(blake3::Hasher);

impl Fields {
    fn add(&mut self, tag: u8, parts: &[&[u8]]) {
        self.0.update(&[tag]);
        for part in parts {
            self.0.update(&(part.len() as u64).to_le_bytes()).update(part);
        }
    }

    fn finish(&self) -> Digest {
        Digest(self.0.finalize().into())
    }
}

/// Common inputs are hashed once for the job. A program can also tell them from a unit's own
/// inputs, because it sees only them while it warms up.
pub(super) fn scope(draft: &Draft, submitter: &Key) -> Digest {
    let mut fields = Fields(blake3::Hasher::new_derive_key("manyhands 2027 scope of a job v1"));
    // To a program, all profiles with a working folder are the same.
    let guest = [draft.app.kind == Kind::Step, profile::has_working_folder(draft.app.profile)];
    fields.add(b'p', &[&submitter.0, draft.app.module.as_bytes(), &guest.map(u8::from)]);
    if let Kind::Native(NativeApp { cores, isa, is_pinned }) = draft.app.kind {
        fields.add(b'n', &[&cores.to_le_bytes(), isa.name().as_bytes(), &[is_pinned.into()]]);
    }
    for input in &draft.inputs {
        if let Source::Fixed(file) = &input.source {
            fields.add(b'i', &[input.path.as_bytes(), file.digest.as_bytes()]);
        }
    }
    fields.finish()
}

pub(super) fn unit(recipe: Recipe<'_>, index: u32) -> Digest {
    let mut fields = Fields(blake3::Hasher::new());
    let grid = positions(&recipe.draft.axes, index);
    let values = texts(&grid);
    for arg in recipe.args {
        match arg.around_input(&values) {
            Some(parts) => fields.add(b'l', &parts.each_ref().map(String::as_bytes)),
            None => fields.add(b'a', &[arg.fill(&values).as_bytes()]),
        }
    }
    for (name, value) in recipe.env {
        fields.add(b'e', &[name.as_bytes(), value.fill(&values).as_bytes()]);
    }
    let own =
        recipe.draft.inputs.iter().filter(|it| !it.source.is_fixed() || it.path.contains('{'));
    // A list of inputs has their order, also where common and own ones alternate.
    let is_common = recipe.draft.inputs.iter().map(|it| u8::from(it.source.is_fixed()));
    let has_list = recipe.args.iter().any(|arg| arg.input_patterns().next().is_some());
    if has_list && !is_common.clone().rev().is_sorted() {
        fields.add(b'c', &[&is_common.collect::<Vec<_>>()]);
    }
    let own = own.map(|it| (Some(it.path.as_str()), &it.source));
    for (path, source) in own.chain(recipe.other_inputs(index)) {
        if let Some(file) = file(source, &grid) {
            let path = recipe.fill(path.unwrap_or_default(), &values);
            fields.add(b'i', &[path.as_bytes(), file.digest.as_bytes()]);
        }
    }
    let mut outputs: Vec<_> =
        recipe.draft.outputs.iter().map(|pattern| recipe.fill(pattern, &values)).collect();
    outputs.sort_unstable();
    outputs.iter().for_each(|pattern| fields.add(b'o', &[pattern.as_bytes()]));
    fields.finish()
}

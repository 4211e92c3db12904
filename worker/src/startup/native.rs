//! Sets up native jobs for the projects in which the machine's owner allows them.

use std::path::PathBuf;
use std::sync::Arc;

use manyhands_core::internal::{Isa, NativeOffer};
use manyhands_image::remove_tree;

use crate::agent::{NativeAllowance, NativeAllowances};
use crate::config::{Config, ProjectConfig};
use crate::data_folder::{DataFolder, coordinator_name};
use crate::slots::native::{ImageStore, Runner, RunnerOptions, has_pinned_level, unpack_image};
use crate::slots::{SlotProgram, WorkerCgroups};

/// Returns the runner, if a project needs one and the isolation works. Removes the files of native
/// jobs that are no longer allowed.
pub(super) async fn open_runner(
    data_folder: &DataFolder,
    config: &Config,
    program: SlotProgram,
    cgroups: Option<&mut WorkerCgroups>,
) -> Option<Runner> {
    let allowed = config.projects.iter().filter(|project| project.native.is_some());
    let images: Vec<PathBuf> = allowed.map(|it| data_folder.images_of(&it.invite)).collect();
    let folder = data_folder.native_runner();
    let existing = data_folder.images().read_dir().into_iter().flatten().flatten();
    let unused = existing.map(|entry| entry.path()).filter(|path| !images.contains(path));
    for path in unused.chain([folder.clone()]) {
        if let Err(error) = remove_tree(&path) {
            tracing::warn!(path = %path.display(), %error, "cannot remove files of native jobs");
        }
    }
    images.first()?;
    let cgroup = cgroups.map(|cgroups| {
        cgroups.prepare_for_units();
        cgroups.slots().to_owned()
    });
    let runner = Runner::open(RunnerOptions { folder, program, priority: config.priority, cgroup });
    runner.await.inspect_err(|error| tracing::warn!("no native job will run: {error}")).ok()
}

/// Only the projects that the worker starts with can have native jobs, and only with a runner.
pub(super) fn allowances(
    data_folder: &Arc<DataFolder>,
    config: &Config,
    has_runner: bool,
) -> NativeAllowances {
    let (data_folder, config) = (Arc::clone(data_folder), config.clone());
    Box::new(move |invite| {
        let is_same =
            |it: &&ProjectConfig| coordinator_name(&it.invite) == coordinator_name(invite);
        allowance(
            &data_folder,
            &config,
            config.projects.iter().find(is_same).filter(|_| has_runner)?,
        )
    })
}

fn allowance(
    data_folder: &DataFolder,
    config: &Config,
    project: &ProjectConfig,
) -> Option<NativeAllowance> {
    let (settings, limits) = (project.native.as_ref()?, &config.owner.limits);
    let cores = [limits.idle, limits.in_use].map(|it| config.machine().slots_within(&it));
    let offer = NativeOffer {
        signers: settings.keys().collect(),
        cores: u16::try_from(cores[0].max(cores[1])).unwrap_or(u16::MAX),
        memory_bytes: config.native_memory_bytes,
        isa: Isa::from_name(std::env::consts::ARCH)?,
        has_pinned_level: has_pinned_level(),
    };
    let folder = data_folder.images_of(&project.invite);
    let images = ImageStore::new(folder, settings.image_bytes, unpack_image);
    Some(NativeAllowance { offer, scratch_bytes: settings.scratch_bytes, images })
}

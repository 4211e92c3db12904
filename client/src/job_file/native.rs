//! The keys of a native job: `command`, `image` and `cores`.

use manyhands_core::base::digest::Digest;
use manyhands_core::internal::{Isa, NATIVE_PROFILE, NativeApp};
use manyhands_core::job::manifest::{AppVersion, Draft};
use manyhands_core::job::requirement::Kind;
use manyhands_image::{Image, ImageCache};
use toml::Spanned;

use super::error::{JobFileError, Problem};
use super::files::Files;
use super::path_scope::PathScope;
use super::policy::size_bytes;
use super::raw::{Command, RawJob};
use super::shell;
use super::source::SourceText;

/// The memory limit for each core, if the job file has no `memory` key.
const MEMORY_BYTES_PER_CORE: u64 = 1 << 30;

/// Refuses the keys that belong to the other kind of program.
pub(super) fn check_keys(
    source: &SourceText,
    scope: PathScope,
    raw: &RawJob,
) -> Result<(), JobFileError> {
    let fail = |span, problem: String| Err(source.error(span, Problem::Toml(problem)));
    let Some(command) = &raw.command else {
        let keys = [("image", span(&raw.image)), ("cores", span(&raw.cores))];
        let Some((key, Some(span))) = keys.into_iter().find(|(_, span)| span.is_some()) else {
            return Ok(());
        };
        return fail(span, format!("`{key}` needs `command`, and cannot be used with `module`"));
    };
    if scope == PathScope::OwnFolder {
        let problem = "a job with `command` must be signed with your own key: submit it with \
                       `manyhands submit`";
        return fail(command.span(), problem.to_owned());
    }
    let keys = [
        ("module", Some(raw.module.span()).filter(|span| !span.is_empty()), "remove either"),
        ("args", raw.args.first().map(Spanned::span), "put the arguments into `command`"),
        ("checkpoint", span(&raw.checkpoint), "an interrupted native unit restarts"),
        ("clock", span(&raw.clock), "a native program reads the real clock"),
        ("kind", span(&raw.kind), "remove it"),
        ("profile", span(&raw.profile), "remove it"),
        (
            "confidence",
            span(&raw.confidence),
            "honest hosts may get different native results; use `hosts` with a group that you \
             trust, or `quorum.size`",
        ),
    ];
    match keys.into_iter().find_map(|(key, span, advice)| Some((key, span?, advice))) {
        Some((key, span, advice)) => {
            fail(span, format!("`{key}` cannot be used with `command`: {advice}"))
        }
        None => Ok(()),
    }
}

fn span<T>(key: &Option<Spanned<T>>) -> Option<std::ops::Range<usize>> {
    key.as_ref().map(Spanned::span)
}

/// Describes the program as far as that is possible without its image.
pub(super) fn app_version(source: &SourceText, raw: &RawJob) -> Result<AppVersion, JobFileError> {
    let cores = raw.cores.as_ref().map_or(1, |cores| *cores.get_ref());
    let default = MEMORY_BYTES_PER_CORE * u64::from(cores.max(1));
    Ok(AppVersion {
        module: Digest([0; 32]),
        module_bytes: 0,
        kind: Kind::Native(NativeApp { cores, isa: Isa::X86_64, is_pinned: false }),
        memory_bytes_max: size_bytes(source, "memory", raw.memory.as_ref(), default)?,
        profile: NATIVE_PROFILE,
    })
}

/// The arguments as they are written. A script gets its own in [`apply`].
pub(super) fn arguments(command: &Spanned<Command>) -> Vec<String> {
    match command.get_ref() {
        Command::Arguments(arguments) => arguments.clone(),
        Command::Script(_) => Vec::new(),
    }
}

pub(super) fn build_image(
    source: &SourceText,
    files: &Files<'_>,
    raw: &RawJob,
) -> Result<Image, JobFileError> {
    let path = raw.image.as_ref().map(|path| files.resolve(path)).transpose()?;
    ImageCache::of_user().and_then(|cache| cache.build(path.as_deref())).map_err(|error| {
        let span = span(&raw.image).or_else(|| span(&raw.command)).unwrap_or_default();
        source.error(span, Problem::Toml(format!("image: {error}")))
    })
}

/// Completes a draft whose axes are known with the image and the command.
pub(super) fn apply(
    source: &SourceText,
    command: &Spanned<Command>,
    image: &Image,
    draft: &mut Draft,
) -> Result<(), JobFileError> {
    let (cores, is_pinned) = (draft.app.kind.cores(), draft.policy.quorum > 1);
    draft.app.kind = Kind::Native(NativeApp { cores, isa: image.isa, is_pinned });
    (draft.app.module, draft.app.module_bytes) = (image.digest, image.size_bytes);
    for (name, value) in &image.variables {
        draft.env.entry(name.clone()).or_insert_with(|| shell::escape_braces(value));
    }
    let Command::Script(text) = command.get_ref() else { return Ok(()) };
    let script = shell::translate(text, &draft.axes).map_err(|problem| {
        source.error(command.span(), Problem::Toml(format!("command: {problem}")))
    })?;
    // A command that fails in the middle must fail the unit.
    let shell: &[&str] = if image.has_bash { &["bash", "-eo", "pipefail"] } else { &["sh", "-e"] };
    draft.args = shell.iter().map(|word| (*word).to_owned()).collect();
    draft.args.extend(["-c".to_owned(), script.template, "command".to_owned()]);
    draft.args.extend(script.input_list);
    draft.env.extend(script.variables);
    Ok(())
}

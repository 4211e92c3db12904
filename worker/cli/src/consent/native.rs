//! Consent to native jobs, which has its own text and records.

use manyhands_console::failure::Failure;
use manyhands_console::terminal::Style;
use manyhands_console::{clock, prompt};
use manyhands_core::base::size::Size;
use manyhands_worker::config::{Config, ProjectConfig};
use manyhands_worker::consent::{ConsentMethod, ConsentState, Consents, Event, Record, project};
use manyhands_worker::internal::NativeSettings;

use super::person::{is_interactive, user};
use super::text::paragraph;
use crate::context::Context;
use crate::failure;

/// Raise this when the text's meaning changes. Owners are then asked again.
const VERSION: u32 = 1;

const TEXT: &str = include_str!("native.txt");

/// Obtains consent for each project that allows native jobs, and returns the new records.
pub(crate) fn obtain(
    config: &Config,
    yes: bool,
    context: &Context,
) -> Result<Vec<Record>, Failure> {
    let mut records = Vec::new();
    for (it, settings) in config.projects.iter().filter_map(|it| Some((it, it.native.as_ref()?))) {
        let consents = Consents::read_native(&config.data_dir).map_err(failure::consent)?;
        let project = project(&it.invite);
        let how = match consents.state(&project, VERSION) {
            ConsentState::Given => continue,
            _ if yes => ConsentMethod::Flag,
            _ if is_interactive() => {
                let title = Style::Strong.paint("Also run native programs?", context.terminal);
                let terms = terms(config, (it, settings), &consents);
                if !prompt::confirm(&format!("{title}\n{terms}Do you agree? [y/N] "))? {
                    return Err(Failure::failed("consent to native jobs declined").hint(
                        "remove --native, or [project.native] in the settings, to compute only in \
                         the sandbox",
                    ));
                }
                ConsentMethod::PROMPT
            }
            _ => return Err(no_terminal()),
        };
        let (at, text) = (clock::now(), blake3::hash(TEXT.as_bytes()).to_hex().to_string());
        records.push(Record {
            at,
            event: Event::Given,
            project,
            version: VERSION,
            text,
            how,
            user: user(),
        });
    }
    Ok(records)
}

/// Obtains and records that consent.
pub(super) fn require(config: &Config, yes: bool, context: &Context) -> Result<(), Failure> {
    let append = |record| Consents::read_native(&config.data_dir)?.append(record);
    obtain(config, yes, context)?.into_iter().try_for_each(append).map_err(failure::consent)
}

fn no_terminal() -> Failure {
    Failure::bad_input("native jobs need your consent, and there is no terminal")
        .hint("run this command once in a terminal, or pass --yes to consent without a prompt")
}

fn terms(
    config: &Config,
    (project, native): (&ProjectConfig, &NativeSettings),
    consents: &Consents,
) -> String {
    let signers: Vec<String> = native.signers.iter().map(|key| format!("the key {key}")).collect();
    let values = [
        ("{signers}", signers.join(" or ")),
        ("{place}", project.invite.endpoint().to_string()),
        ("{memory}", Size(config.native_memory_bytes).to_string()),
        ("{images}", Size(native.image_bytes).to_string()),
        ("{scratch}", Size(native.scratch_bytes).to_string()),
        ("{record}", consents.path().display().to_string()),
    ];
    let fill =
        |body: &str| values.iter().fold(body.to_owned(), |text, (name, it)| text.replace(name, it));
    let lines = TEXT.lines().filter_map(|line| line.split_once(": "));
    lines.map(|(label, body)| paragraph(label, &fill(body))).collect()
}

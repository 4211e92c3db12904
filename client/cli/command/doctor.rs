//! `manyhands doctor`: what a scientist can do on this machine, and the next step for the rest.

use std::path::Path;

use clap::Args;
use manyhands_console::failure::Failure;
use manyhands_console::terminal::{Style, plain};
use manyhands_driver::internal::Inventory;
use manyhands_proto::v1;
use manyhands_release::{List, Release, ReleaseError, Version};
use manyhands_toolchain::internal::InstallAdvice;
use manyhands_toolchain::tools::SearchPaths;
use serde::Serialize;

use super::download::{self, Part};
use super::python;
use crate::context::Context;
use crate::releases::{Place, Places, blocking};

const ASK_OPERATOR: &str = "ask the grid's operator to run `manyhands coordinator release`, or set \
    MANYHANDS_RELEASES to a release's folder or URL";

/// Succeeds if one of our runtimes is installed, or in MANYHANDS_RUNTIMES.
const HAS_RUNTIME: &str = "from manyhands._runtime import runtimes\n\
    assert any(it.is_first_party for it in runtimes())";

/// Show which programs you can build and submit from this machine, and how to get the rest
///
/// It installs nothing. To check a volunteer's machine, run `manyhands worker doctor`.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands doctor")]
pub(crate) struct Doctor {
    /// Print JSON
    #[arg(long)]
    json: bool,
}

#[derive(Debug, Serialize)]
struct Finding {
    name: &'static str,
    ok: bool,
    detail: String,
    /// What to do about it.
    next: Option<String>,
}

fn ready(name: &'static str, detail: impl Into<String>) -> Finding {
    Finding { name, ok: true, detail: detail.into(), next: None }
}

fn lacking(name: &'static str, detail: impl Into<String>, next: impl Into<String>) -> Finding {
    Finding { name, ok: false, detail: detail.into(), next: Some(next.into()) }
}

impl Doctor {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let mut findings = vec![grid(context).await];
        findings.extend(blocking(context, software).await?);
        let terminal = context.terminal;
        if self.json {
            return terminal.json(&findings);
        }
        for Finding { name, ok, detail, next } in findings {
            let (style, marker) = if ok { (Style::Good, "ok") } else { (Style::Bad, "!!") };
            let marker = style.paint(marker, terminal);
            terminal.line(&format!("{marker}  {name:<15}  {}", plain(&detail)))?;
            if let Some(next) = next {
                terminal.line(&format!(
                    "{:21}{} {next}",
                    "",
                    Style::Faint.paint("next:", terminal)
                ))?;
            }
        }
        Ok(())
    }
}

async fn grid(context: &Context) -> Finding {
    const NAME: &str = "grid";
    let Some(invite) = context.profile().ok().and_then(|it| it.coordinator().ok()) else {
        let next = "get a scientist's invite from the operator, and run `manyhands join INVITE`";
        return lacking(NAME, "not joined; `manyhands check` runs jobs without a grid", next);
    };
    // Only a scientist may ask for the defaults of a job.
    let call = async {
        let (session, _) = context.session().await?;
        match session.confidentiality().defaults(v1::DefaultsRequest {}).await {
            Err(status) if status.code() != tonic::Code::Unimplemented => Err(status.into()),
            _ => Ok::<_, Failure>(()),
        }
    };
    match Box::pin(call).await {
        Ok(()) => ready(NAME, format!("joined {invite}")),
        Err(failure) => {
            let next = failure.hint.as_deref().unwrap_or("check the network, or ask the operator");
            lacking(NAME, failure.message(), next)
        }
    }
}

/// What this program can download.
struct Supply<'a> {
    places: &'a Places,
    releases: Vec<(&'a Place, Result<Release<'a>, ReleaseError>)>,
    cached: Option<List>,
    cache: &'a Path,
}

impl Supply<'_> {
    /// Says how the part gets here by itself, if it does.
    fn of(&self, part: Part) -> Option<String> {
        let name = part.file();
        if self.cached.as_ref().is_some_and(|list| list.is_intact(self.cache, &name)) {
            return Some(format!("downloaded to {}", self.cache.display()));
        }
        let is_usable = |place: &&Place| part.is_sandboxed() || self.places.is_trusted(place);
        let place = self.offers(part).find(is_usable)?;
        Some(format!("comes from {} on first use", place.source))
    }

    /// The step that gets a part which is offered, but does not get here by itself.
    fn manual_step(&self, part: Part) -> Option<String> {
        self.offers(part).next().map(|_| part.trust_advice())
    }

    fn offers(&self, part: Part) -> impl Iterator<Item = &Place> {
        let has = move |release: &Release<'_>| release.list.files.contains_key(&part.file());
        let offers = self.releases.iter().filter(move |(_, it)| it.as_ref().is_ok_and(has));
        offers.map(|(place, _)| *place)
    }

    fn finding(&self) -> Finding {
        let version = Version::current();
        if let Some((place, _)) = self.releases.iter().find(|(_, release)| release.is_ok()) {
            let signed =
                if self.places.key.is_some() { "signed" } else { "with no key to verify it" };
            return ready("release", format!("{} has {version}, {signed}", place.source));
        }
        let errors = self.releases.iter().filter_map(|(_, release)| release.as_ref().err());
        let detail = errors.map(ToString::to_string).reduce(|a, b| format!("{a}; {b}"));
        let detail = detail.unwrap_or_else(|| format!("no source of version {version} is known"));
        lacking("release", detail, ASK_OPERATOR)
    }
}

fn software(context: &Context) -> Result<Vec<Finding>, Failure> {
    let (places, cache) = (&Places::find(context, None, None), &download::cache()?);
    let releases = places.all.iter().map(|place| (place, places.open(place))).collect();
    let supply = Supply { places, releases, cached: List::load(cache), cache };
    let mut findings = vec![supply.finding()];
    findings.extend(toolchain(&Inventory::take()?, &supply));
    findings.extend(python(&supply));
    Ok(findings)
}

fn toolchain(inventory: &Inventory, supply: &Supply<'_>) -> [Finding; 4] {
    let advice = InstallAdvice::detect();
    let can_install = inventory.conda.is_some() || supply.of(Part::Compiler).is_some();
    let install = match can_install || advice == InstallAdvice::Wsl {
        true => advice.compiler(),
        false => {
            let first = supply.manual_step(Part::Compiler);
            format!(
                "{}; then {}",
                first.unwrap_or_else(|| advice.conda().into()),
                advice.compiler()
            )
        }
    };
    let compiler = match (&inventory.tools, &inventory.warning) {
        (Ok(tools), None) => {
            ready("C and C++", format!("clang {}, {}", tools.version, tools.clang.display()))
        }
        (Ok(tools), Some(_)) => {
            lacking("C and C++", format!("clang {} is untested", tools.version), &install)
        }
        (Err(failure), _) => lacking("C and C++", failure.message(), &install),
    };
    let fortran = match &inventory.flang {
        Some(flang) => ready("Fortran", flang.display().to_string()),
        None => lacking("Fortran", "flang was not found", install),
    };
    let installed = inventory.sysroot.as_ref().map(|path| path.display().to_string());
    let source = installed.or_else(|| supply.of(Part::Sysroot));
    let sysroot = match (source, supply.manual_step(Part::Sysroot)) {
        (Some(detail), _) => ready("sysroot", detail),
        (None, Some(next)) => lacking("sysroot", "the joined grid's cannot be verified", next),
        (None, None) => lacking("sysroot", "not offered; Linux builds it, slowly", ASK_OPERATOR),
    };
    let make = match SearchPaths::detect().find_program("make") {
        Some(make) => ready("libraries", format!("built with {}", make.display())),
        None => lacking("libraries", "zlib, GSL and the others need make", "install GNU make"),
    };
    [compiler, fortran, sysroot, make]
}

fn python(supply: &Supply<'_>) -> [Finding; 2] {
    let interpreter = python::find_interpreter();
    let package = match &interpreter {
        Some(python) => ready("Python", format!("{} has the package", python.display())),
        None => lacking(
            "Python",
            "found no Python with the package",
            "activate your environment, or run `pip install manyhands-grid`",
        ),
    };
    let is_local = interpreter.is_some_and(|it| python::succeeds(&it, HAS_RUNTIME));
    let local = is_local.then(|| "installed".to_owned());
    let runtimes = match local.or_else(|| supply.of(Part::Runtime)) {
        Some(detail) => ready("Python runtimes", detail),
        None => lacking("Python runtimes", "only third parties', with 32 bits", ASK_OPERATOR),
    };
    [package, runtimes]
}

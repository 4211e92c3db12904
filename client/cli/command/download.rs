//! `manyhands download`: gets the parts of this program's release that scientists need.

use std::cell::OnceCell;
use std::path::{self, Path, PathBuf};

use clap::{Args, ValueEnum};
use manyhands_console::failure::Failure;
use manyhands_console::terminal::Terminal;
use manyhands_os::user_cache;
use manyhands_release::{Key, List, Release, ReleaseError, Version, names};

use crate::context::Context;
use crate::releases::meter::DownloadMeter;
use crate::releases::{Place, Places, Reason, VARIABLE, blocking};

/// Download the compiler, the sysroot or the Python runtimes of this version
///
/// `manyhands cc` and Python do this by themselves on first use. Files come from the release that
/// this program came from, or else from the joined grid. They are verified, and their paths are
/// printed. For a machine without a network, download `all` to a folder, copy that, and set
/// MANYHANDS_RELEASES to its path.
#[derive(Debug, Args)]
#[command(
    after_help = "Example: manyhands download runtimes --from https://grid.example.org/releases"
)]
pub(crate) struct Download {
    /// What to download
    #[arg(required = true, value_name = "PART")]
    parts: Vec<Part>,
    /// A release's folder or URL, or `grid` for the joined grid [default: MANYHANDS_RELEASES]
    #[arg(long, value_name = "LOCATION")]
    from: Option<String>,
    /// The folder for the files [default: your cache]
    #[arg(long, value_name = "DIR")]
    to: Option<PathBuf>,
    /// The `minisign` public key that must have signed the release [default: this program's]
    #[arg(long, value_name = "KEY")]
    key: Option<Key>,
    /// Skip files that no source offers
    #[arg(long)]
    if_available: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Part {
    /// The libraries of `manyhands cc`
    Sysroot,
    /// LLVM, for `manyhands cc --install compiler`
    Compiler,
    /// The three Python runtimes, and their index
    Runtimes,
    /// The modules that each runtime has
    RuntimeIndex,
    /// Python for the sandbox
    Runtime,
    /// The same with NumPy
    RuntimeNumpy,
    /// The same with SciPy, pandas and more
    RuntimeScience,
    /// The headers for `manyhands python add`
    RuntimeSdk,
    /// All of these that the release has
    All,
}

impl Part {
    /// The parts of one file each that this one stands for.
    pub(crate) fn expand(self) -> Vec<Self> {
        let runtimes =
            [Self::RuntimeIndex, Self::Runtime, Self::RuntimeNumpy, Self::RuntimeScience];
        match self {
            Self::Runtimes => runtimes.to_vec(),
            Self::All => {
                [&[Self::Sysroot, Self::Compiler][..], &runtimes, &[Self::RuntimeSdk]].concat()
            }
            part => vec![part],
        }
    }

    /// The name of its first file.
    pub(crate) fn file(self) -> String {
        let version = Version::current();
        let [plain, numpy, science] = names::RUNTIMES;
        match self {
            Self::Sysroot | Self::All => names::sysroot(version),
            Self::Compiler => names::compiler(version, &names::this_system()),
            Self::RuntimeIndex | Self::Runtimes => names::runtime_index(version),
            Self::Runtime => names::runtime(version, plain),
            Self::RuntimeNumpy => names::runtime(version, numpy),
            Self::RuntimeScience => names::runtime(version, science),
            Self::RuntimeSdk => names::runtime(version, names::RUNTIME_SDK),
        }
    }

    /// Whether it only runs in the sandbox. The other parts can read the user's files.
    pub(crate) fn is_sandboxed(self) -> bool {
        Self::Runtimes.expand().contains(&self)
    }

    /// How to get it from the joined grid without a release key.
    pub(crate) fn trust_advice(self) -> String {
        let name = self.to_possible_value().map(|it| it.get_name().to_owned()).unwrap_or_default();
        format!(
            "if you trust the grid's operator with this computer, run `manyhands download {name} \
             --from grid`"
        )
    }
}

/// The folder with the downloaded files of this version.
pub(crate) fn cache() -> Result<PathBuf, Failure> {
    let missing = || Failure::failed("cannot locate your cache folder: set HOME or XDG_CACHE_HOME");
    Ok(user_cache::folder("releases").ok_or_else(missing)?.join(Version::current().to_string()))
}

impl Download {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        blocking(context, |context| self.download(context)).await
    }

    fn download(self, context: &Context) -> Result<(), Failure> {
        let folder = path::absolute(self.to.map_or_else(cache, Ok)?)?;
        let saved = List::load(&folder);
        if saved.as_ref().is_some_and(|list| list.version() != Some(Version::current())) {
            let problem = format!("{} has another {}", folder.display(), names::LIST);
            return Err(Failure::bad_input(problem).hint("name an empty or new folder with --to"));
        }
        let is_verified =
            |list: &List| self.key.as_ref().is_none_or(|key| list.signed_comment(key).is_some());
        let saved = saved.filter(|list| self.from.is_none() && is_verified(list));
        let places = Places::find(context, self.from.as_deref(), self.key);
        let releases = places.all.iter().map(|_| OnceCell::new()).collect();
        let (terminal, is_optional) = (context.terminal, self.if_available);
        let downloader = Downloader { places: &places, releases, terminal, is_optional };
        for requested in self.parts {
            let mut absent = Vec::new();
            let parts = requested.expand();
            for part in &parts {
                let name = part.file();
                let is_cached = saved.as_ref().is_some_and(|it| it.is_intact(&folder, &name));
                if is_cached || downloader.get(*part, &folder)? {
                    terminal.line(&folder.join(name).display().to_string())?;
                } else {
                    absent.push(name);
                }
            }
            let is_enough = requested == Part::All && absent.len() < parts.len();
            if is_enough && !absent.is_empty() {
                terminal.note(&format!("warning: no source offers {}", absent.join(", ")));
            } else if !absent.is_empty() && !is_optional {
                return Err(unavailable(&absent));
            }
        }
        Ok(())
    }
}

fn unavailable(names: &[String]) -> Failure {
    Failure::failed(format!("no source offers {}", names.join(", "))).hint(format!(
        "name a release's folder or URL with --from or {VARIABLE}, or ask the grid's operator to \
         run `manyhands coordinator release`"
    ))
}

struct Downloader<'a> {
    places: &'a Places,
    /// Each place's release, which is opened when it is first needed.
    releases: Vec<OnceCell<Result<Option<Release<'a>>, Failure>>>,
    terminal: Terminal,
    is_optional: bool,
}

impl<'a> Downloader<'a> {
    /// Downloads a part from the first place that has it. Returns false if none does.
    fn get(&self, part: Part, folder: &Path) -> Result<bool, Failure> {
        let name = part.file();
        for (place, release) in self.places.all.iter().zip(&self.releases) {
            let release =
                release.get_or_init(|| self.open(place)).as_ref().map_err(Clone::clone)?;
            let Some(release) = release.as_ref().filter(|it| it.list.files.contains_key(&name))
            else {
                continue;
            };
            if !part.is_sandboxed() && !self.places.is_trusted(place) {
                self.terminal.note(&format!(
                    "the joined grid offers {name}, but this program has no release key to verify \
                     it; {}",
                    part.trust_advice()
                ));
                continue;
            }
            let mut meter = DownloadMeter::new(self.terminal, "downloading");
            match release.download(&name, folder, &mut meter) {
                Err(ReleaseError::Absent { .. }) => {}
                result => {
                    return Ok(result.and_then(|_| release.list.save(folder)).map(|()| true)?);
                }
            }
        }
        Ok(false)
    }

    /// Returns `None` for a place that is skipped.
    fn open(&self, place: &'a Place) -> Result<Option<Release<'a>>, Failure> {
        let is_named = place.reason == Reason::Named;
        match self.places.open(place) {
            Ok(release) => return Ok(Some(release)),
            Err(error @ ReleaseError::Unsigned { .. }) if is_named => return Err(error.into()),
            Err(error) if is_named && !self.is_optional => return Err(error.into()),
            Err(ReleaseError::NoList { .. }) if !is_named => {}
            Err(error) => self.terminal.note(&format!("warning: {error}")),
        }
        Ok(None)
    }
}

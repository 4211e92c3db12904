//! `manyhands coordinator release`: gives a coordinator a release to hand out.

use clap::Args;
use manyhands_console::failure::Failure;
use manyhands_console::mirror::Mirror;
use manyhands_console::terminal::{Terminal, plain};
use manyhands_core::base::size::Size;
use manyhands_release::store::{self, Added, Offer};
use manyhands_release::{Key, Origin, Release, ReleaseError, Version, names};

use super::storage::Storage;
use crate::context::Context;
use crate::plural::counted;
use crate::releases::blocking;
use crate::releases::meter::DownloadMeter;

/// Verify a release, and let the grid hand out its files
///
/// Volunteers then install from the join page, and scientists get the compiler, the sysroot and the
/// Python packages. The files are copied to the data folder, and served at once. Releases that were
/// added earlier stay, in `releases/VERSION`, until you delete them.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands coordinator release ./manyhands-release \
                        --data /var/lib/manyhands-coordinator")]
pub(super) struct AddRelease {
    /// The folder or URL with the release's files and their SHA256SUMS [default: the release that
    /// this program came from]
    #[arg(value_name = "LOCATION")]
    location: Option<String>,
    /// The `minisign` public key that must have signed it [default: this program's]
    #[arg(long, value_name = "KEY")]
    key: Option<Key>,
    /// Check only the digests, and no signature
    #[arg(long, conflicts_with = "key")]
    unsigned: bool,
    /// Delete another build of the same version, if the grid has one
    #[arg(long)]
    replace: bool,
    #[command(flatten)]
    storage: Storage,
}

impl AddRelease {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        blocking(context, |context| self.add(context.terminal)).await
    }

    fn add(self, terminal: Terminal) -> Result<(), Failure> {
        let data = self.storage.config()?.data_dir;
        if !data.is_dir() {
            return Err(Failure::bad_input(format!("{} is not a data folder", data.display()))
                .hint("name the coordinator's with --data or --config"));
        }
        let origin = Origin::of_this_program();
        let key = self.key.or_else(|| origin.key.clone()).filter(|_| !self.unsigned);
        let location = self.location.as_deref().or_else(|| origin.locations().next());
        let source = Mirror::new(location.ok_or_else(no_location)?, None);
        let release = match &self.location {
            Some(_) => Release::open(&source, key.as_ref()),
            None => Release::of_version(&source, Version::current(), key.as_ref()),
        };
        let release = release.map_err(|error| match error {
            ReleaseError::Unsigned { .. } => Failure::from(error)
                .hint("pass its signer's key with --key; or --unsigned, if you built it yourself"),
            _ => error.into(),
        })?;
        if key.is_none() && !self.unsigned {
            return Err(Failure::bad_input(
                "this program has no release key to verify the release",
            )
            .hint("pass its signer's key with --key; or --unsigned, if you built it yourself"));
        }
        for line in &release.list.skipped_lines {
            let problem = "is not a digest and a plain file name, and is ignored";
            terminal.note(&format!("warning: line {line} of {} {problem}", names::LIST));
        }
        let mut meter = DownloadMeter::new(terminal, "copying");
        let added = store::add(&data, &release, key.as_ref(), self.replace, &mut meter)?;
        drop(meter);
        report(terminal, &added)
    }
}

fn no_location() -> Failure {
    Failure::bad_input("this program was built from source, so it knows no release")
        .hint("name a release's folder or URL")
}

fn report(terminal: Terminal, Added { offer, absent }: &Added) -> Result<(), Failure> {
    let Offer { version, signer, files, .. } = offer;
    let size = Size(files.iter().map(|file| file.size_bytes).sum());
    let signer = signer
        .as_ref()
        .map(|(_, comment)| format!("signed as \"{}\"", plain(&comment.replace('\t', " "))));
    terminal.line(&format!(
        "the grid serves manyhands {version}: {}, {size}, {}",
        counted(files.len() as u64, "file"),
        signer.as_deref().unwrap_or("unsigned")
    ))?;
    let missing = offer.missing();
    let others = absent.iter().filter(|name| !missing.contains(name));
    for name in missing.iter().chain(others) {
        terminal.note(&format!("warning: the release lacks {name}"));
    }
    Ok(())
}

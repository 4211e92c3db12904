//! `manyhands image`: build the image of a native job.

use std::collections::BTreeMap;
use std::path::PathBuf;

use clap::Args;
use manyhands_console::failure::Failure;
use manyhands_console::terminal::plain_lines;
use manyhands_core::base::size::Size;
use manyhands_image::ImageCache;
use serde::Serialize;

use crate::context::Context;

/// Build the image of a native job, and print its size and digest
///
/// `submit`, `check` and `run` build it too. An image is built once and then kept, so a job uses
/// the same packages until its environment file changes.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands image environment.yml")]
pub(crate) struct Image {
    /// A conda environment or lock file, a root folder, or the tar archive of an exported container
    /// [default: only bash and the usual tools]
    source: Option<PathBuf>,
    /// Build it again, with the newest packages that the file allows
    #[arg(long)]
    fresh: bool,
    /// Print JSON
    #[arg(long)]
    json: bool,
}

/// An image, as `--json` prints it.
#[derive(Debug, Serialize)]
struct Row {
    blake3: String,
    path: String,
    size_bytes: u64,
    unpacked_bytes: u64,
    isa: &'static str,
    /// The variables that activate its conda environment.
    env: BTreeMap<String, String>,
}

impl Image {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let build = if self.fresh { ImageCache::rebuild } else { ImageCache::build };
        let built = move || build(&ImageCache::of_user()?, self.source.as_deref());
        let image = tokio::task::spawn_blocking(built).await.map_err(Failure::failed)?;
        let image = image.map_err(|error| Failure::bad_input(plain_lines(&error.to_string())))?;
        let row = Row {
            blake3: image.digest.to_string(),
            path: image.path.display().to_string(),
            size_bytes: image.size_bytes,
            unpacked_bytes: image.unpacked_bytes,
            isa: image.isa.name(),
            env: image.variables,
        };
        if self.json {
            return context.terminal.json(&row);
        }
        let (packed, unpacked) = (Size(row.size_bytes), Size(row.unpacked_bytes));
        context
            .terminal
            .line(&format!("{}: {packed}, {unpacked} unpacked, for {}", row.blake3, row.isa))?;
        context.terminal.note(&format!("it is kept in {}", row.path));
        Ok(())
    }
}

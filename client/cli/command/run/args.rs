//! The arguments of `manyhands run`.

use std::path::PathBuf;

use clap::Args;

/// Run a Linux command for each of a list of values, on machines that allow your native jobs
///
/// `{}` stands for the value, and is appended if the command lacks it. Several lists give every
/// combination, as `{1}`, `{2}` and so on. `:::: FILE` reads a list from the lines of a file.
/// A command that is one quoted word is a bash script. Files in this folder that the command or
/// the values name are sent along. It waits, and prints the units' standard output in their order.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands run --hosts lab Rscript boot.R {} ::: 1 2 3")]
pub(crate) struct Run {
    /// A conda environment or lock file, a root folder, or an exported container [default:
    /// environment.yml if this folder has one, or else only bash and the usual tools]
    #[arg(long, value_name = "FILE")]
    pub(super) image: Option<PathBuf>,
    /// Also send this file or folder; can be repeated
    #[arg(long, value_name = "PATH")]
    pub(super) input: Vec<String>,
    /// Fetch the files with this name or pattern; can be repeated
    #[arg(long, value_name = "PATTERN")]
    pub(super) output: Vec<String>,
    /// The folder for those files [default: job-ID]
    #[arg(long, value_name = "DIR", requires = "output")]
    pub(super) to: Option<PathBuf>,
    /// Cores for each unit [default: 1]
    #[arg(long, value_name = "N")]
    pub(super) cores: Option<u16>,
    /// Memory for each unit [default: 1 GiB for each core]
    #[arg(long, value_name = "SIZE")]
    pub(super) memory: Option<String>,
    /// Run only on this group of hosts, and trust a single result
    #[arg(long, value_name = "GROUP")]
    pub(super) hosts: Option<String>,
    /// The number of volunteers whose results must agree [default: 2, or 1 with --hosts]
    #[arg(long, value_name = "N")]
    pub(super) quorum: Option<u8>,
    /// Only submit the job, and print its number
    #[arg(long)]
    pub(super) detach: bool,
    /// Only print the job file, which you can edit and submit
    #[arg(long, conflicts_with = "detach")]
    pub(super) print: bool,
    /// The command, followed by `::: VALUE...` for each list
    #[arg(value_name = "COMMAND", required = true, trailing_var_arg = true)]
    pub(super) words: Vec<String>,
}

//! `manyhands coordinator init`: writes the settings and the first texts of a new grid.

mod plan;
mod questions;

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::net::SocketAddr;
use std::path::{self, Path, PathBuf};

use clap::Args;
use manyhands_console::failure::Failure;
use manyhands_console::terminal::Terminal;
use manyhands_coordinator::Config;
use manyhands_os::{advice, disk};
use manyhands_release::{Origin, make_public};

use self::plan::{Https, Kind, LETS_ENCRYPT, Plan};
use self::questions::Questions;
use crate::parse::parse_value;

/// How many earlier settings files `--replace` keeps.
const BACKUPS_MAX: u32 = 100;

/// Write the settings for a new grid on a laptop, in a lab or on a public server
///
/// In a terminal, it asks for what the options leave out. It also writes a draft of the site's
/// description and privacy notice, unless they exist, and prints the next steps.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands coordinator init --kind public --name 'Primes@home' \
                        --host grid.example.org --contact grid@example.org --acme")]
pub(super) struct Init {
    /// Who the grid is for
    #[arg(long)]
    kind: Option<Kind>,
    /// The project's name, as volunteers see it
    #[arg(long)]
    name: Option<String>,
    /// The name or IP address at which other machines reach this one
    #[arg(long)]
    host: Option<String>,
    /// Who answers questions about personal data, such as a name and an e-mail address
    #[arg(long, value_name = "TEXT")]
    contact: Option<String>,
    /// Let visitors compute in their browser
    #[arg(long)]
    browsers: bool,
    #[command(flatten)]
    https: HttpsArgs,
    /// Address and port for workers and scientists [default: port 7654]
    #[arg(long, value_name = "ADDR", value_parser = parse_value::<SocketAddr>)]
    listen: Option<SocketAddr>,
    /// Address and port for the website [default: port 443 with a certificate, else 127.0.0.1:8080]
    #[arg(long, value_name = "ADDR", value_parser = parse_value::<SocketAddr>)]
    site: Option<SocketAddr>,
    /// The data folder; it is created if necessary [default: that of the replaced settings, or
    /// manyhands-data]
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// The settings file to write
    #[arg(long, value_name = "FILE", default_value = "coordinator.toml")]
    config: PathBuf,
    /// Replace an existing settings file, and keep a copy of it
    #[arg(long)]
    replace: bool,
}

#[derive(Debug, Args)]
struct HttpsArgs {
    /// Get the site's certificate from an ACME authority, whose terms you thereby accept
    /// [default: Let's Encrypt]
    #[arg(long, value_name = "URL", num_args = 0..=1, default_missing_value = LETS_ENCRYPT)]
    acme: Option<String>,
    /// Leave HTTPS to a reverse proxy on this machine
    #[arg(long, conflicts_with = "acme")]
    proxy: bool,
    /// The site's certificate chain, in PEM format
    #[arg(long, value_name = "FILE", requires = "key", conflicts_with_all = ["acme", "proxy"])]
    certificate: Option<PathBuf>,
    /// The certificate's private key
    #[arg(long, value_name = "FILE", requires = "certificate")]
    key: Option<PathBuf>,
}

impl HttpsArgs {
    fn choice(self) -> io::Result<Option<Https>> {
        Ok(match (self.acme, self.certificate.zip(self.key)) {
            (Some(url), _) => Some(Https::Acme(url)),
            (_, Some((chain, key))) => Some(Https::Certificate {
                chain: path::absolute(chain)?,
                key: path::absolute(key)?,
            }),
            (None, None) => self.proxy.then_some(Https::Proxy),
        })
    }
}

impl Init {
    pub(super) fn run(self, terminal: Terminal) -> Result<(), Failure> {
        let (file, replace) = (self.config.clone(), self.replace);
        let exists = file.symlink_metadata().is_ok();
        if exists && !replace {
            return Err(Failure::bad_input(format!("{} exists already", file.display()))
                .hint("pass --replace, which keeps a copy, or name another file with --config"));
        }
        let plan = self.plan()?;
        plan.check()?;
        let settings = plan.settings();
        Config::parse(&settings, "the new settings").map_err(Failure::bad_input)?;
        let site = plan.data.join("site");
        create_site_folder(&plan.data, &site).map_err(cannot_write(&site))?;
        if exists {
            let copy = keep_copy(&file).map_err(cannot_write(&file))?;
            terminal.line(&format!("kept the earlier settings in {}", copy.display()))?;
        }
        write_settings(&file, &settings).map_err(cannot_write(&file))?;
        terminal.line(&format!("wrote {}", file.display()))?;
        for (name, text) in plan.texts() {
            let path = site.join(name);
            let written = File::create_new(&path).and_then(|mut it| it.write_all(text.as_bytes()));
            match written.and_then(|()| make_public(&path)) {
                Ok(()) => terminal.line(&format!("wrote {}", path.display()))?,
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
                Err(error) => return Err(cannot_write(&path)(error)),
            }
        }
        let knows_release = Origin::of_this_program().locations().next().is_some();
        terminal.line(&plan.next_steps(&file, knows_release))
    }

    /// Completes the options with the user's answers.
    fn plan(self) -> Result<Plan, Failure> {
        let questions = Questions::detect();
        let kind = self.kind.map_or_else(|| questions.kind(), Ok)?;
        let name = self.name.map_or_else(|| questions.name(), Ok)?;
        let mut https = self.https.choice()?;
        let host = match (self.host, kind) {
            (None, Kind::Laptop) if https.is_none() => None,
            (None, _) => Some(questions.host()?),
            (Some(host), _) => Some(plan::parse_host(&host).map_err(Failure::bad_input)?),
        };
        let mut contact = self.contact;
        if kind == Kind::Public {
            https = Some(https.map_or_else(|| questions.https(), Ok)?);
            contact = Some(contact.map_or_else(|| questions.contact(), Ok)?);
        }
        let Self { browsers, listen, site, .. } = self;
        let earlier = || match self.config.exists() {
            true => Config::load(&self.config).map(|it| it.data_dir).map_err(|error| {
                Failure::bad_input(error).hint("name the grid's data folder with --data")
            }),
            false => Ok("manyhands-data".into()),
        };
        let data = path::absolute(self.data.map_or_else(earlier, Ok)?)?;
        Ok(Plan { kind, name, host, contact, browsers, https, listen, site, data })
    }
}

fn cannot_write(path: &Path) -> impl Fn(io::Error) -> Failure {
    move |error| {
        Failure::failed(format!("cannot write {}: {}", path.display(), advice::new_file(&error)))
    }
}

/// Copies a file to the first free name such as `FILE.1`, with its permissions.
fn keep_copy(file: &Path) -> io::Result<PathBuf> {
    let names = (1..=BACKUPS_MAX).map(|number| file.with_added_extension(number.to_string()));
    let free = names.into_iter().find(|name| name.symlink_metadata().is_err());
    let copy = free.ok_or_else(|| io::Error::other("there are too many copies; remove some"))?;
    fs::copy(file, &copy).map(|_| copy)
}

fn create_site_folder(data: &Path, site: &Path) -> io::Result<()> {
    if site.is_dir() {
        return Ok(());
    }
    disk::private_folder(data).and_then(|()| fs::create_dir(site)).and_then(|()| make_public(site))
}

/// An existing file keeps its owner and permissions. It has a copy, in case this fails.
fn write_settings(file: &Path, settings: &str) -> io::Result<()> {
    let is_new = !file.exists();
    fs::write(file, settings)?;
    if is_new { make_public(file) } else { Ok(()) }
}

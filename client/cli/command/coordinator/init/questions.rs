//! Asks for the choices that the options leave out. Without a terminal, they are errors.

use std::io::{self, IsTerminal as _};

use clap::ValueEnum as _;
use manyhands_console::failure::Failure;
use manyhands_console::prompt::read_line;
use manyhands_console::terminal::Terminal;

use super::plan::{Https, Kind, LETS_ENCRYPT, parse_host};

/// How often a question is repeated after an invalid answer.
const ATTEMPTS_MAX: usize = 5;

const KINDS: &str = "Who is the grid for?
  laptop  only this computer
  lab     machines that you invite
  public  anybody on the internet
Kind: ";

const HTTPS: &str = "How does the site get HTTPS? For your own certificate, pass --certificate.
  acme   from Let's Encrypt, whose terms you accept: https://letsencrypt.org/repository/
  proxy  from a reverse proxy on this machine
HTTPS: ";

pub(super) struct Questions {
    is_interactive: bool,
}

impl Questions {
    pub(super) fn detect() -> Self {
        Self { is_interactive: io::stdin().is_terminal() }
    }

    pub(super) fn kind(&self) -> Result<Kind, Failure> {
        let parse = |it: &str| {
            Kind::from_str(it, true).map_err(|_unknown| "type laptop, lab or public".into())
        };
        self.ask("--kind", KINDS, parse)
    }

    pub(super) fn name(&self) -> Result<String, Failure> {
        self.ask("--name", "The project's name, as volunteers see it: ", text)
    }

    pub(super) fn host(&self) -> Result<String, Failure> {
        self.ask("--host", "This server's host name, such as grid.example.org: ", parse_host)
    }

    pub(super) fn contact(&self) -> Result<String, Failure> {
        self.ask("--contact", "Who answers questions about personal data (name, e-mail)? ", text)
    }

    pub(super) fn https(&self) -> Result<Https, Failure> {
        self.ask("--acme, --proxy or --certificate", HTTPS, |it| match &*it.to_lowercase() {
            "acme" => Ok(Https::Acme(LETS_ENCRYPT.to_owned())),
            "proxy" => Ok(Https::Proxy),
            _ => Err("type acme or proxy".to_owned()),
        })
    }

    fn ask<T>(
        &self,
        option: &str,
        question: &str,
        parse: impl Fn(&str) -> Result<T, String>,
    ) -> Result<T, Failure> {
        for _ in (0..ATTEMPTS_MAX).filter(|_| self.is_interactive) {
            let Some(answer) = read_line(question)? else { break };
            match parse(answer.trim()) {
                Ok(value) => return Ok(value),
                Err(problem) => Terminal::detect().note(&problem),
            }
        }
        Err(Failure::bad_input(format!("{option} is missing, so nothing was written")))
    }
}

fn text(answer: &str) -> Result<String, String> {
    if answer.is_empty() { Err("an answer is needed".to_owned()) } else { Ok(answer.to_owned()) }
}

//! `manyhands worker add`: asks for consent in the browser, and adds a project.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use manyhands_console::browser;
use manyhands_console::failure::Failure;
use manyhands_console::secret::secret_parser;
use manyhands_proto::invite::Invite;
use manyhands_worker::Introduction;
use manyhands_worker::config::Config;
use manyhands_worker::consent::{ConsentMethod, project};
use manyhands_worker::{ConsentPage, PageAction, PageView, add_project};
use tokio::time::timeout;

use super::consent;
use super::settings::{Location, slot_program};
use crate::context::Context;
use crate::project_set::ProjectSet;
use crate::running;

/// The page closes after this long without input.
const ANSWER_TIME_MAX: Duration = Duration::from_secs(30 * 60);

/// How long to wait for the browser to confirm that it displays the outcome.
const CLOSE_TIME_MAX: Duration = Duration::from_secs(5);

/// Ask for consent in the browser, and add a project to this machine's projects
///
/// A running worker starts on it at once. On Windows, a `manyhands://` link opens the same page.
#[derive(Debug, Args)]
#[command(
    after_help = "Example: manyhands worker add 'manyhands://grid.example.org:7654/#KEY.TOKEN'"
)]
pub(crate) struct Add {
    /// The invite; without one, the page asks for it
    #[arg(value_name = "INVITE", value_parser = secret_parser::<Invite>())]
    invite: Option<Invite>,
    /// The settings file [default: settings.toml in the data folder]
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// The worker's data folder [default: the folder that `manyhands worker` uses]
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// Print the consent page's address instead of opening a browser
    #[arg(long)]
    no_open: bool,
}

impl Add {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let location = Location::new(self.config.as_deref(), self.data, context)?;
        let page = ConsentPage::open().await?;
        context.terminal.line(page.address())?;
        if self.no_open || browser::open(page.address()).is_err() {
            context.terminal.note("open this address in a browser on this machine");
        }
        let flow = ConsentFlow { location: &location, has_tray: false };
        match flow.run(page, self.invite).await? {
            Some(key) if running::reload(&location.data).await.unwrap_or(false) => {
                running::report_added(&location.data, &key, context).await
            }
            Some(_) => {
                context.terminal.line("added the project; the worker joins it when it next starts")
            }
            None => Err(Failure::failed("consent declined: no project was joined")),
        }
    }
}

/// Guides the user through the consent page.
pub(super) struct ConsentFlow<'a> {
    pub(super) location: &'a Location,
    /// Whether a tray icon starts and stops the worker.
    pub(super) has_tray: bool,
}

/// The terms that the page shows. They never change, so consent applies to the text that was read.
struct Question {
    invite: Invite,
    view: PageView,
    text_digest: String,
}

impl ConsentFlow<'_> {
    /// Returns the project's key if the user agreed.
    pub(super) async fn run(
        &self,
        mut page: ConsentPage,
        invite: Option<Invite>,
    ) -> Result<Option<String>, Failure> {
        let mut question = match invite {
            Some(invite) => Some(self.question(invite, &page).await?),
            None => None,
        };
        while let Ok(Some((action, reply))) = timeout(ANSWER_TIME_MAX, page.next()).await {
            let mut error = String::new();
            let outcome = match (action, &question) {
                (PageAction::Agree, Some(question)) => {
                    Some(self.join(question).map(|()| Some(project(&question.invite))))
                }
                (PageAction::Decline, _) => Some(Ok(None)),
                (PageAction::Invite { text }, None) => {
                    match self.parse_question(&text, &page).await {
                        Ok(parsed) => question = Some(parsed),
                        Err(failure) => failure.message().clone_into(&mut error),
                    }
                    None
                }
                _ => None,
            };
            if let Some(outcome) = outcome {
                drop(reply.send(self.final_view(&outcome)));
                drop(timeout(CLOSE_TIME_MAX, page.next()).await);
                return outcome;
            }
            let current = question.as_ref().map(|question| question.view.clone());
            drop(reply.send(current.unwrap_or(PageView::Invite { error })));
        }
        Ok(None)
    }

    async fn parse_question(&self, text: &str, page: &ConsentPage) -> Result<Question, Failure> {
        let invite = text.parse::<Invite>().map_err(Failure::bad_input)?;
        self.question(invite, page).await
    }

    async fn question(&self, invite: Invite, page: &ConsentPage) -> Result<Question, Failure> {
        let mut raw = self.location.read()?;
        ProjectSet::merge(&mut raw, &self.location.data, vec![invite.clone()])?;
        let config = Config::new(raw).map_err(Failure::bad_input)?;
        let slots = slot_program(&[])?;
        let (terms, text_digest) = consent::terms(&config, &invite, &slots, self.has_tray).await?;
        let key = project(&invite);
        let address = invite.endpoint().to_string();
        let Introduction { name, job, picture } =
            Introduction::fetch(&invite, &config.data_dir).await;
        page.set_picture(picture);
        let view =
            PageView::Question { place: address, name, science: job.map(Box::new), key, terms };
        Ok(Question { invite, view, text_digest })
    }

    /// Records consent first, because a worker does not start with a project that lacks it.
    fn join(&self, question: &Question) -> Result<(), Failure> {
        let Location { settings, data } = self.location;
        let Question { invite, text_digest, .. } = question;
        consent::record(data, invite, ConsentMethod::PROMPT, text_digest.clone())?;
        let set = ProjectSet::merge(&mut self.location.read()?, data, vec![invite.clone()])?;
        if set.is_configured(invite) {
            // Otherwise the old invite would return at the next start.
            add_project(settings, invite, None).map_err(Failure::failed)?;
        }
        set.store(data, true)
    }

    fn final_view(&self, outcome: &Result<Option<String>, Failure>) -> PageView {
        let (title, text) = match outcome {
            Ok(Some(_)) if self.has_tray => (
                "Thank you",
                "This computer will compute while it is idle. The Manyhands icon near the clock \
                 shows whether the project has accepted it. You can close this page.",
            ),
            Ok(Some(_)) => {
                ("Thank you", "This computer works for the project whenever its worker runs.")
            }
            Ok(None) => ("No project was joined", "You can close this page."),
            Err(failure) => ("The project could not be joined", failure.message()),
        };
        PageView::Done { title: title.to_owned(), text: text.to_owned() }
    }
}

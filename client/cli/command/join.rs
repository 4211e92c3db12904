//! `manyhands join`: join a grid as a scientist.

use clap::Args;
use manyhands::following;
use manyhands::session::Session;
use manyhands_console::clock;
use manyhands_console::failure::Failure;
use manyhands_console::secret::secret_parser;
use manyhands_proto::invite::{Invite, Token};
use manyhands_proto::v1;

use crate::context::Context;
use crate::failure;

/// Join a grid as a scientist, with an invite from its operator
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands join 'manyhands://grid.example.org:7654/#KEY.TOKEN'")]
pub(crate) struct Join {
    /// The complete invite, in quotes
    #[arg(value_parser = secret_parser::<Invite>())]
    invite: Invite,
    /// Your name, as the operator will see it [default: the first characters of your key]
    #[arg(long, value_name = "NAME", default_value = "", hide_default_value = true)]
    name: String,
}

impl Join {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let profile = context.profile()?;
        let identity = profile.identity().map_err(failure::profile)?;
        let session = Session::open(self.invite.endpoint(), &identity).await?;
        let token =
            self.invite.token().map_or_else(String::new, |token| Token::as_str(token).to_owned());
        session.jobs().join(v1::JoinRequest { token, name: self.name }).await?;
        let saved = following::join(&profile, &session, &self.invite, clock::now()).await;
        saved.map_err(failure::profile)?;
        context.terminal.line(&format!("joined {}", self.invite.endpoint()))?;
        context.terminal.note(&format!("your key is in {}", profile.dir().display()));
        Ok(())
    }
}

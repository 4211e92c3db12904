//! A project's messages for the machine's owner: news items, login links, the reason why there is
//! no work, and remote commands.

use std::time::Duration;

use manyhands_core::base::text::sanitise;
use manyhands_net::link::Channel;
use manyhands_proto::v1;
use manyhands_proto::v1::remote_command::Action;
use tokio::sync::oneshot;
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout};

use crate::control::snapshot::{Notice, SiteSummary};

/// Limits on stored notices, since the coordinator is untrusted.
const NOTICES_MAX: usize = 3;
const DAY_CHARS: usize = 10;
const TEXT_CHARS_MAX: usize = 250;

/// Shorter than the control client's timeout.
const RPC_TIMEOUT: Duration = Duration::from_secs(4);

#[derive(Debug, Default)]
pub(super) struct Site {
    /// `None` until the coordinator has sent notices, which shows that the project has a site.
    notices: Option<Vec<Notice>>,
    /// One task for each pending login request.
    logins: JoinSet<()>,
    no_work: v1::NoWork,
    /// A remote command that the agent has not handled yet.
    pub(super) command: Option<Action>,
    /// The state that was last sent on this connection.
    pub(super) reported: Option<(v1::RemoteStatus, Instant)>,
}

impl Site {
    /// Forgets what belonged to the previous connection.
    pub(super) fn detach(&mut self) {
        (self.no_work, self.reported) = (v1::NoWork::default(), None);
    }

    pub(super) fn set_no_work(&mut self, message: &v1::NoWork) {
        self.no_work = v1::NoWork { reason: sanitise(&message.reason, TEXT_CHARS_MAX), ..*message };
    }

    /// The coordinator's reason for sending no work, unless it simply has none.
    pub(super) fn no_work(&self) -> Option<&v1::NoWork> {
        Some(&self.no_work).filter(|no_work| !no_work.reason.is_empty())
    }

    pub(super) fn set_notices(&mut self, message: &v1::Notices) {
        let convert = |notice: &v1::Notice| Notice {
            day: sanitise(&notice.day, DAY_CHARS),
            text: sanitise(&notice.text, TEXT_CHARS_MAX),
        };
        self.notices = Some(message.notices.iter().take(NOTICES_MAX).map(convert).collect());
    }

    pub(super) fn summary(&self, number: usize, project: &str) -> Option<SiteSummary> {
        Some(SiteSummary { notices: self.notices.clone()?, number, project: project.to_owned() })
    }

    /// Replies with a link that signs a browser in, or with an error message.
    pub(super) fn request_login_link(
        &mut self,
        coordinator: Channel,
        reply: oneshot::Sender<String>,
    ) {
        while self.logins.try_join_next().is_some() {}
        self.logins.spawn(async move {
            let login = timeout(RPC_TIMEOUT, manyhands_proto::site::login(coordinator));
            drop(reply.send(match login.await {
                Ok(Ok(link)) => link,
                Ok(Err(status)) => format!("cannot get a login link: {}", status.message()),
                Err(_elapsed) => "the coordinator did not respond: try again later".to_owned(),
            }));
        });
    }
}

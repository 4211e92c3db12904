//! A project's site, as its coordinator tells of it: what is new there, and the way in for this machine's owner.

use std::time::Duration;

use manyhands_net::link::Channel;
use manyhands_proto::v1;
use tokio::sync::oneshot;
use tokio::task::JoinSet;
use tokio::time::timeout;

use crate::control::snapshot::{Notice, SiteShown};

/// What is kept of notices, whatever a coordinator sends.
const NOTICES_MAX: usize = 3;
const DAY_CHARS: usize = 10;
const TEXT_CHARS_MAX: usize = 250;

/// Less than the owner waits for a worker.
const ANSWER_MAX: Duration = Duration::from_secs(4);

/// See the module.
#[derive(Debug, Default)]
pub(super) struct Site {
    /// None until a coordinator has shown that there is a site.
    notices: Option<Vec<Notice>>,
    /// As many as those who wait for a link.
    asking: JoinSet<()>,
}

impl Site {
    pub(super) fn hear(&mut self, told: &v1::Notices) {
        let line = |text: &str, max| text.chars().filter(|it| !it.is_control()).take(max).collect();
        let notice = |told: &v1::Notice| Notice {
            day: line(&told.day, DAY_CHARS),
            text: line(&told.text, TEXT_CHARS_MAX),
        };
        self.notices = Some(told.notices.iter().take(NOTICES_MAX).map(notice).collect());
    }

    pub(super) fn shown(&self, number: usize, project: &str) -> Option<SiteShown> {
        Some(SiteShown { notices: self.notices.clone()?, number, project: project.to_owned() })
    }

    /// Answers with a link that signs a browser in, or with why there is none.
    pub(super) fn ask_for_link(&mut self, coordinator: Channel, answer: oneshot::Sender<String>) {
        while self.asking.try_join_next().is_some() {}
        self.asking.spawn(async move {
            drop(answer.send(
                match timeout(ANSWER_MAX, manyhands_proto::site::login(coordinator)).await {
                    Ok(Ok(link)) => link,
                    Ok(Err(status)) => {
                        format!("the coordinator gives no link: {}", status.message())
                    }
                    Err(_late) => "the coordinator does not answer: try again later".to_owned(),
                },
            ));
        });
    }
}

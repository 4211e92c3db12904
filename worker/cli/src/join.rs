//! The value of `--join`: an invite, or a request to list coordinators on the local network.

use std::str::FromStr;
use std::time::Duration;

use manyhands_console::failure::Failure;
use manyhands_console::terminal::Terminal;
use manyhands_net::mdns::{Role, Search};
use manyhands_proto::invite::{Invite, InviteError};

const SEARCH_TIME: Duration = Duration::from_secs(3);

#[derive(Clone, Debug)]
pub(super) enum Join {
    /// A coordinator's address, or its key to search for on the local network.
    Invite(Invite),
    /// Only list the local coordinators. Announcements are unsigned, so the user must choose a key.
    Lan,
}

impl FromStr for Join {
    type Err = InviteError;

    fn from_str(text: &str) -> Result<Self, InviteError> {
        if text == "lan" { Ok(Self::Lan) } else { text.parse().map(Self::Invite) }
    }
}

impl Join {
    /// Returns the invite. For `lan`, lists the coordinators and fails.
    pub(super) async fn invite(self, terminal: Terminal) -> Result<Invite, Failure> {
        match self {
            Self::Invite(invite) => Ok(invite),
            Self::Lan => Err(list_coordinators(terminal).await?),
        }
    }
}

/// Lists the local coordinators, and returns the error that tells the user how to continue.
async fn list_coordinators(terminal: Terminal) -> Result<Failure, Failure> {
    let mut search = Search::new().map_err(Failure::failed)?;
    let mut count = 0;
    let listing = async {
        while let Some(announcement) = search.next().await {
            if announcement.role != Role::Coordinator {
                continue;
            }
            count += 1;
            let addresses: Vec<String> =
                announcement.addresses.iter().map(ToString::to_string).collect();
            let addresses = addresses.join(", ");
            let key = announcement.key;
            terminal.note(&format!("found a coordinator at {addresses}: --join lan#{key}"));
        }
    };
    let _elapsed = tokio::time::timeout(SEARCH_TIME, listing).await;
    Ok(Failure::failed(if count == 0 {
        "no coordinator was found on the local network"
    } else {
        "any machine on the network can pose as a coordinator: confirm the key with the operator, \
         then use --join lan#KEY"
    }))
}

#[cfg(test)]
mod tests {
    use manyhands_net::internal::LanEndpoint;

    use super::*;

    const KEY: &str = "25njqamcweflpvkl73j4szahhihoc4xt3ktcgjnpaingr5yhkena";

    #[test]
    fn parses_lan_keys_and_invites() {
        let parse = |text: String| text.parse::<Join>();
        assert!(matches!(parse("lan".into()), Ok(Join::Lan)));
        let nearby = |join| match join {
            Ok(Join::Invite(invite)) => matches!(invite.endpoint(), LanEndpoint(_)),
            Ok(Join::Lan) | Err(_) => false,
        };
        assert!(nearby(parse(format!("lan#{KEY}"))) && nearby(parse(format!("lan#{KEY}.s3cret"))));
        assert!(!nearby(parse(format!("manyhands://h:1/#{KEY}"))));
        assert!(matches!(parse("lan#".into()), Err(InviteError::MissingKey)));
        assert!(matches!(parse("lander".into()), Err(InviteError::Scheme)));
        assert!(matches!(parse(format!("lan#{KEY}.a b")), Err(InviteError::Token)));
    }
}

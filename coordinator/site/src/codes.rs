//! An account's codes: the link that adds a computer, and the recovery code. Both have the form of
//! an invite, so that every release of the worker accepts them.

use manyhands_core::api::command::{Command, SetCode};
use manyhands_core::base::digest::Digest;
use manyhands_core::host::linked::LINKED_MAX;
use manyhands_core::host::volunteer::CodeKind;
use manyhands_core::store::Store as _;
use manyhands_proto::invite::{Invite, Token};
use tonic::Status;

use crate::{Context, public_invite};

fn limit(cx: &Context, is_admitted: bool) -> Result<(), Status> {
    let message = cx.t("Too many attempts. Please try again in a minute.");
    if is_admitted { Ok(()) } else { Err(Status::resource_exhausted(message)) }
}

/// Replaces a code of the user's account, and returns the new one. Only its digest is stored.
pub(crate) async fn create(cx: &Context, kind: CodeKind) -> Result<Invite, Status> {
    limit(cx, cx.site.code_limits.created.admits(&cx.require_volunteer()?))?;
    let mut random = [0; 16];
    getrandom::fill(&mut random).map_err(|error| Status::unavailable(error.to_string()))?;
    let secret = format!("{:032x}", u128::from_be_bytes(random));
    let own = &cx.site.info.invite;
    let public = public_invite::usable(&cx.site).await?;
    let public = public.filter(|invite| invite.endpoint().key() == own.endpoint().key());
    let invite = public.unwrap_or(own).with_token(secret.parse().ok());
    let no_key = || {
        Status::failed_precondition(cx.t("This coordinator has no key, so it cannot create codes."))
    };
    let code = Some(invite.token().map(digest).ok_or_else(no_key)?);
    let admission = public.and_then(Invite::token).map(digest);
    set_code(cx, SetCode { by: cx.engine_key()?, kind, code, invite: admission }).await?;
    Ok(invite)
}

pub(crate) async fn revoke(cx: &Context, kind: CodeKind) -> Result<(), Status> {
    set_code(cx, SetCode { by: cx.engine_key()?, kind, code: None, invite: None }).await
}

/// Whoever had the old recovery code may be signed in with it, so the account's other sessions end.
async fn set_code(cx: &Context, set: SetCode) -> Result<(), Status> {
    let owner = cx.require_volunteer()?;
    let exposed = cx.site.read_store(move |store| {
        let old = store.volunteer(owner)?.and_then(|volunteer| volunteer.recovery);
        let is_replaced = old.is_some() && set.kind == CodeKind::Recovery;
        let hosts = if is_replaced { store.load_hosts_of(owner, LINKED_MAX)? } else { Vec::new() };
        Ok(hosts.iter().map(|host| host.key).collect())
    });
    let keys = exposed.await?;
    cx.site.grid.execute(Command::SetCode(set)).await?;
    cx.site.sessions.end_others(keys, cx.cookie("session")).await
}

/// The digest of the code in the form's field `code`.
pub(crate) fn entered(cx: &Context) -> Result<Digest, Status> {
    limit(cx, cx.site.code_limits.tried.admits(&cx.address()))?;
    Ok(Digest::of(secret(cx.field("code")).as_bytes()))
}

/// Finds the secret in a code, even with the command around it, or with spaces and capitals from
/// being copied by hand.
fn secret(text: &str) -> String {
    let token = text.trim_end_matches('.').rsplit('.').next().unwrap_or_default();
    let digits = token.chars().filter(|c| !c.is_whitespace() && *c != '-');
    digits.take_while(char::is_ascii_alphanumeric).take(32).collect::<String>().to_lowercase()
}

fn digest(token: &Token) -> Digest {
    Digest::of(token.as_str().as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secret_is_found_in_pasted_text() {
        for text in [
            "manyhands://grid.example.org:7654/#key.0a1b",
            "manyhands worker --join 'manyhands://10.0.0.1:7654/#key.0a1b' --yes",
            "manyhands://grid.example.org/#key.0A\n1B.",
            "0a 1b",
        ] {
            assert_eq!(secret(text), "0a1b", "{text}");
        }
    }
}

//! An account's codes: the link that adds a computer, and the recovery code. Both have the form of
//! an invite, so that every release of the worker accepts them.

use manyhands_core::api::command::Command;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::key::Key;
use manyhands_core::host::volunteer::{CodeKind, Volunteer};
use manyhands_core::internal::{AccountAction, ChangeAccount};
use manyhands_proto::invite::{Invite, Token};
use maud::{Markup, html};
use tonic::Status;

use crate::sessions::Holder;
use crate::widgets::field;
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
    change_account(cx, AccountAction::SetCode { kind, code, invite: admission }).await?;
    Ok(invite)
}

/// Changes the user's account, with the recovery code that they entered or signed in with.
pub(crate) async fn change_account(cx: &Context, action: AccountAction) -> Result<(), Status> {
    let (by, recovery) = match cx.holder()? {
        Holder::Code(code) => (None, Some(code)),
        Holder::Key(key) => {
            let recovery = (!cx.field("recovery").is_empty()).then(|| entered(cx, "recovery"));
            (Some(Key(*key.as_bytes())), recovery.transpose()?)
        }
    };
    cx.site.grid.execute(Command::ChangeAccount(ChangeAccount { by, recovery, action })).await
}

/// The field for the account's recovery code, if it has one and the user did not sign in with it.
pub(crate) fn recovery_field(cx: &Context, owner: &Volunteer) -> Markup {
    let is_needed = owner.recovery.is_some() && cx.key().is_ok();
    html! { @if is_needed { (field(cx.t("Your recovery code"), "recovery", "")) } }
}

/// The digest of the code in one of the form's fields.
pub(crate) fn entered(cx: &Context, name: &str) -> Result<Digest, Status> {
    limit(cx, cx.site.code_limits.tried.admits(&cx.address()))?;
    Ok(Digest::of(secret(cx.field(name)).as_bytes()))
}

/// Finds the secret in a code, even with the command around it, or with spaces and capitals from
/// being copied by hand.
fn secret(text: &str) -> String {
    let token = text.trim_end_matches('.').rsplit('.').next().unwrap_or_default();
    let digits = token.chars().filter(|c| !c.is_whitespace() && *c != '-');
    digits.take_while(char::is_ascii_alphanumeric).take(32).collect::<String>().to_lowercase()
}

pub(crate) fn digest(token: &Token) -> Digest {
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

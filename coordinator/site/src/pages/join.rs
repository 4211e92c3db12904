//! The join page: the invite, and what a volunteer should know.

pub(super) mod steps;

use manyhands_proto::invite::Invite;
use maud::{Markup, html};

use crate::config::Browsers;
use crate::{Context, PageResult, layout, public_invite, widgets};

pub(crate) async fn page(cx: &Context) -> PageResult {
    if let Some(notice) = widgets::farewell(cx) {
        let content = html! { h1 { (cx.t("Thank you")) } (notice) };
        return Ok(layout::page(cx, cx.t("Join"), &content));
    }
    let invite = public_invite::usable(&cx.site).await?;
    let programs = cx.site.info.releases.programs().await;
    let tips = [
        ("manyhands top", cx.t("shows what your computer is working on.")),
        ("manyhands worker site", cx.t("opens your personal page on this site.")),
        ("manyhands worker erase", cx.t("erases your personal data, here and on your machine.")),
    ];
    let content = html! {
        h1 { (cx.t("Lend your computer")) }
        p { (cx.t("Your computer works while it is idle, and stops when you return. Programs run \
            in a sandbox: they cannot access your files or the network.")) }
        @if steps::is_phone(cx) { (for_phone(cx)) }
        @else { div.stack.offer { (super::compute::button(cx)) } }
        @match invite {
            Some(invite) => (steps::render(cx, invite, &programs)),
            None => p { (cx.t("You need an invite to join. Ask the project's operators for \
                one.")) },
        }
        div.pair {
            section {
                h2 { (cx.t("What you should know")) }
                ul {
                    li { (cx.t("Before it starts, the program explains its effect on power use, \
                        heat and network traffic, and asks for your consent.")) }
                    li { (cx.t("On this site you are anonymous until you choose a name.")) }
                    @for (command, purpose) in tips { li { code { (command) } " " (purpose) } }
                }
            }
            @if let Some(invite) = invite {
                section { h2 { (cx.t("Invite QR code")) } (qr_code(cx, invite)) }
            }
        }
    };
    Ok(layout::page(cx, cx.t("Join"), &content))
}

fn for_phone(cx: &Context) -> Markup {
    html! { section #phone {
        @if cx.site.config.browsers == Browsers::Off {
            p { (cx.t("Phones and tablets cannot take part in this project. Please open this page \
                on a computer.")) }
        } @else {
            p { (cx.t("On this device there is nothing to install: it computes in a tab.")) }
            p { a.button.main href="/compute" { (cx.t("Compute in this browser")) } }
        }
    } }
}

/// Renders an invite as a QR code.
pub(super) fn qr_code(cx: &Context, invite: &Invite) -> Markup {
    widgets::qr_code(&invite.to_string(), cx.t("Invite QR code"))
}

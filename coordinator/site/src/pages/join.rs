//! The join page: the invite, and instructions for each operating system.

use manyhands_proto::invite::Invite;
use maud::{Markup, html};

use crate::widgets::{self, command};
use crate::{Context, PageResult, layout, public_invite};

pub(crate) async fn page(cx: &Context) -> PageResult {
    let invite = public_invite::usable(&cx.site).await?;
    let tips = [
        ("manyhands top", cx.t("shows what your computer is working on.")),
        ("manyhands worker site", cx.t("opens your personal page on this site.")),
        ("manyhands worker erase", cx.t("erases your personal data, here and on your machine.")),
    ];
    let content = html! {
        h1 { (cx.t("Lend your computer")) }
        p { (cx.t("Your computer works while it is idle, and stops when you return. Programs run \
            in a sandbox: they cannot access your files or the network.")) }
        div.stack.offer { (super::compute::button(cx)) }
        @match invite {
            Some(invite) => (steps(cx, invite)),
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

pub(super) fn steps(cx: &Context, invite: &Invite) -> Markup {
    let config = &cx.site.config;
    let terminal = |steps: &str| {
        html! {
            (steps)
            (command(cx, &format!("manyhands worker --join '{invite}'")))
            (cx.t("Or start it automatically whenever you log in:"))
            (command(cx, &format!("manyhands worker install --join '{invite}'")))
        }
    };
    let linux = terminal(cx.t("Open a terminal and paste this line:"));
    let macos = terminal(cx.t("Open Terminal, in the Utilities folder, and paste this line:"));
    // The second value identifies the system in a `User-Agent` header.
    let systems = [
        ("Linux", "X11", &config.downloads.linux, linux),
        ("macOS", "Macintosh", &config.downloads.macos, macos),
        ("Windows", "Windows", &config.downloads.windows, windows_steps(cx, invite)),
    ];
    let detected = systems.iter().find(|(_, token, ..)| cx.header("user-agent").contains(token));
    let (current, _, download, _) = detected.unwrap_or(&systems[0]);
    let label = |system| cx.format("Download for {}", &[system]);
    let others = systems.iter().filter(|(system, ..)| system != current);
    html! {
        section #download {
            h2 { "1. " (cx.t("Get the program")) }
            @match (download, &config.program) {
                (Some(url), _) => p { a.button.main href=(url) { (label(current)) } },
                (_, Some(url)) => p { a.button.main href=(url) { (cx.t("Download Manyhands")) } },
                (None, None) => p { (cx.t("Ask the project's operators where to download \
                    Manyhands.")) },
            }
            @for (system, _, download, _) in others {
                @if let Some(url) = download { p.faint { a href=(url) { (label(system)) } } }
            }
        }
        section {
            h2 { "2. " (cx.t("Start the program with this invite")) }
            @for (system, .., steps) in &systems {
                details name="system" open[system == current] { summary { (system) } (steps) }
            }
        }
    }
}

/// The installer registers the scheme `manyhands:`. Other kinds of invite can only be pasted.
fn windows_steps(cx: &Context, invite: &Invite) -> Markup {
    let link = invite.to_string();
    html! {
        @if link.starts_with("manyhands://") {
            p { (cx.t("Run the installer, then click the button below. Your browser asks whether \
                it may open Manyhands.")) }
            p { a.button.main href=(link) { (cx.t("Join this project")) } }
        }
        (cx.t("You can also choose “Join a project” in the menu of the Manyhands icon, and paste \
            this:"))
        (command(cx, &link))
    }
}

/// Renders an invite as a QR code.
pub(super) fn qr_code(cx: &Context, invite: &Invite) -> Markup {
    widgets::qr_code(&invite.to_string(), cx.t("Invite QR code"))
}

//! How to lend a machine: an invite to copy, and what to do with it on each system.

use manyhands_proto::invite::Invite;
use maud::{Markup, PreEscaped, html};
use qrcode::QrCode;
use qrcode::render::svg::Color;

use crate::site::layout;
use crate::site::parts::command;
use crate::site::visit::{Shown, Visit};

pub(in crate::site) async fn page(v: &Visit) -> Shown {
    let setup = &v.ground.setup;
    let open = v.ground.shared.config.open_enrolment.then_some(&setup.dial);
    let invite = setup.config.invite.as_ref().or(open);
    let content = html! {
        h1 { (v.t("Lend your computer")) }
        p { (v.t("It computes while nobody uses it, and stops when you come back. Programs run in a sandbox: they see nothing of your files and have no network.")) }
        div.stack.offer { (super::compute::offer(v)) }
        @match invite {
            Some(invite) => (steps(v, invite)),
            None => p { (v.t("To join, you need an invite. Ask the people who run this project for one.")) },
        }
        div.pair {
            section {
                h2 { (v.t("What you should know")) }
                ul {
                    li { (v.t("Before anything runs, the program says what it costs in power, heat and network, and asks you.")) }
                    li { (v.t("On this site you are anonymous until you choose a name.")) }
                    li { code { "manyhands top" } " " (v.t("shows what your computer does.")) }
                    li { code { "manyhands worker site" } " " (v.t("opens your own page here.")) }
                    li { code { "manyhands worker erase" } " " (v.t("removes what describes you, here and on your machine.")) }
                }
            }
            @if let Some(invite) = invite { section { h2 { (v.t("The invite, for a camera")) } (picture(v, invite)) } }
        }
    };
    Ok(layout::page(v, v.t("Join"), &content))
}

fn steps(v: &Visit, invite: &Invite) -> Markup {
    let config = &v.ground.setup.config;
    let terminal = |how: &str| {
        html! {
            (how)
            (command(v, &format!("manyhands worker --join '{invite}'")))
            (v.t("Or have it start whenever you log in:"))
            (command(v, &format!("manyhands worker install --join '{invite}'")))
        }
    };
    let linux = terminal(v.t("Open a terminal and paste this line:"));
    let macos = terminal(v.t("Open Terminal, which is among the utilities, and paste this line:"));
    // The second is how browsers name the system.
    let systems = [
        ("Linux", "X11", &config.downloads.linux, linux),
        ("macOS", "Macintosh", &config.downloads.macos, macos),
        ("Windows", "Windows", &config.downloads.windows, without_terminal(v, invite)),
    ];
    let own = systems.iter().find(|(_, mark, ..)| v.header("user-agent").contains(mark));
    let (own, _, own_download, _) = own.unwrap_or(&systems[0]);
    let label = |system| v.fill("Download for {}", &[system]);
    let others = systems.iter().filter(|(system, ..)| system != own);
    html! {
        section #download {
            h2 { "1. " (v.t("Get the program")) }
            @match (own_download, &config.program) {
                (Some(place), _) => p { a.button.main href=(place) { (label(own)) } },
                (None, Some(place)) => p { a.button.main href=(place) { (v.t("Download Manyhands")) } },
                (None, None) => p { (v.t("It is called Manyhands. The people who run this project tell you where to get it.")) },
            }
            @for (system, _, download, _) in others {
                @if let Some(place) = download { p.faint { a href=(place) { (label(system)) } } }
            }
        }
        section {
            h2 { "2. " (v.t("Start it with this invite")) }
            @for (system, .., how) in &systems {
                details name="system" open[system == own] { summary { (system) } (how) }
            }
        }
    }
}

/// The installer registers the scheme `manyhands:`. Other kinds of invite can only be pasted.
fn without_terminal(v: &Visit, invite: &Invite) -> Markup {
    let link = invite.to_string();
    html! {
        @if link.starts_with("manyhands://") {
            p { (v.t("Run the installer, then click here. Your browser asks whether it may open Manyhands.")) }
            p { a.button.main href=(link) { (v.t("Join this project")) } }
        }
        (v.t("You can also choose “Join a project” in the menu of the Manyhands icon, and paste this:"))
        (command(v, &link))
    }
}

/// An invite as a QR code, in the colours that cameras read best.
pub(super) fn picture(v: &Visit, invite: &Invite) -> Markup {
    let Ok(code) = QrCode::new(invite.to_string()) else { return html! {} };
    let drawn = code.render::<Color<'_>>().module_dimensions(1, 1).build();
    let drawn = drawn.split_once("?>").map_or(drawn.as_str(), |(_head, svg)| svg);
    html! { div.code role="img" aria-label=(v.t("The invite, for a camera")) { (PreEscaped(drawn)) } }
}

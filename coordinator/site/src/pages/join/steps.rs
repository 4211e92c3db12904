//! How to install the program and join, for each operating system.

use std::collections::BTreeSet;

use manyhands_proto::invite::Invite;
use manyhands_release::store::Program;
use maud::{Markup, html};

use crate::Context;
use crate::pages::releases::{builder, has_install_line, install_line};
use crate::widgets::command;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum System {
    Linux,
    MacOs,
    Windows,
}

/// Where a system's program comes from.
enum Download<'a> {
    /// The grid serves it, for these processors.
    Grid(Vec<&'a Program>),
    /// The operator's link to the file.
    File(&'a str),
    /// The operator's link to a page.
    Page(&'a str),
    None,
}

impl System {
    /// Returns `None` for a device that cannot run the program. Unknown systems count as Linux.
    fn of(user_agent: &str) -> Option<Self> {
        let has = |token: &&str| user_agent.contains(token);
        let computers = [("Macintosh", Self::MacOs), ("Windows", Self::Windows)];
        let system = computers.into_iter().find(|(token, _)| has(token));
        let is_phone = ["Android", "iPhone", "iPad", "Mobile", "CrOS"].iter().any(has);
        (!is_phone).then(|| system.map_or(Self::Linux, |(_, system)| system))
    }

    const fn name(self) -> &'static str {
        match self {
            Self::Linux => "Linux",
            Self::MacOs => "macOS",
            Self::Windows => "Windows",
        }
    }

    /// The operator's direct link comes first, then a release, then the operator's download page,
    /// and last the server's own program.
    fn download<'a>(self, cx: &'a Context, programs: &'a [Program]) -> Download<'a> {
        let config = &cx.site.config;
        let direct = match self {
            Self::Linux => &config.downloads.linux,
            Self::MacOs => &config.downloads.macos,
            Self::Windows => &config.downloads.windows,
        };
        let suffix = self.name().to_lowercase();
        let is_offered = |it: &&Program| !it.is_own || config.program.is_none();
        let served = programs.iter().filter(|it| it.system.ends_with(&suffix)).filter(is_offered);
        let served: Vec<&Program> = served.collect();
        match (direct, &config.program) {
            (Some(url), _) => Download::File(url),
            _ if !served.is_empty() => Download::Grid(served),
            (_, Some(url)) => Download::Page(url),
            (None, None) => Download::None,
        }
    }
}

pub(in crate::pages) fn is_phone(cx: &Context) -> bool {
    System::of(cx.header("user-agent")).is_none()
}

/// The steps for the visitor's system, and those for the others in closed sections.
pub(in crate::pages) fn render(cx: &Context, invite: &Invite, programs: &[Program]) -> Markup {
    let current = System::of(cx.header("user-agent"));
    let mut systems = [System::Linux, System::MacOs, System::Windows];
    systems.sort_by_key(|system| Some(*system) != current);
    html! { section #download {
        h2 { (cx.t("Install Manyhands and join")) }
        @for system in systems {
            @let is_current = Some(system) == current;
            @let steps = Steps { cx, invite, system, is_current };
            details name="system" open[is_current] {
                summary { (system.name()) }
                (steps.render(&system.download(cx, programs)))
            }
        }
    } }
}

struct Steps<'a> {
    cx: &'a Context,
    invite: &'a Invite,
    system: System,
    is_current: bool,
}

impl Steps<'_> {
    fn render(&self, download: &Download<'_>) -> Markup {
        let cx = self.cx;
        let for_system = cx.format("Download for {}", &[self.system.name()]);
        let link = match download {
            Download::Grid(programs) => return self.served(programs),
            Download::File(url) => self.link(url, &for_system),
            Download::Page(url) => self.link(url, cx.t("Download Manyhands")),
            Download::None => {
                html! { p { (cx.t("Ask the project's operators where to download Manyhands.")) } }
            }
        };
        html! { (link) @if self.system == System::Windows { (self.installer()) } @else {
            (self.open_terminal()) (self.join_lines())
        } }
    }

    fn served(&self, programs: &[&Program]) -> Markup {
        let cx = self.cx;
        let has_installer = self.system == System::Windows && programs.iter().all(|it| !it.is_own);
        let store = &cx.site.info.releases;
        let release = |it: &Program| store.release(Some(it.version)).filter(|_| !it.is_own);
        let builders: BTreeSet<String> =
            programs.iter().map(|it| builder(cx, release(it).as_ref())).collect();
        html! {
            @if self.system != System::Windows && has_install_line(cx) {
                (self.one_line())
            } @else {
                @for Program { system, version, file, .. } in programs {
                    @let name = if has_installer { self.system.name() } else { system };
                    @let url = format!("/releases/{version}/{}", file.name);
                    (self.link(&url, &cx.format("Download for {}", &[name])))
                }
                @if has_installer { (self.installer()) } @else {
                    p { (cx.t("Unpack the file if it is compressed, name it “manyhands”, make it \
                        executable and put it on your PATH.")) }
                    (self.open_terminal()) (self.join_lines())
                }
            }
            @for builder in &builders { p.faint { (builder) } }
        }
    }

    fn one_line(&self) -> Markup {
        let Self { cx, invite, .. } = self;
        html! {
            (self.open_terminal())
            (command(cx, &install_line(cx, &format!("worker --join '{invite}'"))))
            p { (cx.t("It installs the program for you alone, checks its digest, and asks for \
                your consent. It needs no administrator's rights.")) }
            p { (cx.t("Computing starts after three idle minutes. To start at once, add this to \
                the line:")) " " code { "--always" } }
            details {
                summary { (cx.t("Other ways")) }
                p { (cx.t("Without curl, replace “curl -fsSL” with “wget -qO-”. If you already \
                    have Manyhands:")) }
                (self.join_lines())
                p { a href="/releases/" { (cx.t("Packages and other files")) } }
            }
        }
    }

    /// Only the visitor's own system gets the main button.
    fn link(&self, url: &str, label: &str) -> Markup {
        html! { p { a class=[self.is_current.then_some("button main")] href=(url) { (label) } } }
    }

    fn open_terminal(&self) -> Markup {
        let cx = self.cx;
        html! { p { @if self.system == System::MacOs {
            (cx.t("Open Terminal, in the Utilities folder, and paste this line:"))
        } @else { (cx.t("Open a terminal and paste this line:")) } } }
    }

    fn join_lines(&self) -> Markup {
        let Self { cx, invite, .. } = self;
        html! {
            (command(cx, &format!("manyhands worker --join '{invite}'")))
            (cx.t("Or start it automatically whenever you log in:"))
            (command(cx, &format!("manyhands worker install --join '{invite}'")))
        }
    }

    /// The installer registers the scheme `manyhands:`. Other kinds of invite can only be pasted.
    fn installer(&self) -> Markup {
        let (cx, link) = (self.cx, self.invite.to_string());
        html! {
            @if link.starts_with("manyhands://") {
                p { (cx.t("Run the installer, then click the button below. Your browser asks \
                    whether it may open Manyhands.")) }
                p { a.button.main href=(link) { (cx.t("Join this project")) } }
            }
            (cx.t("You can also choose “Join a project” in the menu of the Manyhands icon, and \
                paste this:"))
            (command(cx, &link))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn phones_are_told_apart_from_the_computers_that_they_name() {
        for (agent, system) in [
            ("Mozilla/5.0 (X11; Ubuntu; Linux x86_64; rv:140.0)", Some(System::Linux)),
            ("Mozilla/5.0 (Macintosh; Intel Mac OS X 10_15_7)", Some(System::MacOs)),
            ("Mozilla/5.0 (Windows NT 10.0; Win64; x64)", Some(System::Windows)),
            ("curl/8.5.0", Some(System::Linux)),
            ("Mozilla/5.0 (Linux; Android 10; K)", None),
            ("Mozilla/5.0 (iPhone; CPU iPhone OS 18_5 like Mac OS X)", None),
            ("Mozilla/5.0 (X11; CrOS x86_64 14541.0.0)", None),
        ] {
            assert_eq!(System::of(agent), system, "{agent}");
        }
    }
}

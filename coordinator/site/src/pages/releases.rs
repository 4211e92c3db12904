//! The grid's software: the list of its files, the steps for scientists, and the install script.

pub(crate) mod file;

use axum::response::IntoResponse as _;
use http::header::{CACHE_CONTROL, CONTENT_TYPE};
use manyhands_core::base::size::Size;
use manyhands_release::store::{Offer, OfferedFile};
use manyhands_release::{Version, names};
use maud::{Markup, html};

use crate::widgets::{command, table};
use crate::{Context, PageResult, layout};

/// pip reads this page too: it follows the links to wheels, and checks their digests.
pub(crate) async fn page(cx: &Context) -> PageResult {
    let store = &cx.site.info.releases;
    let programs = store.programs().await;
    let releases: Vec<Offer> = store.releases().collect();
    let own =
        programs.iter().filter(|program| program.is_own).map(|it| file_row(it.version, &it.file));
    let content = html! {
        h1 { (cx.t("Downloads")) }
        p {
            (cx.t("To lend your computer, use the join page:")) " "
            a href="/join" { (cx.t("Join")) }
        }
        @if has_install_line(cx) && programs.iter().any(|it| !it.system.ends_with("windows")) {
            (for_scientists(cx, releases.first()))
        }
        @for release in &releases { (release_files(cx, release)) }
        @for row in own {
            section {
                h2 { (cx.t("The program of this server")) }
                p.faint { (builder(cx, None)) }
                (file_table(cx, &row))
            }
        }
        @if releases.is_empty() && programs.is_empty() { p.faint { (cx.t("Nothing to show.")) } }
    };
    Ok(layout::page(cx, cx.t("Downloads"), &content))
}

fn for_scientists(cx: &Context, newest: Option<&Offer>) -> Markup {
    let pip = format!("pip install --no-index --find-links {}/releases/", cx.site.address);
    html! {
        section #compiled {
            h2 { (cx.t("For scientists: C, C++ and Fortran")) }
            p { (cx.t("On Linux and macOS, these lines install Manyhands, join this grid and \
                install the compiler, all without root. Replace INVITE with your invite as a \
                scientist.")) }
            (command(cx, &install_line(cx, "join 'INVITE'")))
            (command(cx, r#"export PATH="$HOME/.local/bin:$PATH""#))
            (command(cx, "manyhands cc --install compiler"))
        }
        @if newest.is_some_and(Offer::has_python_client) {
            section #python {
                h2 { (cx.t("For scientists: Python")) }
                p { (cx.t("The package includes the program, and gets its runtimes on first \
                    use.")) }
                (command(cx, "python3 -m venv manyhands-env && . manyhands-env/bin/activate"))
                (command(cx, &format!("{pip} manyhands-grid")))
                (command(cx, "manyhands join 'INVITE'"))
            }
        }
    }
}

fn release_files(cx: &Context, release: &Offer) -> Markup {
    let version = release.version;
    let lists = [Some(names::LIST), release.signer.as_ref().map(|_| names::SIGNATURE)];
    let rows = html! { @for file in &release.files { (file_row(version, file)) } };
    html! {
        section {
            h2 { "Manyhands " (version) }
            p.faint { (builder(cx, Some(release))) }
            (file_table(cx, &rows))
            p { @for name in lists.into_iter().flatten() {
                a href={ "/releases/" (version) "/" (name) } { (name) } " "
            } }
        }
    }
}

fn file_table(cx: &Context, rows: &Markup) -> Markup {
    table(cx, cx.t("Downloads"), &[cx.t("File"), cx.t("Size")], rows)
}

fn file_row(version: Version, file: &OfferedFile) -> Markup {
    let OfferedFile { name, digest, size_bytes, .. } = file;
    html! { tr {
        td { a href={ "/releases/" (version) "/" (name) "#sha256=" (digest) } { (name) } }
        td { (Size(*size_bytes)) }
    } }
}

/// Says whose build a release is, or the server's own program.
pub(super) fn builder(cx: &Context, release: Option<&Offer>) -> String {
    let Some(Offer { version, signer, .. }) = release else {
        let version = Version::current().to_string();
        return cx.format(
            "This is Manyhands {}, as it runs on this project's server. The project's operators \
             supply it, and nobody has signed it.",
            &[&version],
        );
    };
    let version = version.to_string();
    match signer {
        Some((key, comment)) => cx.format(
            "This is Manyhands {}, signed with the key {} as “{}”.",
            &[&version, &key.to_string(), comment],
        ),
        None => cx.format(
            "This is Manyhands {}. The project's operators supply it, without a verified \
             signature.",
            &[&version],
        ),
    }
}

/// Whether tools without a session, such as curl and pip, can download from the site.
pub(super) fn has_install_line(cx: &Context) -> bool {
    !cx.site.config.sign_in
}

/// The shell command that installs the program, and then runs it with `arguments`.
pub(super) fn install_line(cx: &Context, arguments: &str) -> String {
    format!("curl -fsSL {}/install.sh | sh -s -- {arguments}", cx.site.address)
}

pub(crate) async fn install_script(cx: &Context) -> PageResult {
    let store = &cx.site.info.releases;
    let key = store.release(None).and_then(|release| release.signer).map(|(key, _)| key);
    let releases = format!("{}/releases", cx.site.address);
    let script =
        manyhands_release::install_script(&releases, key.as_ref(), &store.programs().await);
    let headers = [(CONTENT_TYPE, "text/plain; charset=utf-8"), (CACHE_CONTROL, "no-cache")];
    Ok((headers, script).into_response())
}

//! What newcomers would miss on this site, for the health page.

use manyhands_release::Version;
use manyhands_release::store::Offer;
use maud::{Markup, html};
use tonic::Status;

use crate::content::PRIVACY;
use crate::{Context, public_invite};

/// A problem, and the command or file that mends it.
type Finding = (String, String);

pub(super) async fn render(cx: &Context) -> Result<Markup, Status> {
    let mut findings = match cx.site.info.releases.release(None) {
        Some(release) => release_findings(cx, &release).await,
        None => {
            let text = cx.t("The grid has no release. Only machines of the server's kind can \
                install from it, and scientists get no compiler, sysroot or Python runtimes.");
            vec![needs_release(cx, text)]
        }
    };
    if public_invite::usable(&cx.site).await?.is_none() {
        let text = cx.t("The join page has no valid invite. To let anybody join, set “invite” in \
            the site's settings to the output of this command:");
        findings.push((text.to_owned(), "manyhands invite --uses 100000 --expires never".into()));
    }
    if !cx.site.content.has_text(PRIVACY, &cx.language.code) {
        let path = cx.site.content.folder.join(PRIVACY).with_extension("md");
        let text = cx.t("The site has no privacy notice. Write it in this file:");
        findings.push((text.to_owned(), path.display().to_string()));
    }
    Ok(html! {
        h2 { (cx.t("What newcomers need")) }
        @if findings.is_empty() { p.good { (cx.t("Nothing is missing.")) } }
        @else {
            ul { @for (problem, remedy) in &findings { li { (problem) " " code { (remedy) } } } }
        }
    })
}

async fn release_findings(cx: &Context, release: &Offer) -> Vec<Finding> {
    let store = &cx.site.info.releases;
    let (version, current) = (release.version.to_string(), Version::current());
    let mut damaged = Vec::new();
    for file in &release.files {
        if !store.is_intact(file).await {
            damaged.push(file.name.as_str());
        }
    }
    let missing = release.missing();
    let problems = [
        (!damaged.is_empty()).then(|| {
            cx.format("These files are damaged, and are not served: {}.", &[&damaged.join(", ")])
        }),
        (!missing.is_empty())
            .then(|| cx.format("Release {} lacks {}.", &[&version, &missing.join(", ")])),
        release.signer.is_none().then(|| {
            cx.format("Release {} has no verified signature, which updates need.", &[&version])
        }),
        store.release(Some(current)).is_none().then(|| {
            cx.format("The server runs {}, which the grid does not offer.", &[&current.to_string()])
        }),
    ];
    problems.into_iter().flatten().map(|problem| needs_release(cx, &problem)).collect()
}

fn needs_release(cx: &Context, problem: &str) -> Finding {
    let advice = cx.t("Add a complete release with this command:");
    (format!("{problem} {advice}"), "manyhands coordinator release".to_owned())
}

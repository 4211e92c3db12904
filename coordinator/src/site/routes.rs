//! Which page is where.

use std::net::SocketAddr;
use std::sync::Arc;

use axum::extract::Request;
use axum::routing::{MethodFilter, MethodRouter, on};
use axum::{Extension, Router, middleware};
use futures_util::future::BoxFuture;

use super::ground::Ground;
use super::guard::{self, Guard};
use super::layout;
use super::pages::job::{archive, orders, page, results};
use super::pages::operate::{health, history, hosts, invites, scientists};
use super::pages::{
    assets, boards, compute, counters, home, jobs, join, ledger, login, news, submit, volunteer,
};
use super::visit::{Shown, Visit};

/// All pages have one type, so that what leads to them is compiled once.
type Page = for<'a> fn(&'a Visit) -> BoxFuture<'a, Shown>;

macro_rules! routes {
    ($($method:ident $path:literal $page:path;)*) => {
        &[$((MethodFilter::$method, $path, |v| Box::pin($page(v)))),*]
    };
}

const ROUTES: &[(MethodFilter, &str, Page)] = routes! {
    GET "/" home::page;
    GET "/join" join::page;
    GET "/compute" compute::page;
    GET "/compute/socket" compute::socket::upgrade;
    GET "/compute/{version}/{name}" compute::file;
    GET "/news" news::page;
    GET "/news.xml" news::feed;
    GET "/counters" counters::frame;
    GET "/counters.json" counters::json;
    GET "/files/{name}" assets::picture;
    GET "/live" assets::changes;
    GET "/{name}" assets::own;

    GET "/login" login::how;
    GET "/login/{ticket}" login::ask;
    POST "/login/{ticket}" login::enter;
    POST "/logout" login::leave;

    GET "/volunteers" boards::volunteers;
    GET "/teams" boards::teams;
    POST "/teams" boards::dissolve;
    GET "/volunteers/{volunteer}" volunteer::public;
    POST "/volunteers/{volunteer}" volunteer::unname;
    GET "/me" volunteer::own;
    POST "/me" volunteer::choose;
    GET "/me/certificate" volunteer::certificate;
    GET "/ledger.jsonl" ledger::download;

    GET "/submit" submit::form;
    POST "/submit" submit::take;
    GET "/jobs" jobs::list;
    GET "/jobs/{job}" page::show;
    POST "/jobs/{job}" orders::take;
    GET "/jobs/{job}/receipt.json" archive::receipt;
    GET "/jobs/{job}/results.csv" archive::table;
    GET "/jobs/{job}/results.zip" archive::all;
    GET "/jobs/{job}/units/{unit}" results::unit;
    GET "/jobs/{job}/units/{unit}/{output}" results::file;

    GET "/operate" health::page;
    POST "/operate" health::pause;
    GET "/operate/hosts" hosts::all;
    GET "/operate/suspensions" hosts::suspended;
    GET "/operate/hosts/{host}" hosts::one;
    POST "/operate/hosts/{host}" hosts::decide;
    GET "/operate/scientists" scientists::all;
    GET "/operate/scientists/{key}" scientists::one;
    POST "/operate/scientists/{key}" scientists::decide;
    GET "/operate/invites" invites::all;
    POST "/operate/invites" invites::make;
    POST "/operate/invites/{invite}" invites::revoke;
    GET "/operate/disputes" history::disputes;
    GET "/operate/log" history::acts;
};

pub(super) fn router(ground: &Arc<Ground>) -> Router {
    let mut router = Router::new();
    for (method, path, page) in ROUTES {
        router = router.route(path, route(Arc::clone(ground), *method, *page));
    }
    let missing =
        route(Arc::clone(ground), MethodFilter::GET, |v| Box::pin(async { Err(v.missing()) }));
    router
        .fallback_service(missing)
        .layer(middleware::from_fn_with_state(Guard::new(&ground.setup.address), guard::watch))
}

fn route(ground: Arc<Ground>, method: MethodFilter, page: Page) -> MethodRouter {
    on(method, move |Extension(from): Extension<SocketAddr>, request: Request| async move {
        let mut visit = Visit::new(ground, from, request);
        let shown = match visit.arrive().await {
            Ok(()) => page(&visit).await,
            Err(status) => Err(status),
        };
        shown.unwrap_or_else(|status| layout::trouble(&visit, &status))
    })
}

//! The route table.

use std::net::SocketAddr;
use std::sync::Arc;

use axum::extract::Request;
use axum::routing::{MethodFilter, MethodRouter, on};
use axum::{Extension, Router, middleware};
use futures_util::future::BoxFuture;

use crate::guard::Guard;
use crate::pages::job::{actions, archive, page, results};
use crate::pages::operate::{health, history, hosts, invites, scientists};
use crate::pages::{
    assets, compute, counters, home, jobs, join, leaderboards, ledger, login, news, showcase,
    stats, submit, volunteer,
};
use crate::{Context, PageResult, SiteState, guard, layout};

/// Handlers share one type, so that the routing code is compiled only once.
type Handler = for<'a> fn(&'a Context) -> BoxFuture<'a, PageResult>;

macro_rules! routes {
    ($($method:ident $path:literal $page:path;)*) => {
        &[$((MethodFilter::$method, $path, |cx| Box::pin($page(cx)))),*]
    };
}

const ROUTES: &[(MethodFilter, &str, Handler)] = routes! {
    GET "/" home::page;
    GET "/join" join::page;
    GET "/compute" compute::page;
    GET "/compute/socket" compute::socket::upgrade;
    GET "/compute/{version}/{name}" compute::file;
    GET "/news" news::page;
    GET "/news.xml" news::feed;
    GET "/counters" counters::frame;
    GET "/counters.json" counters::json;
    GET "/files/{name}" assets::image;
    GET "/live" assets::live_updates;
    GET "/{name}" assets::static_file;

    GET "/login" login::instructions;
    POST "/login" login::recover;
    GET "/login/{ticket}" login::confirm;
    POST "/login/{ticket}" login::sign_in;
    POST "/logout" login::sign_out;

    GET "/volunteers" leaderboards::volunteers;
    GET "/teams" leaderboards::teams;
    POST "/teams" leaderboards::dissolve_team;
    GET "/volunteers/{volunteer}" volunteer::public_page;
    POST "/volunteers/{volunteer}" volunteer::remove_name;
    GET "/me" volunteer::my_page;
    POST "/me" volunteer::update_profile;
    GET "/me/account" volunteer::account::page;
    POST "/me/account" volunteer::account::handle;
    POST "/me/computers/{host}" volunteer::computers::update;
    GET "/me/certificate" volunteer::certificate;
    GET "/ledger.jsonl" ledger::download;

    GET "/stats/{name}" stats::file;
    GET "/submit" submit::page;
    POST "/submit" submit::handle_upload;
    GET "/jobs" jobs::list;
    GET "/jobs/{job}" page::show;
    POST "/jobs/{job}" actions::handle;
    GET "/jobs/{job}/picture" showcase::picture;
    GET "/jobs/{job}/receipt.json" archive::receipt;
    GET "/jobs/{job}/results.csv" archive::results_csv;
    GET "/jobs/{job}/results.zip" archive::results_zip;
    GET "/jobs/{job}/units/{unit}" results::unit;
    GET "/jobs/{job}/units/{unit}/{output}" results::file;

    GET "/operate" health::page;
    POST "/operate" health::pause;
    GET "/operate/hosts" hosts::list;
    GET "/operate/suspensions" hosts::suspended;
    GET "/operate/hosts/{host}" hosts::show;
    POST "/operate/hosts/{host}" hosts::update;
    GET "/operate/scientists" scientists::list;
    GET "/operate/scientists/{key}" scientists::show;
    POST "/operate/scientists/{key}" scientists::update;
    GET "/operate/invites" invites::list;
    POST "/operate/invites" invites::create;
    POST "/operate/invites/{invite}" invites::revoke;
    GET "/operate/disputes" history::disputes;
    GET "/operate/log" history::audit_log;
};

pub(crate) fn router(site: &Arc<SiteState>) -> Router {
    let mut router = Router::new();
    for (method, path, page) in ROUTES {
        router = router.route(path, route(Arc::clone(site), *method, *page));
    }
    let fallback =
        route(Arc::clone(site), MethodFilter::GET, |cx| Box::pin(async { Err(cx.not_found()) }));
    let layer = middleware::from_fn_with_state(Guard::new(&site.address), guard::check_request);
    router.fallback_service(fallback).layer(layer)
}

fn route(site: Arc<SiteState>, method: MethodFilter, page: Handler) -> MethodRouter {
    on(method, move |Extension(from): Extension<SocketAddr>, request: Request| async move {
        let mut cx = Context::new(site, from, request);
        let response = match cx.load().await {
            Ok(()) => page(&cx).await,
            Err(status) => Err(status),
        };
        response.unwrap_or_else(|status| layout::error_page(&cx, &status))
    })
}

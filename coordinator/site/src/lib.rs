//! The project's website: public pages for volunteers, and the command line's features for users
//! who are signed in.
//!
//! Pages are rendered on the server and work without JavaScript. They load nothing from other
//! origins, and escape all user-supplied text. The core's access table decides who may open a
//! route, and who may make the gRPC calls through which a page changes the grid.
//!
//! ```text
//! server ─► guard ─► routes ─► context ─► pages ─► layout, widgets, chart, job_view, download
//! ```
//!
//! The coordinator implements [`Grid`] and runs a [`Site`].
#![cfg_attr(
    windows,
    expect(clippy::result_large_err, reason = "paths in released error types are larger there")
)]

mod acme;
mod async_sql;
mod background;
mod chart;
mod clock;
mod codes;
mod community;
mod config;
mod content;
mod context;
mod download;
mod grid;
mod guard;
pub mod internal;
mod job_view;
mod language;
mod layout;
mod markdown;
mod pages;
mod public_invite;
mod rate_limit;
mod remote;
mod routes;
mod server;
mod sessions;
mod state;
mod tabs;
mod validity;
mod widgets;

pub use community::showcases::{ShowcaseSource, showcase_sources};
pub use community::{Community, Profile, departed_volunteers};
pub use config::{Browsers, Downloads, RawSiteConfig, SiteConfig};
pub(crate) use context::{Context, PageResult};
pub use grid::{
    Grid, GridInfo, JobsService, Notice, StatusStream, StoreQuery, TabSocket, UploadedJob,
    UploadedStage, WriteResult,
};
pub use rate_limit::Buckets;
pub use remote::RemoteControl;
pub use server::{ACME_DIR, CONNECTIONS_MAX, CONTENT_DIR, Site, SiteError, UPLOADS_DIR};
pub use sessions::SessionStore;
pub(crate) use state::SiteState;

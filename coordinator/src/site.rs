//! The project's site: what it is for and how to join, for everybody; and what the command line does, for those who are signed in.
//!
//! Pages are written here and work without scripts. They load nothing from elsewhere, and every text is shown as text, whoever
//! wrote it. What a page does to the grid, it does by calling a service with the visitor's key: rights are checked there.
//!
//! ```text
//! server ─► guard ─► routes ─► visit ─► pages ─► layout, parts, chart, download
//! ```
//!
//! - `server` listens, and `acme` gets it a certificate. `guard` bounds requests and keeps other sites out.
//! - `visit` is one request with who makes it; `ground` is what all of them share.
//! - `texts` reads the operator's folder, `markdown` makes pages of it, `language` translates our own words.
//! - `follow` keeps sums and notices up to date, and tells open pages.

mod acme;
mod chart;
mod download;
mod follow;
mod ground;
mod guard;
mod language;
mod layout;
mod markdown;
mod pages;
mod parts;
mod routes;
mod server;
mod tabs;
mod texts;
mod validity;
mod visit;

pub use self::ground::{JobReader, UploadedJob, UploadedStage};
pub use self::server::SiteError;
pub(crate) use self::server::{CONNECTIONS_MAX, Site};

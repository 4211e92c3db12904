//! The gRPC services. They decode requests, call the engine and encode replies, and decide nothing.
//!
//! A call arrives only if the access table allows it. Its handler checks the objects that it names.

mod access;
mod admin;
mod blob_access;
mod blobs;
mod cluster;
mod discovery;
mod jobs;
mod ledger;
mod notifications;
mod peers;
mod releases;
mod site;
mod transfers;
mod types;
mod units;
mod uploads;
mod work;

use std::sync::Arc;

use manyhands_proto::v1::admin_server::AdminServer;
use manyhands_proto::v1::blobs_server::BlobsServer;
use manyhands_proto::v1::cluster_server::ClusterServer;
use manyhands_proto::v1::confidentiality_server::ConfidentialityServer;
use manyhands_proto::v1::jobs_server::JobsServer;
use manyhands_proto::v1::ledger_server::LedgerServer;
use manyhands_proto::v1::notifications_server::NotificationsServer;
use manyhands_proto::v1::peers_server::PeersServer;
use manyhands_proto::v1::plans_server::PlansServer;
use manyhands_proto::v1::releases_server::ReleasesServer;
use manyhands_proto::v1::site_server::SiteServer;
use manyhands_proto::v1::tracker_server::TrackerServer;
use manyhands_proto::v1::transfers_server::TransfersServer;
use manyhands_proto::v1::units_server::UnitsServer;
use manyhands_proto::v1::whereabouts_server::WhereaboutsServer;
use manyhands_proto::v1::work_server::WorkServer;
use tonic::service::Routes;

pub(super) use self::admin::Admin;
pub(super) use self::blob_access::record_upload;
pub(super) use self::blobs::stream_blob;
pub(super) use self::jobs::{Jobs, copy_reused_results, expand_stages, submit_upload};
pub(super) use self::notifications::send_notices;
pub(super) use self::units::{list_units, recent_summary, summarise, unit_details};
pub(super) use self::work::{complete_account_changes, erase_host, serve_tab};
use crate::cluster::FRAME_BYTES_MAX;
use crate::shared::Shared;

/// Builds all services, each with its message size limit.
pub(crate) fn routes(shared: &Arc<Shared>) -> Routes {
    let max = shared.config.limits.message_bytes_max;

    macro_rules! service {
        ($server:ident, $service:expr, $max:expr) => {
            $server::new($service(Arc::clone(shared))).max_decoding_message_size($max)
        };
    }
    Routes::new(service!(WorkServer, work::Work, max))
        .add_service(service!(JobsServer, Jobs, max))
        .add_service(service!(PlansServer, Jobs, max))
        .add_service(service!(ConfidentialityServer, Jobs, max))
        .add_service(service!(UnitsServer, units::Units, max))
        .add_service(service!(NotificationsServer, notifications::Notifications, max))
        .add_service(service!(BlobsServer, blobs::BlobService, max))
        .add_service(service!(TransfersServer, transfers::Transfers, max))
        .add_service(service!(LedgerServer, ledger::Ledger, max))
        .add_service(service!(TrackerServer, discovery::Discovery, max))
        .add_service(service!(WhereaboutsServer, discovery::Discovery, max))
        .add_service(service!(PeersServer, peers::PeerService, manyhands_swarm::MESSAGE_BYTES_MAX))
        .add_service(service!(ClusterServer, cluster::ClusterService, FRAME_BYTES_MAX))
        .add_service(service!(ReleasesServer, releases::Releases, max))
        .add_service(service!(SiteServer, site::Site, max))
        .add_service(service!(AdminServer, Admin, max))
}

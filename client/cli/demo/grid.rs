//! A coordinator and its workers as child processes on loopback.

use std::path::PathBuf;

use manyhands::session::Session;
use manyhands_console::failure::Failure;
use manyhands_proto::identity::Identity;
use manyhands_proto::invite::{Invite, Token};
use manyhands_proto::v1;

use super::child::Child;
use super::workspace::Workspace;
use crate::operator;

/// Each volunteer's name, and whether their worker is honest.
const VOLUNTEERS: [(&str, bool); 3] = [("ada", true), ("grace", true), ("mallory", false)];

#[derive(Debug)]
pub(crate) struct Grid {
    coordinator: Child,
    workers: Vec<Child>,
    data: PathBuf,
}

impl Grid {
    /// Starts a coordinator and waits until it listens.
    pub(crate) async fn start(workspace: &Workspace, has_site: bool) -> Result<Self, Failure> {
        let data = workspace.state("coordinator");
        let log = workspace.state("coordinator.log");
        let data_arg = data.to_string_lossy();
        let settings = if has_site { super::site::SETTINGS } else { "" };
        let config = workspace.write("coordinator.toml", settings.as_bytes())?;
        let config = config.to_string_lossy();
        let args =
            ["coordinator", "--data", &data_arg, "--listen", "127.0.0.1:0", "--config", &config];
        let mut coordinator = Child::start("the coordinator", &log, &args)?;
        // It prints its address once it is listening.
        coordinator.line().await?;
        Ok(Self { coordinator, workers: Vec::new(), data })
    }

    /// Starts the workers and waits until each is connected.
    pub(crate) async fn add_workers(&mut self, workspace: &Workspace) -> Result<(), Failure> {
        let (address, session) = (operator::address(&self.data)?, self.operator().await?);
        for (name, honest) in VOLUNTEERS {
            let request = v1::InviteRequest {
                group: String::new(),
                role: v1::Role::Host.into(),
                volunteer: name.to_owned(),
                uses_max: 1,
                expires_at_ms: 0,
            };
            let invite = operator::invite(&session, &address, request).await?;
            let settings = settings(name, honest, &invite, &workspace.state(name));
            let config = workspace.write(&format!("{name}.toml"), settings.as_bytes())?;
            let log = workspace.state(&format!("{name}.log"));
            let args = ["worker", "--yes", "--config", &config.to_string_lossy()];
            self.workers.push(Child::start(name, &log, &args)?);
        }
        for worker in &mut self.workers {
            worker.line().await?;
        }
        Ok(())
    }

    /// Connects as the operator, who can list all hosts.
    pub(crate) async fn operator(&self) -> Result<Session, Failure> {
        operator::session(&self.data).await
    }

    /// Invites a new scientist, and connects with their key.
    pub(crate) async fn scientist(&self) -> Result<(Session, Identity), Failure> {
        let request = v1::InviteRequest {
            group: String::new(),
            role: v1::Role::Scientist.into(),
            volunteer: String::new(),
            uses_max: 1,
            expires_at_ms: 0,
        };
        let operator = self.operator().await?;
        let invite = operator::invite(&operator, &operator::address(&self.data)?, request).await?;
        let identity = Identity::generate()
            .map_err(|error| Failure::failed(format!("cannot generate a key: {error}")))?;
        let session = Session::open(invite.endpoint(), &identity).await?;
        let token = invite.token().map(Token::as_str).unwrap_or_default().to_owned();
        session.jobs().join(v1::JoinRequest { token, name: "demo".to_owned() }).await?;
        Ok((session, identity))
    }

    /// Stops all processes. Workers stop first, so that they can disconnect cleanly.
    pub(crate) async fn stop(self) {
        let stops = self.workers.into_iter().map(Child::stop);
        futures_util::future::join_all(stops).await;
        self.coordinator.stop().await;
    }
}

/// Generates a worker's settings file. JSON string syntax is valid in TOML too.
fn settings(name: &str, honest: bool, invite: &Invite, data: &std::path::Path) -> String {
    let text = |text: &str| serde_json::Value::from(text).to_string();
    let mut settings = format!(
        "invite = {}\ndata_dir = {}\nnickname = {}\nslots = 1\nslot_memory = \"256 MiB\"\n\
         priority = \"inherited\"\nalways = true\n",
        text(&invite.to_string()),
        text(&data.to_string_lossy()),
        text(name),
    );
    if !honest {
        settings.push_str("fault = \"lie\"\n");
    }
    settings
}

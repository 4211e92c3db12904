//! The demo's live display: the job's progress, and each host's results.

use indicatif::ProgressBar;
use manyhands::session::Session;
use manyhands_console::failure::Failure;
use manyhands_console::terminal::{Style, Terminal, render};
use manyhands_proto::v1;

use crate::context::Context;
use crate::progress::{Progress, has_ended};

/// The job's bar and a line for each host.
pub(crate) struct DemoDisplay {
    terminal: Terminal,
    progress: Progress,
    hosts: Vec<ProgressBar>,
    /// Whether the suspension of the cheater has been announced.
    has_warned: bool,
}

impl DemoDisplay {
    pub(crate) fn new(context: &Context) -> Self {
        let terminal = context.terminal;
        Self { terminal, progress: Progress::new(terminal), hosts: Vec::new(), has_warned: false }
    }

    /// Shows the job until it ends, and returns the final state of all hosts.
    pub(crate) async fn watch(
        &mut self,
        scientist: &Session,
        operator: &Session,
        job: u64,
    ) -> Result<Vec<v1::Host>, Failure> {
        let mut states = scientist.jobs().watch(v1::GetJobRequest { job }).await?.into_inner();
        while let Some(job) = states.message().await? {
            let hosts = hosts(operator).await?;
            self.show(&job, &hosts)?;
            if has_ended(&job) {
                self.close();
                return Ok(hosts);
            }
        }
        Err(Failure::failed("the coordinator stopped sending updates before the job ended"))
    }

    fn show(&mut self, job: &v1::Job, hosts: &[v1::Host]) -> Result<(), Failure> {
        self.progress.show(job)?;
        if self.terminal.live() {
            while self.hosts.len() < hosts.len() {
                self.hosts.push(self.progress.add_line());
            }
            for (line, host) in self.hosts.iter().zip(hosts) {
                line.set_message(render(&host_line(host, self.terminal)));
            }
        }
        if let (false, Some(cheater)) = (self.has_warned, hosts.iter().find(|host| host.suspended))
        {
            self.has_warned = true;
            let mark = Style::Bad.paint("✗", self.terminal);
            self.progress.announce(&format!(
                "{mark} caught {}: {} of its results differ from those that two other hosts agree \
                 on, so it gets no more work",
                cheater.nickname, cheater.invalid
            ))?;
        }
        Ok(())
    }

    fn close(&self) {
        self.hosts.iter().for_each(ProgressBar::finish_and_clear);
        self.progress.finish();
    }
}

async fn hosts(operator: &Session) -> Result<Vec<v1::Host>, Failure> {
    let request = v1::HostsRequest { after: 0, limit: 100 };
    Ok(operator.admin().hosts(request).await?.into_inner().hosts)
}

fn host_line(host: &v1::Host, terminal: Terminal) -> String {
    let name = format!("{:<8}", host.nickname);
    if host.suspended {
        let status = format!("{name} {} invalid, suspended", host.invalid);
        return format!("  {}", Style::Bad.paint(&status, terminal));
    }
    let valid = format!("{:>4} valid", host.valid);
    let invalid = match host.invalid {
        0 => String::new(),
        count => Style::Bad.paint(&format!("  {count} invalid"), terminal),
    };
    format!("  {} {valid}{invalid}", Style::Accent.paint(&name, terminal))
}

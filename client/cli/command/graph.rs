//! `manyhands graph`: print the stages of a workflow as a diagram.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use clap::{Args, ValueEnum};
use manyhands::session::Session;
use manyhands::{fetch, workflow};
use manyhands_console::failure::Failure;
use manyhands_console::terminal::plain;
use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::dependency::IfMissing;
use manyhands_core::job::manifest::{Dependency, Manifest};
use manyhands_proto::convert::digest;
use manyhands_proto::v1;

use super::submit::{self, DEFERRED, Loaded, submitted_digest};
use crate::context::Context;
use crate::failure;
use crate::operator::GridArgs;
use crate::plural::counted;
use crate::progress::{describe_stage, failures};

/// Print the stages of a workflow as a diagram, for Mermaid or Graphviz
///
/// An arrow is an output that a stage reads. It is dashed if the input is optional, or only decides
/// the stage's units.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands graph job.toml --format dot | dot -Tsvg > stages.svg")]
pub(crate) struct Graph {
    /// A job file, or the number of a submitted workflow to show with its progress
    #[arg(value_name = "JOB.toml | JOB")]
    workflow: String,
    /// The diagram's language
    #[arg(long, value_enum, default_value_t = Format::Mermaid)]
    format: Format,
    /// Print JSON
    #[arg(long, conflicts_with = "format")]
    json: bool,
    #[command(flatten)]
    grid: GridArgs,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Format {
    Mermaid,
    #[value(alias = "graphviz")]
    Dot,
}

/// A stage, or a job that the workflow reads.
struct Node {
    lines: Vec<String>,
    digest: Digest,
    /// `None` for a job that is only read.
    manifest: Option<Manifest>,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Edge {
    from: usize,
    to: usize,
    label: String,
    is_dashed: bool,
}

impl Graph {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let nodes = match self.workflow.parse() {
            Ok(job) if !Path::new(&self.workflow).exists() => {
                submitted(&self.grid.session(context).await?, job).await?
            }
            _ => local(submit::read_workflow(context, self.workflow.into(), None).await?),
        };
        if self.json {
            return context.terminal.json(&to_json(&nodes, &edges(&nodes)));
        }
        let lines = match self.format {
            Format::Mermaid => mermaid(&nodes, &edges(&nodes)),
            Format::Dot => dot(&nodes, &edges(&nodes)),
        };
        lines.iter().try_for_each(|line| context.terminal.line(line))
    }
}

fn local(Loaded { workflow, sources, .. }: Loaded) -> Vec<Node> {
    let mut nodes: Vec<Node> =
        sources.iter().map(|(job, it)| Node::source(*job, it.digest)).collect();
    for stage in workflow.stages {
        let units = match stage.job.manifest.plan() {
            Some(_) => DEFERRED.to_owned(),
            None => counted(stage.job.manifest.units_total(), "unit"),
        };
        let name = if stage.name.is_empty() { workflow.name.clone() } else { stage.name };
        nodes.push(Node::stage([name, units], stage.job.digest, stage.job.manifest));
    }
    nodes
}

async fn submitted(session: &Session, job: u64) -> Result<Vec<Node>, Failure> {
    let get = async |job| {
        Ok::<_, Failure>(session.jobs().get(v1::GetJobRequest { job }).await?.into_inner())
    };
    let digest_of =
        |job: &v1::Job| digest("manifest", &job.manifest).map_err(failure::invalid_response);
    let (job, mut nodes) = (get(job).await?, Vec::new());
    for stage in workflow::stages(&job) {
        let progress = describe_stage(stage) + &failures(&stage.units.unwrap_or_default());
        let manifest = fetch::manifest(session, stage).await.map_err(failure::fetch)?;
        nodes.push(Node::stage(
            [workflow::stage_name(stage).to_owned(), progress],
            digest_of(stage)?,
            manifest,
        ));
    }
    let read: BTreeSet<Digest> =
        nodes.iter().flat_map(|it| &it.manifest).flat_map(Manifest::sources).collect();
    let sources: BTreeSet<u64> = workflow::stages(&job).flat_map(|it| it.sources.clone()).collect();
    for source in sources {
        let digest = digest_of(&get(source).await?)?;
        if read.contains(&digest) && !positions(&nodes).contains_key(&digest) {
            nodes.push(Node::source(source, digest));
        }
    }
    Ok(nodes)
}

impl Node {
    fn source(job: u64, digest: Digest) -> Self {
        Self { lines: vec![format!("job {job}")], digest, manifest: None }
    }

    fn stage(lines: [String; 2], digest: Digest, manifest: Manifest) -> Self {
        let stop = manifest.stop();
        let stops = stop.output.iter().map(|output| format!("stops at {output}"));
        let stops =
            stops.chain(stop.failures.map(|it| format!("stops after {}", counted(it, "failure"))));
        let lines = lines.into_iter().chain(stops).map(|line| plain(&line)).collect();
        Self { lines, digest, manifest: Some(manifest) }
    }
}

/// Each node's position, by the digests under which other stages refer to it.
fn positions(nodes: &[Node]) -> BTreeMap<Digest, usize> {
    let mut positions = BTreeMap::new();
    for (at, node) in nodes.iter().enumerate() {
        positions.insert(node.digest, at);
        positions.extend(node.manifest.iter().map(|it| (submitted_digest(it, node.digest), at)));
    }
    positions
}

fn edges(nodes: &[Node]) -> BTreeSet<Edge> {
    let positions = positions(nodes);
    let edge = |to, input: &Dependency| {
        let from = input.source().map_or(Some(to), |digest| positions.get(&digest).copied())?;
        let prefix = match input.gathers() {
            _ if input.is_control => "fan-out: ",
            true => "gather: ",
            false => "",
        };
        let is_dashed = input.is_control || input.if_missing != IfMissing::Fail;
        Some(Edge { from, to, label: plain(&format!("{prefix}{}", input.output)), is_dashed })
    };
    let inputs = nodes.iter().enumerate().flat_map(|(to, node)| {
        node.manifest.iter().flat_map(|it| it.dependencies().list()).map(move |it| (to, it))
    });
    inputs.filter_map(|(to, input)| edge(to, input)).collect()
}

/// An edge has the positions of its nodes.
fn to_json(nodes: &[Node], edges: &BTreeSet<Edge>) -> serde_json::Value {
    let node = |it: &Node| serde_json::json!({ "name": it.lines[0], "notes": it.lines[1..] });
    let edge = |it: &Edge| {
        let Edge { from, to, label, is_dashed } = it;
        serde_json::json!({ "from": from, "to": to, "label": label, "optional": is_dashed })
    };
    let (nodes, edges): (Vec<_>, Vec<_>) =
        (nodes.iter().map(node).collect(), edges.iter().map(edge).collect());
    serde_json::json!({ "nodes": nodes, "edges": edges })
}

fn mermaid(nodes: &[Node], edges: &BTreeSet<Edge>) -> Vec<String> {
    // Labels may contain HTML and Markdown, so other characters become entity codes.
    let escape = |text: &String| -> String {
        let is_safe = |it: char| it.is_alphanumeric() || " .,-".contains(it);
        text.chars()
            .map(|it| if is_safe(it) { it.to_string() } else { format!("#{};", u32::from(it)) })
            .collect()
    };
    let nodes = nodes.iter().enumerate().map(|(at, node)| {
        format!("    n{at}[\"{}\"]", node.lines.iter().map(escape).collect::<Vec<_>>().join("<br>"))
    });
    let edges = edges.iter().map(|Edge { from, to, label, is_dashed }| {
        format!(
            "    n{from} {}|\"{}\"| n{to}",
            if *is_dashed { "-.->" } else { "-->" },
            escape(label)
        )
    });
    ["flowchart TD".to_owned()].into_iter().chain(nodes).chain(edges).collect()
}

fn dot(nodes: &[Node], edges: &BTreeSet<Edge>) -> Vec<String> {
    let escape =
        |text: &String| text.replace('\\', "\\\\").replace('"', "\\\"").replace('&', "&amp;");
    let nodes = nodes.iter().enumerate().map(|(at, node)| {
        format!(
            "    n{at} [label=\"{}\"]",
            node.lines.iter().map(escape).collect::<Vec<_>>().join("\\n")
        )
    });
    let edges = edges.iter().map(|Edge { from, to, label, is_dashed }| {
        let style = if *is_dashed { ", style=dashed" } else { "" };
        format!("    n{from} -> n{to} [label=\" {}\"{style}]", escape(label))
    });
    let head = ["digraph workflow {", "    node [shape=box, style=rounded]"].map(str::to_owned);
    head.into_iter().chain(nodes).chain(edges).chain(["}".to_owned()]).collect()
}

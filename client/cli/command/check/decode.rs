//! Decodes outputs whose bytes depend on more than their content, such as the time of writing or
//! the version of a library. The formats' own tools do that, if they are installed.

use std::collections::BTreeMap;
use std::process::Stdio;

use bytes::Bytes;
use memchr::memmem;
use tokio::io::AsyncReadExt as _;
use tokio::process::Command;

use super::compare::Agreement;
use super::sample::FileRow;
use super::scratch::{Outputs, output_name};

/// A file whose decoded form is larger is compared by its bytes.
const DECODED_BYTES_MAX: u64 = 512 << 20;

/// The tools print the name of their file, so it is always the same.
const FILE_NAME: &str = "output";

/// So much of a dataset's name is repeated on each of its lines.
const NAME_BYTES_MAX: usize = 24;

/// A program and its arguments.
type Tool = &'static [&'static str];

/// These print each number in full, on a line of its own with its index.
const NCDUMP: Tool = &["ncdump", "-p", "9,17", "-f", "c"];
const H5DUMP: Tool = &["h5dump", "-m", "%.17g", "-w", "1"];
const GZIP: Tool = &["gzip", "-dc"];

/// The tool for each output that differs and has such a format, and whether it has worked.
pub(super) struct Decoders(BTreeMap<String, (Tool, bool)>);

impl Decoders {
    /// Decodes both sides of the `files` that differ.
    pub(super) async fn new(
        files: &[FileRow],
        sandbox: &mut Outputs,
        native: &mut Outputs,
    ) -> Self {
        let mut tools = BTreeMap::new();
        let different = files.iter().filter(|it| it.comparison.agreement == Agreement::Different);
        let different: Vec<&str> = different.map(|it| it.name.as_str()).collect();
        for (name, ours) in sandbox.iter_mut().filter(|it| different.contains(&output_name(it.0))) {
            let Some((theirs, tool)) = native.get_mut(name).zip(tool_for(ours)) else { continue };
            let (first, second) = tokio::join!(decode(tool, ours), decode(tool, theirs));
            let both = first.zip(second);
            tools.insert(output_name(name).to_owned(), (tool, both.is_some()));
            if let Some(both) = both {
                (*ours, *theirs) = both;
            }
        }
        Self(tools)
    }

    /// Whether the outputs that [`Self::new`] got are unchanged.
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Decodes the same outputs of a further run.
    pub(super) async fn apply(&self, outputs: &mut Outputs) {
        for (name, bytes) in outputs {
            if let Some((tool, true)) = self.0.get(output_name(name))
                && let Some(decoded) = decode(tool, bytes).await
            {
                *bytes = decoded;
            }
        }
    }

    /// Replaces the comparisons of `files` with those of their `decoded` forms.
    pub(super) fn update(&self, files: &mut [FileRow], decoded: Vec<FileRow>) {
        for (file, decoded) in files.iter_mut().zip(decoded) {
            match self.0.get(&file.name) {
                Some((tool, true)) => {
                    file.decoded_with = Some(tool[0]);
                    file.comparison = decoded.comparison;
                    file.comparison.agreement =
                        file.comparison.agreement.max(Agreement::SameContent);
                }
                Some((tool, false)) => file.needs_decoder = Some(tool[0]),
                None => {}
            }
        }
    }
}

fn tool_for(bytes: &[u8]) -> Option<Tool> {
    match bytes {
        [b'C', b'D', b'F', 1 | 2 | 5, ..] => Some(NCDUMP),
        // netCDF 4 is HDF5 with this attribute, which names the libraries' versions.
        [0x89, b'H', b'D', b'F', ..] if memmem::find(bytes, b"_NCProperties").is_some() => {
            Some(NCDUMP)
        }
        [0x89, b'H', b'D', b'F', ..] => Some(H5DUMP),
        [0x1f, 0x8b, 8, ..] => Some(GZIP),
        _ => None,
    }
}

/// Returns `None` if the tool is missing, fails or prints too much.
async fn decode(tool: Tool, bytes: &[u8]) -> Option<Bytes> {
    let folder = tempfile::tempdir().ok()?;
    tokio::fs::write(folder.path().join(FILE_NAME), bytes).await.ok()?;
    let mut command = Command::new(tool[0]);
    command.args(&tool[1..]).arg(FILE_NAME).current_dir(folder.path()).kill_on_drop(true);
    let mut child =
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn().ok()?;
    let mut decoded = Vec::new();
    let mut output = child.stdout.take()?.take(DECODED_BYTES_MAX);
    output.read_to_end(&mut decoded).await.ok()?;
    (output.limit() > 0 && child.wait().await.ok()?.success())
        .then(|| if tool == H5DUMP { with_names(&decoded) } else { decoded }.into())
}

/// Starts each line of h5dump with the name of the dataset or attribute that precedes it.
fn with_names(dump: &[u8]) -> Vec<u8> {
    let (mut named, mut name) = (Vec::new(), b"".as_slice());
    for line in dump.split_inclusive(|it| *it == b'\n').map(<[u8]>::trim_ascii_start) {
        if line.starts_with(b"DATASET \"") || line.starts_with(b"ATTRIBUTE \"") {
            name = line.split(|it| *it == b'"').nth(1).unwrap_or_default();
            name = &name[..name.len().min(NAME_BYTES_MAX)];
        }
        named.extend([name, b": ", line].concat());
    }
    named
}

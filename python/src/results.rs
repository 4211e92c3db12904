//! Streams the results of a job's finished units.

use manyhands::download;
use manyhands::fetch::FetchError;
use manyhands::session::Session;
use manyhands_core::unit::replica::Output;
use manyhands_proto::convert::canonical_outputs;
use manyhands_proto::v1::{self, unit_outputs};
use tonic::Streaming;

use crate::error::Error;

/// The name of the only output of a Python unit.
const FILE: &str = "results";

/// Explains a unit that succeeded without writing [`FILE`].
const NO_FILE: &str =
    "it exited before returning a result, for example through C's `exit` or Fortran's STOP";

/// The largest result that is loaded into memory.
const CONTENT_BYTES_MAX: u64 = 1 << 30;

/// A stream of a job's finished units.
pub(crate) struct Results {
    units: Streaming<v1::UnitOutputs>,
    next: u32,
}

/// A finished unit.
pub(crate) struct FinishedUnit {
    pub(crate) number: u32,
    output: Result<Output, String>,
}

impl Results {
    /// Opens the stream, starting at unit `first`.
    pub(crate) async fn open(session: &Session, job: u64, first: u32) -> Result<Self, Error> {
        let request = v1::OutputsRequest { job, from: first, include_withdrawn: false };
        let units = session.jobs().outputs(request).await?.into_inner();
        Ok(Self { units, next: first })
    }

    /// Returns the next finished unit, in ascending order.
    pub(crate) async fn next(&mut self) -> Result<Option<FinishedUnit>, Error> {
        while let Some(unit) = self.units.message().await? {
            let number = unit.unit;
            if number < self.next {
                return Err(FetchError::Order(number).into());
            }
            self.next = number.saturating_add(1);
            let output = match unit.end {
                Some(unit_outputs::End::Canonical(canonical)) => {
                    let mut outputs = canonical_outputs(canonical).map_err(FetchError::from)?;
                    let index = outputs.iter().position(|output| output.name == FILE);
                    index.map(|index| outputs.swap_remove(index)).ok_or_else(|| NO_FILE.to_owned())
                }
                Some(unit_outputs::End::Failed(reason)) => Err(reason),
                None => continue,
            };
            return Ok(Some(FinishedUnit { number, output }));
        }
        Ok(None)
    }
}

impl FinishedUnit {
    /// Whether the result needs a separate download.
    pub(crate) fn is_remote(&self) -> bool {
        self.output.as_ref().is_ok_and(|output| output.inline.is_none())
    }

    /// The result's bytes, verified against their digest, or the reason why the unit failed.
    pub(crate) async fn content(
        &self,
        session: &Session,
    ) -> Result<Result<Vec<u8>, String>, Error> {
        let output = match &self.output {
            Ok(output) => output,
            Err(reason) => return Ok(Err(reason.clone())),
        };
        if let Some(content) = &output.inline {
            return Ok(Ok(content.to_vec()));
        }
        if output.bytes > CONTENT_BYTES_MAX {
            let size = output.bytes;
            return Ok(Err(format!(
                "the results file has {size} bytes, but the limit is {CONTENT_BYTES_MAX} bytes"
            )));
        }
        let size = usize::try_from(output.bytes).unwrap_or(usize::MAX);
        let bytes = download::get_bytes(&mut session.blobs(), output.digest, size).await;
        Ok(Ok(bytes.map_err(FetchError::from)?))
    }
}

//! What the units of a job left, as it comes.

use manyhands::download;
use manyhands::fetch::FetchError;
use manyhands::session::Session;
use manyhands_core::unit::replica::Output;
use manyhands_proto::convert::canonical_outputs;
use manyhands_proto::v1::{self, unit_outputs};
use tonic::Streaming;

use crate::refusal::Refusal;

/// The one file that a unit of a function writes.
const FILE: &str = "results";

/// Largest answer of a unit that is taken into memory.
const CONTENT_BYTES_MAX: u64 = 1 << 30;

/// The units of a job that have ended.
pub(crate) struct Results {
    units: Streaming<v1::UnitOutputs>,
    next: u32,
}

/// One of them.
pub(crate) struct Ended {
    pub(crate) number: u32,
    output: Result<Output, String>,
}

impl Results {
    /// Asks for them, from the unit `first` on.
    pub(crate) async fn open(session: &Session, job: u64, first: u32) -> Result<Self, Refusal> {
        let request = v1::OutputsRequest { job, from: first };
        let units = session.jobs().outputs(request).await?.into_inner();
        Ok(Self { units, next: first })
    }

    /// The next one, in their order.
    pub(crate) async fn next(&mut self) -> Result<Option<Ended>, Refusal> {
        while let Some(unit) = self.units.message().await? {
            let number = unit.unit;
            if number < self.next {
                return Err(FetchError::Order(number).into());
            }
            self.next = number.saturating_add(1);
            let output = match unit.end {
                Some(unit_outputs::End::Canonical(canonical)) => {
                    let mut outputs = canonical_outputs(canonical).map_err(FetchError::from)?;
                    let at = outputs.iter().position(|output| output.name == FILE);
                    at.map(|at| outputs.swap_remove(at))
                        .ok_or_else(|| "the unit ended without results".to_owned())
                }
                Some(unit_outputs::End::Failed(reason)) => Err(reason),
                None => continue,
            };
            return Ok(Some(Ended { number, output }));
        }
        Ok(None)
    }
}

impl Ended {
    /// Whether it has results that would have to be downloaded.
    pub(crate) fn is_remote(&self) -> bool {
        self.output.as_ref().is_ok_and(|output| output.inline.is_none())
    }

    /// The bytes that it left, checked against their digest, or why there are none.
    pub(crate) async fn content(
        &self,
        session: &Session,
    ) -> Result<Result<Vec<u8>, String>, Refusal> {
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
                "its results have {size} bytes, more than {CONTENT_BYTES_MAX}"
            )));
        }
        let size = usize::try_from(output.bytes).unwrap_or(usize::MAX);
        let got = download::get_bytes(&mut session.blobs(), output.digest, size).await;
        Ok(Ok(got.map_err(FetchError::from)?))
    }
}

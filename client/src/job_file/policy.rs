//! Converts the `quorum`, `confidence` and `limits` keys into a policy.

use manyhands_core::base::time::Span;
use manyhands_core::job::policy::Policy;
use manyhands_core::trust::Confidence;
use toml::Spanned;

use super::error::{JobFileError, Problem};
use super::raw::RawJob;
use super::source::SourceText;
use super::{confidence, restrictions};
use crate::quantity::{self, QuantityError, Size};

/// Builds the policy. Manifest validation checks its bounds later.
pub(super) fn policy(source: &SourceText, raw: &RawJob) -> Result<Policy, JobFileError> {
    let defaults = Policy::default();
    let (quorum, limits) = (&raw.quorum, &raw.limits);
    // Native jobs run in labs, where a group's hosts are trusted.
    let is_trusted =
        raw.command.is_some() && restrictions::keys(source, raw)?.resolve().group.is_some();
    let size_default = if is_trusted { 1 } else { defaults.quorum };
    let size = quorum.size.as_ref().map_or(size_default, |size| *size.get_ref());
    let replicas_default = defaults.replicas_max.max(size.saturating_mul(2));
    let deadline = span(source, "limits.deadline", limits.deadline.as_ref(), defaults.deadline_ms)?;
    // The default lease must not outlast a shorter deadline.
    let lease_default = defaults.lease_ms.min(deadline);
    let size_or = |key, text, default| size_bytes(source, key, text, default);
    let (output, log) = (limits.output.as_ref(), limits.log.as_ref());
    Ok(Policy {
        confidence: parse_confidence(source, raw)?,
        quorum: size,
        replicas_max: quorum.replicas.as_ref().map_or(replicas_default, |max| *max.get_ref()),
        deadline_ms: deadline,
        lease_ms: span(source, "limits.lease", limits.lease.as_ref(), lease_default)?,
        cpu_ms_max: span(source, "limits.cpu", limits.cpu.as_ref(), defaults.cpu_ms_max)?,
        output_bytes_max: size_or("limits.output", output, defaults.output_bytes_max)?,
        log_bytes_max: size_or("limits.log", log, defaults.log_bytes_max)?,
        priority: raw.priority.as_ref().map_or(defaults.priority, |it| *it.get_ref()),
    })
}

fn parse_confidence(source: &SourceText, raw: &RawJob) -> Result<Option<Confidence>, JobFileError> {
    let Some(text) = &raw.confidence else { return Ok(None) };
    if let Some(size) = &raw.quorum.size {
        let problem = Problem::Both { key: "quorum.size", other: "confidence" };
        return Err(source.error(size.span(), problem));
    }
    let to_error = |error| source.error(text.span(), Problem::Confidence(error));
    confidence::parse(text.get_ref()).map(Some).map_err(to_error)
}

/// Parses an optional size such as `"64 MiB"` into bytes.
pub(super) fn size_bytes(
    source: &SourceText,
    key: &'static str,
    raw: Option<&Spanned<String>>,
    default: u64,
) -> Result<u64, JobFileError> {
    let parse = |text: &str| text.parse::<Size>().map(|size| size.bytes);
    Ok(parse_quantity(source, key, raw, parse)?.unwrap_or(default))
}

fn span(
    source: &SourceText,
    key: &'static str,
    raw: Option<&Spanned<String>>,
    default: Span,
) -> Result<Span, JobFileError> {
    parse_quantity(source, key, raw, quantity::span).map(|value| value.unwrap_or(default))
}

fn parse_quantity<T>(
    source: &SourceText,
    key: &'static str,
    raw: Option<&Spanned<String>>,
    parse: impl FnOnce(&str) -> Result<T, QuantityError>,
) -> Result<Option<T>, JobFileError> {
    let Some(raw) = raw else { return Ok(None) };
    let to_error = |error| source.error(raw.span(), Problem::Quantity { key, error });
    parse(raw.get_ref()).map(Some).map_err(to_error)
}

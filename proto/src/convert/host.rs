//! Converts hosts, their capabilities and availability forecasts, and invite roles.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use manyhands_core::account::invite::Role;
use manyhands_core::base::limits::{NAME_BYTES_MAX, PROFILES_MAX};
use manyhands_core::base::time::Span;
use manyhands_core::host::availability::{ALWAYS_PPM, AvailabilityForecast};
use manyhands_core::host::{Host, HostState};
use manyhands_core::job::requirement::Capabilities;
use manyhands_core::query::DataExport;

use super::error::{Fault, WireError};
use super::field::{bounded, check_count, narrow, optional};
use crate::internal::WireAvailability;
use crate::v1;

impl From<Capabilities> for v1::Capabilities {
    fn from(capabilities: Capabilities) -> Self {
        Self {
            slots: capabilities.slots.into(),
            memory_bytes: capabilities.memory_bytes,
            profiles: capabilities.profiles.into_iter().collect(),
            engine: capabilities.version,
            isa: capabilities.isa,
            os: capabilities.os,
            applies_raised_limits: capabilities.applies_raised_limits,
            supports_confidential: capabilities.supports_confidential,
            native: capabilities.native.map(|offer| (*offer).into()),
        }
    }
}

impl TryFrom<v1::Capabilities> for Capabilities {
    type Error = WireError;

    fn try_from(wire: v1::Capabilities) -> Result<Self, WireError> {
        check_count("profiles", PROFILES_MAX, wire.profiles.len())?;
        let slots: u16 = narrow("slots", wire.slots)?;
        if slots == 0 {
            return Err(WireError::missing("slots"));
        }
        Ok(Self {
            slots,
            memory_bytes: wire.memory_bytes,
            profiles: wire.profiles.into_iter().collect::<BTreeSet<u32>>(),
            isa: bounded("isa", NAME_BYTES_MAX, wire.isa)?,
            os: bounded("os", NAME_BYTES_MAX, wire.os)?,
            version: bounded("engine", NAME_BYTES_MAX, wire.engine)?,
            applies_raised_limits: wire.applies_raised_limits,
            supports_confidential: wire.supports_confidential,
            native: optional("native", wire.native)?.map(Box::new),
        })
    }
}

impl From<AvailabilityForecast> for WireAvailability {
    fn from(forecast: AvailabilityForecast) -> Self {
        let AvailabilityForecast { available_ppm, stretch } = forecast;
        Self { available_ppm, stretch_ms: stretch.map(|stretch| stretch.0) }
    }
}

impl TryFrom<WireAvailability> for AvailabilityForecast {
    type Error = WireError;

    fn try_from(wire: WireAvailability) -> Result<Self, WireError> {
        let WireAvailability { available_ppm, stretch_ms } = wire;
        if available_ppm > ALWAYS_PPM {
            let fault = Fault::TooLarge { max: ALWAYS_PPM.into(), actual: available_ppm.into() };
            return Err(WireError::new("available_ppm", fault));
        }
        Ok(Self { available_ppm, stretch: stretch_ms.map(Span) })
    }
}

/// Converts the availability forecast of a lease request. Without one, a host is always available.
///
/// # Errors
/// If the availability exceeds 100 %.
pub fn outlook(wire: Option<WireAvailability>) -> Result<AvailabilityForecast, WireError> {
    let Some(wire) = wire else { return Ok(AvailabilityForecast::ALWAYS) };
    AvailabilityForecast::try_from(wire).map_err(|error| error.within("outlook"))
}

impl From<Host> for v1::Host {
    /// The caller must fill in `connected` and `volunteer_name`, which the host's row lacks.
    fn from(host: Host) -> Self {
        let counters = host.counters;
        let trust = host.trust();
        let (suspended, until, unit) = match host.state {
            HostState::Active => (false, None, None),
            HostState::Suspended { until, unit, .. } => (true, until, unit),
        };
        Self {
            id: host.id.0,
            nickname: host.shown_name().to_owned(),
            volunteer: host.owner().0,
            group: host.group().map(ToString::to_string).unwrap_or_default(),
            awaits_approval: host.awaits_approval(),
            removed_until_ms: host.pending().filter(|_| host.is_removed()).map(|it| it.due_at.0),
            capabilities: Some(Arc::unwrap_or_clone(host.capabilities).into()),
            connected: false,
            suspended,
            valid: counters.valid.into(),
            invalid: counters.invalid.into(),
            errors: counters.error.into(),
            expired: counters.expired.into(),
            credit_micro: host.credit.0,
            seen_at_ms: host.seen_at.0,
            leases: u32::try_from(host.leases.len()).unwrap_or(u32::MAX),
            key: Bytes::copy_from_slice(host.key.as_bytes()),
            compared: trust.compared,
            caught: trust.epoch(),
            suspended_until_ms: until.map(|until| until.0),
            suspended_for: unit.map(Into::into),
            forgotten_at_ms: host.forgotten_at.map(|at| at.0),
            volunteer_name: String::new(),
            revoked_for: host.revoked.map(|revoked| revoked.reason),
            last_error: host.errors.map(|errors| v1::LastError {
                retry_at_ms: errors.retry_at().0,
                reported_at_ms: errors.reported_at.0,
                message: errors.message,
            }),
        }
    }
}

impl From<DataExport> for v1::KeptReply {
    /// The caller must fill in `host.connected` and `addresses`, which are not stored.
    fn from(export: DataExport) -> Self {
        let DataExport { host, volunteer, has_contradicted } = export;
        Self {
            volunteer_name: volunteer.name.unwrap_or_default(),
            block: host.block.map(|block| block.to_string()).unwrap_or_default(),
            enrolled_at_ms: host.enrolled_at.0,
            addresses: Vec::new(),
            pardoned_for: host.pardoned.as_deref().map_or_else(String::new, |p| p.reason.clone()),
            has_contradicted,
            host: Some(host.into()),
            ..Self::default()
        }
    }
}

/// Returns the role that an invite request asks for.
///
/// # Errors
/// If the role is missing or unknown, or the volunteer's name is too long.
pub fn role(request: &v1::InviteRequest) -> Result<Role, WireError> {
    match v1::Role::try_from(request.role) {
        Ok(v1::Role::Host) => {
            let name = bounded("volunteer", NAME_BYTES_MAX, request.volunteer.as_str())?;
            let volunteer = (!name.is_empty()).then(|| name.to_owned());
            Ok(Role::Host { volunteer })
        }
        Ok(v1::Role::Scientist) => Ok(Role::Scientist),
        Ok(v1::Role::Unspecified) => Err(WireError::missing("role")),
        Err(_) => Err(WireError::new("role", Fault::Unknown(request.role))),
    }
}

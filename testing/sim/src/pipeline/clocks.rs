//! The coordinator's clocks, whose system time may be wrong.

use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::internal::{SteadyClock, Uptime};

use crate::random::SimRng;

/// How wrong the system time can be, in either direction.
const ERRORS: [Span; 4] = [Span::ZERO, Span::seconds(50), Span::hours(1), Span::hours(365 * 24)];

pub(super) struct Clocks {
    /// The true time.
    pub(super) real: Timestamp,
    pub(super) uptime: Uptime,
    ahead: Span,
    behind: Span,
    engine: SteadyClock,
}

impl Clocks {
    pub(super) fn new(real: Timestamp) -> Self {
        let (ahead, behind) = (Span::ZERO, Span::ZERO);
        Self { real, uptime: Uptime::default(), ahead, behind, engine: SteadyClock::NEW }
    }

    /// Lets time pass, and returns the engine's time.
    pub(super) fn advance(&mut self, span: Span) -> Timestamp {
        self.real = self.real.plus(span);
        let system = self.real.plus(self.ahead).minus(self.behind);
        let now = self.engine.read(system, Span(self.real.0));
        self.uptime.record(now, span);
        now
    }

    /// Sets the system time, often to the true time.
    pub(super) fn jump(&mut self, rng: &mut SimRng) {
        let error = ERRORS[rng.index(ERRORS.len())];
        (self.ahead, self.behind) =
            if rng.happens(0.5) { (error, Span::ZERO) } else { (Span::ZERO, error) };
    }

    pub(super) fn correct(&mut self) {
        (self.ahead, self.behind) = (Span::ZERO, Span::ZERO);
    }

    /// Adopts the system time, but not one before `latest`. Returns the engine's time.
    pub(super) fn restart(&mut self, latest: Option<Timestamp>) -> Timestamp {
        self.engine = SteadyClock::NEW;
        self.engine.read(self.real.plus(self.ahead).minus(self.behind), Span(self.real.0));
        self.engine.advance_to(latest.unwrap_or(Timestamp(0)), Span(self.real.0));
        self.advance(Span::ZERO)
    }
}

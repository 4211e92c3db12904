//! Compares dedoppler's hits with the signals that were injected into an observation.

use thiserror::Error;

use crate::scenario::{FCH1_MHZ, Scenario};
use crate::signal::{FOFF_MHZ, Signal};

/// The first line of `expected.csv`.
pub(crate) const EXPECTED_HEADER: &str = "file,drift_rate_hz_s,snr,frequency_mhz,channel\n";

/// Tolerances between a hit and its signal. The search resolves drift in steps of up to 0.02 Hz/s,
/// and a line that starts in a neighbouring channel can collect as much power as the true line.
const CHANNEL_TOLERANCE: f64 = 3.0;
const DRIFT_TOLERANCE_HZ_S: f64 = 0.06;

/// The minimum fraction of a signal's S/N that its hit must reach. A drifting signal spreads over
/// neighbouring channels, so one line cannot collect all of its power.
const SNR_FRACTION_MIN: f64 = 0.35;

/// A malformed table, or a mismatch between hits and signals.
#[derive(Debug, Error, PartialEq)]
pub(crate) enum CheckError {
    #[error("line {0} of the table is malformed")]
    Line(usize),
    #[error("no hit for the signal at channel {}, {} Hz/s", .0.channel, .0.drift_hz_s)]
    Missed(Signal),
    #[error("spurious hit at channel {}, {} Hz/s, S/N {}", .0.channel, .0.drift_hz_s, .0.snr)]
    Spurious(Signal),
}

/// Formats one line of `expected.csv`.
pub(crate) fn expected_line(scenario: &Scenario, signal: &Signal) -> String {
    let frequency = FCH1_MHZ + FOFF_MHZ * signal.channel;
    let Signal { channel, drift_hz_s, snr } = signal;
    format!("{},{drift_hz_s},{snr},{frequency:.9},{channel}\n", scenario.name)
}

/// Parses the signals of the observation `name` from `expected.csv`.
pub(crate) fn parse_signals(table: &str, name: &str) -> Result<Vec<Signal>, CheckError> {
    let has_name = |line: &&str| line.starts_with(name);
    let lines =
        table.lines().filter(has_name).map(|line| line.split_once(',').unwrap_or_default().1);
    lines.enumerate().map(|(index, line)| parse(index + 1, line)).collect()
}

/// Parses a `hits.csv`.
pub(crate) fn parse_hits(table: &str) -> Result<Vec<Signal>, CheckError> {
    table.lines().enumerate().skip(1).map(|(index, line)| parse(index + 1, line)).collect()
}

/// Parses a line of the form `drift,snr,frequency,channel`.
fn parse(number: usize, line: &str) -> Result<Signal, CheckError> {
    let values: Result<Vec<f64>, _> = line.split(',').map(str::parse).collect();
    match values.as_deref() {
        Ok(&[drift_hz_s, snr, _frequency, channel]) => Ok(Signal { channel, drift_hz_s, snr }),
        _ => Err(CheckError::Line(number)),
    }
}

/// Checks that signals and hits correspond one to one.
pub(crate) fn compare(signals: &[Signal], hits: &[Signal]) -> Result<(), CheckError> {
    let mut unexplained = hits.to_vec();
    for signal in signals {
        let hit = unexplained.iter().position(|hit| matches(signal, hit));
        unexplained.remove(hit.ok_or(CheckError::Missed(*signal))?);
    }
    unexplained.first().map_or(Ok(()), |hit| Err(CheckError::Spurious(*hit)))
}

fn matches(signal: &Signal, hit: &Signal) -> bool {
    (signal.channel - hit.channel).abs() <= CHANNEL_TOLERANCE
        && (signal.drift_hz_s - hit.drift_hz_s).abs() <= DRIFT_TOLERANCE_HZ_S
        && hit.snr >= signal.snr * SNR_FRACTION_MIN
}

#[cfg(test)]
mod tests {
    use super::*;

    const SIGNAL: Signal = Signal { channel: 100.0, drift_hz_s: 0.5, snr: 30.0 };

    #[test]
    fn a_near_hit_matches() {
        let hit = Signal { channel: 101.0, drift_hz_s: 0.48, snr: 21.0 };
        assert_eq!(compare(&[SIGNAL], &[hit]), Ok(()));
    }

    #[test]
    fn missed_signals_and_spurious_hits_are_reported() {
        assert_eq!(compare(&[SIGNAL], &[]), Err(CheckError::Missed(SIGNAL)));
        assert_eq!(compare(&[], &[SIGNAL]), Err(CheckError::Spurious(SIGNAL)));
        assert_eq!(compare(&[SIGNAL], &[SIGNAL, SIGNAL]), Err(CheckError::Spurious(SIGNAL)));
    }

    #[test]
    fn tables_are_read() {
        let expected = "file,a,b,c,d\nx.fil,0.5,30,8419.2,100\ny.fil,1,2,3,4\n";
        assert_eq!(parse_signals(expected, "x.fil"), Ok(vec![SIGNAL]));
        assert_eq!(parse_hits("a,b,c,d\n0.5,30,8419.2,100\n"), Ok(vec![SIGNAL]));
        assert_eq!(parse_hits("a,b,c,d\n0.5,30\n"), Err(CheckError::Line(2)));
    }
}

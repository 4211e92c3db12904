//! Small text files in the data folder that carry statistics and commands across restarts.
//!
//! ```text
//! diary         2026-11-26 18720000 donated        milliseconds spent computing
//!               2026-11-26 10800000 rule:battery   milliseconds spent waiting, by reason
//!               2026-11-26 74880000 cores          milliseconds summed over all cores
//!               2026-11-26 374400000 energy        millijoules
//!               2026-11-26 7340032 moved           bytes sent and received
//!               2026-11-26 5242880 given           of which sent to peers
//!               2026-11-26 1048576 taken           of which received from peers
//! budget        DATE ELAPSED_MS TRANSFERRED_BYTES WRITTEN_BYTES MONTH_BYTES
//! availability  TIME_MS NUMBER…                    see `core::worker::availability`
//! wish          pause | finish | snooze UNTIL_MS   the owner's last command
//! credit        31000000                           in millionths
//! ahead         60000                              milliseconds beyond the project's share
//! remote        on | paused                        remote control is allowed, or has paused it
//! joined-address  manyhands://HOST:PORT/#KEY       the project's invite, without its token
//! program-ids   9f2c01d47be3a655                   ids of the project's files in `modules/`
//! ```
//!
//! None of these files is essential: unreadable data is skipped, and write errors are only logged.

use std::fs;
use std::path::PathBuf;

use jiff::civil::Date;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::worker::availability::{Availability, Numbers};
use manyhands_core::worker::energy::Energy;
use manyhands_core::worker::governor::hours::Day;
use manyhands_core::worker::governor::tally::{DayTally, Exchanged, Tally, Use};
use manyhands_core::worker::governor::{ControlCommand, Spent};
use manyhands_proto::invite::Invite;

use crate::clock;

/// Larger files are ignored. Even the full history is smaller.
const BYTES_MAX: u64 = 16 << 20;

/// Caps a restored snooze, in case the clock has changed.
const SNOOZE_MAX: Span = Span::hours(31 * 24);

/// A file in `modules/` starts with this many hex digits of the digest that it is derived from.
pub(crate) const PROGRAM_ID_CHARS: usize = 16;
/// More than `modules/` holds.
const PROGRAMS_MAX: usize = 512;

const DONATED: &str = "donated";
const CORES: &str = "cores";
const ENERGY: &str = "energy";
const TRANSFERRED: &str = "moved";
const SENT: &str = "given";
const RECEIVED: &str = "taken";

/// Reads and writes the state files in one folder.
#[derive(Clone, Debug)]
pub(crate) struct StateFiles {
    folder: PathBuf,
}

impl StateFiles {
    pub(crate) fn new(folder: PathBuf) -> Self {
        Self { folder }
    }

    pub(crate) fn read_tally(&self) -> Tally {
        parse_tally(&self.text("diary"))
    }

    pub(crate) fn read_command(&self) -> ControlCommand {
        parse_command(&self.text("wish"), clock::now())
    }

    fn text(&self, name: &str) -> String {
        let path = self.folder.join(name);
        let is_small = path.metadata().is_ok_and(|metadata| metadata.len() <= BYTES_MAX);
        if is_small { fs::read_to_string(&path).unwrap_or_default() } else { String::new() }
    }

    pub(crate) fn write_tally(&self, tally: &Tally) {
        let text = tally.days().map(|(day, tally)| format_day(day, tally)).collect::<String>();
        self.replace("diary", &text);
    }

    pub(crate) fn write_command(&self, command: ControlCommand) {
        let text = match command {
            ControlCommand::Pause => "pause\n".to_owned(),
            ControlCommand::Snooze(span) => format!("snooze {}\n", clock::now().plus(span).0),
            ControlCommand::Finish => "finish\n".to_owned(),
            ControlCommand::Resume => String::new(),
        };
        self.replace("wish", &text);
    }

    pub(crate) fn read_remote(&self) -> RemoteState {
        let is_held = matches!(self.read_command(), ControlCommand::Pause | ControlCommand::Finish);
        match self.text("remote").trim() {
            "in effect" if is_held => RemoteState::InEffect,
            "on" | "in effect" => RemoteState::On,
            _ => RemoteState::Off,
        }
    }

    pub(crate) fn write_remote(&self, state: RemoteState) {
        let text = match state {
            RemoteState::Off => "",
            RemoteState::On => "on\n",
            RemoteState::InEffect => "in effect\n",
        };
        self.replace("remote", text);
    }

    pub(crate) fn read_credit(&self) -> Option<u64> {
        self.text("credit").trim().parse().ok()
    }

    pub(crate) fn write_credit(&self, credit_micro: u64) {
        self.replace("credit", &format!("{credit_micro}\n"));
    }

    pub(crate) fn read_address(&self) -> Option<Invite> {
        self.text("joined-address").trim().parse().ok()
    }

    /// Omits the token: it may be shared with other machines, and an enrolled host needs none.
    pub(crate) fn write_address(&self, invite: &Invite) {
        let address = invite.with_token(None);
        if self.read_address().as_ref() != Some(&address) {
            self.replace("joined-address", &format!("{address}\n"));
        }
    }

    pub(crate) fn read_programs(&self) -> Vec<String> {
        self.text("program-ids").lines().map(str::to_owned).collect()
    }

    /// Records that the project uses the files in `modules/` that are derived from these digests.
    pub(crate) fn add_programs(&self, digests: &[Digest]) {
        let mut ids = self.read_programs();
        let new = digests.iter().map(|it| format!("{:.PROGRAM_ID_CHARS$}", it.to_string()));
        let new: Vec<String> = new.filter(|id| !ids.contains(id)).collect();
        if !new.is_empty() {
            ids.extend(new);
            self.replace("program-ids", &ids[ids.len().saturating_sub(PROGRAMS_MAX)..].join("\n"));
        }
    }

    pub(crate) fn forget_programs(&self) {
        self.replace("program-ids", "");
    }

    /// How much CPU time the project had received beyond its fair share.
    pub(crate) fn read_lead(&self) -> Span {
        Span(self.text("ahead").trim().parse().unwrap_or(0))
    }

    pub(crate) fn write_lead(&self, lead: Span) {
        self.replace("ahead", &format!("{}\n", lead.0));
    }

    /// The saved usage of the daily budgets.
    pub(crate) fn read_usage(&self) -> Option<Spent> {
        parse_usage(&self.text("budget"))
    }

    pub(crate) fn write_usage(&self, usage: Spent) {
        let Spent { lasted, moved_bytes, written_bytes, month_bytes, .. } = usage;
        let Some(date) = date(usage.day) else { return };
        self.replace(
            "budget",
            &format!("{date} {} {moved_bytes} {written_bytes} {month_bytes}\n", lasted.0),
        );
    }

    pub(crate) fn read_availability(&self) -> Availability {
        let saved = parse_availability(&self.text("availability"));
        saved.map_or_else(Availability::default, |(at, numbers)| {
            Availability::recall(&numbers, clock::now().since(at))
        })
    }

    pub(crate) fn write_availability(&self, availability: &Availability) {
        let numbers = availability.numbers().map(|number| format!(" {number}")).concat();
        self.replace("availability", &format!("{}{numbers}\n", clock::now().0));
    }

    fn replace(&self, name: &str, text: &str) {
        let path = self.folder.join(name);
        let new = self.folder.join(format!("{name}.new"));
        if let Err(error) = fs::write(&new, text).and_then(|()| fs::rename(&new, &path)) {
            tracing::warn!(%error, path = %path.display(), "cannot save worker state to disk");
        }
    }
}

/// Whether the owner allows remote control.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RemoteState {
    Off,
    On,
    /// It is allowed, and has caused the current pause or finish.
    InEffect,
}

fn parse_command(text: &str, now: Timestamp) -> ControlCommand {
    let mut fields = text.split_whitespace();
    match (fields.next(), fields.next().and_then(|until| until.parse().ok())) {
        (Some("pause"), _) => ControlCommand::Pause,
        (Some("finish"), _) => ControlCommand::Finish,
        (Some("snooze"), Some(until)) => {
            ControlCommand::Snooze(Timestamp(until).since(now).min(SNOOZE_MAX))
        }
        _ => ControlCommand::Resume,
    }
}

fn parse_usage(text: &str) -> Option<Spent> {
    let mut fields = text.split_whitespace();
    let day = parse_day(fields.next()?)?;
    let mut number = || fields.next()?.parse().ok();
    let lasted = Span(number()?);
    let moved_bytes = number()?;
    let written_bytes = number()?;
    let month_bytes = number().unwrap_or(moved_bytes);
    Some(Spent { day, lasted, moved_bytes, written_bytes, month_bytes })
}

fn parse_availability(text: &str) -> Option<(Timestamp, Numbers)> {
    let mut numbers = text.split_whitespace().map(str::parse);
    let at = Timestamp(numbers.next()?.ok()?);
    let numbers = numbers.collect::<Result<Vec<u64>, _>>().ok()?;
    Some((at, numbers.try_into().ok()?))
}

fn format_day(day: Day, tally: &DayTally) -> String {
    let Some(date) = date(day) else { return String::new() };
    let spans = tally.spans().map(|(usage, span)| match usage {
        Use::Donated => format!("{date} {} {DONATED}\n", span.0),
        Use::Waited(reason) => format!("{date} {} {reason}\n", span.0),
    });
    let Exchanged { given_bytes, taken_bytes } = tally.exchanged();
    let sums = [
        (tally.core_time().0, CORES),
        (tally.energy().0, ENERGY),
        (tally.moved_bytes(), TRANSFERRED),
        (given_bytes, SENT),
        (taken_bytes, RECEIVED),
    ];
    let sums = sums.map(|(sum, code)| format!("{date} {sum} {code}\n"));
    spans.chain(sums).collect()
}

fn parse_tally(text: &str) -> Tally {
    let mut tally = Tally::default();
    for line in text.lines() {
        let Some((day, span, code)) = parse_line(line) else { continue };
        let mut day_tally = tally.day(day).cloned().unwrap_or_default();
        match code {
            CORES => day_tally.add_core_time(span),
            ENERGY => day_tally.add_cost(Energy(span.0), 0),
            TRANSFERRED => day_tally.add_cost(Energy(0), span.0),
            SENT => day_tally.add_exchanged(Exchanged { given_bytes: span.0, taken_bytes: 0 }),
            RECEIVED => day_tally.add_exchanged(Exchanged { given_bytes: 0, taken_bytes: span.0 }),
            DONATED => day_tally.add(Use::Donated, span),
            reason => match reason.parse() {
                Ok(reason) => day_tally.add(Use::Waited(reason), span),
                Err(_) => continue,
            },
        }
        tally.recall(day, day_tally); // restores a saved day
    }
    tally
}

/// The code is the rest of the line, because rule names may contain spaces.
fn parse_line(line: &str) -> Option<(Day, Span, &str)> {
    let mut parts = line.splitn(3, ' ');
    let date = parts.next()?;
    let ms = parts.next()?;
    let code = parts.next()?;
    Some((parse_day(date)?, Span(ms.parse().ok()?), code))
}

fn parse_day(date: &str) -> Option<Day> {
    let elapsed = date.parse::<Date>().ok()?.since(Date::constant(1970, 1, 1)).ok()?;
    Some(Day(elapsed.get_days()))
}

/// Converts a day number to a calendar date.
pub(crate) fn date(day: Day) -> Option<Date> {
    Date::constant(1970, 1, 1).checked_add(jiff::Span::new().try_days(day.0).ok()?).ok()
}

#[cfg(test)]
mod tests {
    use manyhands_core::worker::governor::reason::Reason;

    use super::*;

    #[test]
    fn tally_and_command_round_trip() {
        let folder = tempfile::tempdir().unwrap();
        let files = StateFiles::new(folder.path().to_owned());
        assert_eq!(
            (files.read_tally(), files.read_command()),
            (Tally::default(), ControlCommand::Resume)
        );
        let mut today = DayTally::default();
        today.add(Use::Donated, Span::hours(5));
        today.add(Use::Waited(Reason::Rule("two words".into())), Span::hours(3));
        today.add(Use::Waited(Reason::InUse), Span(1));
        today.add_core_time(Span::hours(20));
        today.add_cost(Energy(360_000_000), 7 << 20);
        today.add_exchanged(Exchanged { given_bytes: 5 << 20, taken_bytes: 1 << 20 });
        let mut tally = Tally::default();
        tally.recall(Day(20_783), today);
        tally.recall(Day(-1), DayTally::default());
        files.write_tally(&tally);
        files.write_command(ControlCommand::Pause);
        assert_eq!((files.read_tally(), files.read_command()), (tally, ControlCommand::Pause));
        assert!(files.text("diary").contains("2026-11-26 18000000 donated\n"));
        files.write_command(ControlCommand::Finish);
        assert_eq!(files.read_command(), ControlCommand::Finish);
        files.write_command(ControlCommand::Resume);
        assert_eq!(files.read_command(), ControlCommand::Resume);
    }

    #[test]
    fn budget_usage_round_trips() {
        let folder = tempfile::tempdir().unwrap();
        let files = StateFiles::new(folder.path().to_owned());
        assert_eq!(files.read_usage(), None);
        let usage = Spent {
            month_bytes: 9 << 30,
            day: Day(20_783),
            lasted: Span::hours(7),
            moved_bytes: u64::MAX,
            written_bytes: 5,
        };
        files.write_usage(usage);
        assert_eq!(files.read_usage(), Some(usage));
        for text in ["", "2026-11-26 7 8", "2026-11-26 7 8 -9", "today 7 8 9"] {
            assert_eq!(parse_usage(text), None, "{text}");
        }
    }

    #[test]
    fn availability_round_trips() {
        let folder = tempfile::tempdir().unwrap();
        let files = StateFiles::new(folder.path().to_owned());
        assert_eq!(files.read_availability(), Availability::default());
        let mut availability = Availability::default();
        availability.note(Span::hours(30), true);
        files.write_availability(&availability);
        let (at, numbers) = parse_availability(&files.text("availability")).unwrap();
        assert!(at <= clock::now());
        assert_eq!(numbers, availability.numbers());
        for text in ["", "5", "5 6 7", &"1 ".repeat(99)] {
            assert_eq!(parse_availability(text), None, "{text}");
        }
    }

    #[test]
    fn invalid_lines_are_skipped() {
        let text = "2026-11-26 60000 donated\n\nyesterday 5 donated\n2026-11-26 -1 donated\n\
                    2026-11-26 7 unknown\n2026-02-30 7 donated\n2026-11-26 5";
        let tally = parse_tally(text);
        assert_eq!(tally.days().count(), 1);
        assert_eq!(tally.day(Day(20_783)).unwrap().total(), Span::minutes(1));
    }

    #[test]
    fn snooze_keeps_its_deadline_across_restarts() {
        let now = Timestamp(1_000_000);
        assert_eq!(parse_command("snooze 1060000", now), ControlCommand::Snooze(Span::minutes(1)));
        assert_eq!(parse_command("snooze 5", now), ControlCommand::Snooze(Span::ZERO));
        assert_eq!(parse_command("snooze 99999999999999", now), ControlCommand::Snooze(SNOOZE_MAX));
        assert_eq!(parse_command("snooze soon", now), ControlCommand::Resume);
    }
}

//! Recursive-descent parser for rules.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::error::{Problem, RuleError};
use super::token::{Kind, Token, tokens};
use super::{Action, CONDITIONS_MAX, Condition, Rule, Side, Test, Threshold};
use crate::base::limits::NAME_BYTES_MAX;
use crate::worker::governor::hours::{DAYS, Days, Hours, Minute, Window};
use crate::worker::governor::limits::Cores;
use crate::worker::governor::reading::{Fact, Gauge, Name};

/// Words that may follow a number without a unit.
const AFTER_QUANTITY: [&str; 6] = ["and", "or", "until", "pause", "use", "no"];

/// Maximum core count in a rule.
const CORES_MAX: i64 = 4_096;

impl Rule {
    /// Parses a rule. `sensors` are the names of the configured custom sensors.
    ///
    /// # Errors
    /// If the text is not a valid rule.
    pub fn parse(name: &str, text: &str, sensors: &BTreeSet<Name>) -> Result<Self, RuleError> {
        let mut parser = Parser { tokens: tokens(text)?, at: 0, sensors };
        parser.word("when", "`when`")?;
        let mut conditions = vec![parser.condition()?];
        while parser.eat("and") {
            if conditions.len() == CONDITIONS_MAX {
                return Err(parser.peek().error(Problem::TooMany(CONDITIONS_MAX)));
            }
            conditions.push(parser.condition()?);
        }
        let action = parser.action()?;
        if parser.is_at("until") {
            parser.until(&mut conditions)?;
        }
        if parser.peek().kind != Kind::End {
            return Err(parser.expected("the end of the rule"));
        }
        let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
        Ok(Self { name: Arc::from(name), text, conditions, action })
    }
}

struct Parser<'a> {
    tokens: Vec<Token>,
    at: usize,
    sensors: &'a BTreeSet<Name>,
}

impl Parser<'_> {
    /// The next token. The parser never advances past the final [`Kind::End`].
    fn peek(&self) -> &Token {
        &self.tokens[self.at]
    }

    fn advance(&mut self) {
        self.at = (self.at + 1).min(self.tokens.len() - 1);
    }

    fn expected(&self, wanted: &'static str) -> RuleError {
        self.peek().error(Problem::Expected { found: self.peek().describe(), wanted })
    }

    fn is_at(&self, expected: &str) -> bool {
        self.peek().word() == Some(expected)
    }

    fn eat(&mut self, expected: &str) -> bool {
        let is_at = self.is_at(expected);
        if is_at {
            self.advance();
        }
        is_at
    }

    fn word(&mut self, expected: &str, wanted: &'static str) -> Result<(), RuleError> {
        if self.eat(expected) { Ok(()) } else { Err(self.expected(wanted)) }
    }

    /// Consumes all of the space-separated `words`, or nothing.
    fn eat_phrase(&mut self, words: &str) -> bool {
        let start_index = self.at;
        let all = words.split(' ').all(|word| self.eat(word));
        if !all {
            self.at = start_index;
        }
        all
    }

    fn eat_symbol(&mut self, symbol: char) -> bool {
        let is_at = self.peek().kind == Kind::Symbol(symbol);
        if is_at {
            self.advance();
        }
        is_at
    }

    fn condition(&mut self) -> Result<Condition, RuleError> {
        let test = self.test()?;
        let or_unknown = self.eat("or");
        if or_unknown {
            self.word("unknown", "`unknown`")?;
        }
        Ok(Condition { test, or_unknown })
    }

    fn test(&mut self) -> Result<Test, RuleError> {
        let negated = self.eat("not");
        if let Some(fact) = self.fact()? {
            return Ok(Test::Fact { fact, negated });
        }
        if let Some(hours) = self.hours()? {
            return Ok(Test::During { hours, negated });
        }
        let start = self.peek().clone();
        match self.gauge()? {
            Some(_) if negated => {
                let wanted = "a state, a day or a time (`not` cannot precede a sensor)";
                Err(start.error(Problem::Expected { found: start.describe(), wanted }))
            }
            Some(gauge) => self.threshold(gauge).map(Test::Threshold),
            None => Err(match start.word() {
                Some(word) => start.error(Problem::UnknownSensor(word.to_owned())),
                None => self.expected("a sensor, a state, a day or a time"),
            }),
        }
    }

    fn fact(&mut self) -> Result<Option<Fact>, RuleError> {
        if self.eat("program") {
            let fact = Fact::Program(self.name("the program's name in quotation marks")?);
            return self.word("runs", "`runs`").map(|()| Some(fact));
        }
        Ok(Fact::ALL.into_iter().find(|fact| self.eat_phrase(&fact.to_string())))
    }

    fn gauge(&mut self) -> Result<Option<Gauge>, RuleError> {
        if self.eat("sensor") {
            let name_token = self.peek().clone();
            let name = self.name("the sensor's name in quotation marks")?;
            if !self.sensors.contains(&name) {
                return Err(name_token.error(Problem::NoSuchSensor(name.to_string())));
            }
            return Ok(Some(Gauge::Sensor(name)));
        }
        Ok(Gauge::ALL.into_iter().find(|gauge| self.eat_phrase(&gauge.to_string())))
    }

    fn name(&mut self, wanted: &'static str) -> Result<Name, RuleError> {
        let Kind::Quoted(name) = &self.peek().kind else { return Err(self.expected(wanted)) };
        let has_length = (1..=NAME_BYTES_MAX).contains(&name.len());
        if !has_length || name.chars().any(char::is_control) {
            return Err(self.peek().error(Problem::Name));
        }
        let name = Arc::from(name.as_str());
        self.advance();
        Ok(name)
    }

    fn side(&mut self) -> Result<Side, RuleError> {
        if self.eat_symbol('>') {
            return Ok(Side::Above);
        }
        if self.eat_symbol('<') {
            return Ok(Side::Below);
        }
        Err(self.expected("`>` or `<`"))
    }

    fn threshold(&mut self, gauge: Gauge) -> Result<Threshold, RuleError> {
        let side = self.side()?;
        let number = self.peek().clone();
        let at = self.quantity(&gauge)?;
        let (min, max) = gauge.scale().bounds;
        let (min, max) = (min * 1_000, max * 1_000);
        // Cap the margin at half the threshold, so that a small threshold can still release.
        let margin = gauge.scale().margin.min(at.abs() / 2);
        let (is_never, release_at) = match side {
            Side::Above => (at >= max, (at - margin).max(min)),
            Side::Below => (at <= min, (at + margin).min(max)),
        };
        if is_never {
            return Err(number.error(Problem::Never { gauge }));
        }
        Ok(Threshold { gauge, side, at, release_at })
    }

    /// Parses a number and its unit, into thousandths of the gauge's base unit.
    fn quantity(&mut self, gauge: &Gauge) -> Result<i64, RuleError> {
        let start = self.peek().clone();
        let is_negative = self.eat_symbol('-');
        let Kind::Number(number) = self.peek().kind else { return Err(self.expected("a number")) };
        self.advance();
        let scale = gauge.scale();
        let unit = self.peek().word().filter(|word| !AFTER_QUANTITY.contains(word));
        let unit = unit.unwrap_or_default().to_owned();
        let Some((_, factor)) = scale.units.iter().find(|(known, _)| *known == unit) else {
            let found = if unit.is_empty() { "no unit".to_owned() } else { self.peek().describe() };
            return Err(self.peek().error(Problem::Unit { found, gauge: gauge.clone() }));
        };
        if !unit.is_empty() {
            self.advance();
        }
        let (min, max) = scale.bounds;
        let value = number.saturating_mul(*factor) * if is_negative { -1 } else { 1 };
        if (min * 1_000..=max * 1_000).contains(&value) {
            return Ok(value);
        }
        Err(start.error(Problem::Bounds { gauge: gauge.clone() }))
    }

    fn hours(&mut self) -> Result<Option<Hours>, RuleError> {
        let mut windows = Vec::new();
        while let Some(window) = self.window()? {
            windows.push(window);
            if !self.eat_symbol(',') {
                return Ok(Some(Hours(windows)));
            }
            if windows.len() == CONDITIONS_MAX {
                return Err(self.peek().error(Problem::TooMany(CONDITIONS_MAX)));
            }
        }
        if windows.is_empty() { Ok(None) } else { Err(self.expected("a day or a time")) }
    }

    fn window(&mut self) -> Result<Option<Window>, RuleError> {
        let mut days = Days::NONE;
        while let Some(from) = self.day() {
            let to = if self.eat_symbol('-') {
                self.day()
                    .ok_or_else(|| self.expected("a day: mon, tue, wed, thu, fri, sat, sun"))?
            } else {
                from
            };
            days = days.with(from, to);
        }
        let Kind::Time(from) = self.peek().kind else {
            let (from, to) = (Minute(0), Minute(1440));
            return Ok((days != Days::NONE).then_some(Window { days, from, to }));
        };
        let start = self.peek().clone();
        self.advance();
        if !self.eat_symbol('-') {
            return Err(self.expected("`-` and an end time"));
        }
        let Kind::Time(to) = self.peek().kind else {
            return Err(self.expected("an end time, such as 06:00"));
        };
        self.advance();
        if from == to {
            return Err(start.error(Problem::EmptyWindow(from.to_string())));
        }
        let days = if days == Days::NONE { Days::ALL } else { days };
        Ok(Some(Window { days, from, to }))
    }

    fn day(&mut self) -> Option<usize> {
        (0..DAYS.len()).find(|day| self.eat(DAYS[*day]))
    }

    fn action(&mut self) -> Result<Action, RuleError> {
        if self.eat("pause") {
            return Ok(Action::Pause);
        }
        if self.eat("no") {
            return self.word("network", "`network`").map(|()| Action::NoNetwork);
        }
        if !self.eat("use") {
            return Err(self.expected("`and`, `pause`, `use` or `no network`"));
        }
        let number = self.peek().clone();
        let Kind::Number(thousandths) = number.kind else { return Err(self.expected("a number")) };
        self.advance();
        let whole_number = |what, most| {
            let problem = Problem::Count { what, least: 1, most };
            let count = thousandths / 1_000;
            let is_valid = thousandths % 1_000 == 0 && (1..=most).contains(&count);
            if is_valid { Ok(count) } else { Err(number.error(problem)) }
        };
        if self.eat("core") || self.eat("cores") {
            let count = u32::try_from(whole_number("cores", CORES_MAX)?).unwrap_or(u32::MAX);
            return Ok(Action::Use(Cores::Count(count)));
        }
        self.word("%", "`cores` or `%`")?;
        self.word("of", "`of cores` or `of cpu`")?;
        let percent = u8::try_from(whole_number("the percentage", 100)?).unwrap_or(100);
        if self.eat("cores") {
            return Ok(Action::Use(Cores::Percent(percent)));
        }
        self.word("cpu", "`cores` or `cpu`").map(|()| Action::CpuPercent(percent))
    }

    /// Parses an `until` clause, and applies it to the rule's only comparison.
    fn until(&mut self, conditions: &mut [Condition]) -> Result<(), RuleError> {
        let until = self.peek().clone();
        self.advance();
        let thresholds = conditions.iter_mut().filter_map(|condition| match &mut condition.test {
            Test::Threshold(threshold) => Some(threshold),
            Test::Fact { .. } | Test::During { .. } => None,
        });
        let mut thresholds: Vec<&mut Threshold> = thresholds.collect();
        let [threshold] = thresholds.as_mut_slice() else {
            return Err(until.error(Problem::UntilWhat(thresholds.len())));
        };
        let start = self.peek().clone();
        let side = self.side()?;
        let release_at = self.quantity(&threshold.gauge)?;
        let (min, max) = threshold.gauge.scale().bounds;
        // `first` is the first value that satisfies the `until` clause.
        let (is_valid_release, first) = match threshold.side {
            Side::Above => (side == Side::Below && release_at <= threshold.at, release_at - 1),
            Side::Below => (side == Side::Above && release_at >= threshold.at, release_at + 1),
        };
        if !is_valid_release {
            let (side, other) = match threshold.side {
                Side::Above => ('>', '<'),
                Side::Below => ('<', '>'),
            };
            let at = format_value(threshold.at, &threshold.gauge);
            return Err(start.error(Problem::WrongSide { side, at, other }));
        }
        if !(min * 1_000..=max * 1_000).contains(&first) {
            return Err(start.error(Problem::Never { gauge: threshold.gauge.clone() }));
        }
        threshold.release_at = first;
        Ok(())
    }
}

/// Formats a gauge's value in its base unit.
pub(in crate::worker::governor) fn format_value(thousandths: i64, gauge: &Gauge) -> String {
    let (unit, _) = gauge.scale().units[0];
    let sign = if thousandths < 0 { "-" } else { "" };
    let (whole, rest) = (thousandths.unsigned_abs() / 1_000, thousandths.unsigned_abs() % 1_000);
    let fraction = if rest == 0 { String::new() } else { format!(".{rest:03}") };
    let fraction = fraction.trim_end_matches('0');
    let space = if unit.is_empty() { "" } else { " " };
    format!("{sign}{whole}{fraction}{space}{unit}")
}

//! Formats a report as text, for the command line and the snapshot tests.

use std::fmt;

use manyhands_core::credit::MicroCredits;

use super::{PopulationReport, Report, RunEffort, Units, ratio};
use crate::interval::Interval;

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Units { total, done, wrong, failed, spoilt: unresolved, .. } = self.units;
        writeln!(f, "{}", self.title)?;
        writeln!(f, "units     {done} done, {failed} failed, {unresolved} unresolved, of {total}")?;
        writeln!(f, "wrong     {wrong} accepted, error rate {}", Interval::wilson(wrong, done))?;
        let results = self.replicas_per_unit();
        let leases = ratio(self.replicas.leased, total);
        writeln!(f, "replicas  {results:.3} results and {leases:.3} leases per unit")?;
        writeln!(f, "duration  {}", self.took)?;
        writeln!(f, "wasted    {:.2} % of honest work", 100.0 * self.wasted())?;
        for population in &self.populations {
            write_population(population, f)?;
        }
        if self.disputes.ended > 0 {
            writeln!(f, "disputes  {}", self.disputes)?;
        }
        let RunEffort { events, commands, messages, messages_lost, crashes, checks } = self.effort;
        write!(f, "run       events {events}, commands {commands}, ")?;
        writeln!(f, "coordinator crashes {crashes}, store checks {checks}")?;
        writeln!(f, "messages  {messages} sent, {messages_lost} lost")
    }
}

fn write_population(population: &PopulationReport, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    let PopulationReport { name, hosts, identities, suspended, valid, lies, .. } = population;
    let hours = population.spent_ms as f64 / 3_600_000.0;
    write!(f, "hosts     {name}: count {hosts}, identities {identities}, suspended {suspended}")?;
    write!(f, "; results {}, valid {valid}", population.answered)?;
    write!(f, "; {hours:.1} h of work, {} credits", MicroCredits(population.credit))?;
    if *lies > 0 {
        write!(f, "; wrong results {lies}, accepted {}", population.valid_lies)?;
    }
    if population.self_assigned() > 0 {
        write!(
            f,
            "; self-assigned units {}, refused {}",
            population.self_assigned(),
            population.claims_refused()
        )?;
    }
    writeln!(f)
}

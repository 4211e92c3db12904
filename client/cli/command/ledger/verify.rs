//! `manyhands ledger verify`: verify an exported ledger offline.

use std::cmp::Reverse;
use std::path::PathBuf;

use clap::Args;
use manyhands::ledger::{self, Verified};
use manyhands_console::failure::Failure;
use manyhands_core::credit::ledger::Account;
use manyhands_proto::identity::PublicKey;

use crate::context::Context;
use crate::plural::counted;
use crate::signer::Signer;

/// Maximum number of volunteers and of hosts to list, by descending credit.
const LISTED_MAX: usize = 20;

/// Verify an exported ledger without a coordinator, and show the credit totals
///
/// Fails with the first invalid line if a row was changed, removed, moved or added, if a replica
/// was credited twice, or if the last line is not signed.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands ledger verify ledger.jsonl")]
pub(crate) struct Verify {
    /// The exported file
    file: PathBuf,
    /// Require this signing key, as it appears after `#` in an invite [default: accept any key, and
    /// show it]
    #[arg(long)]
    key: Option<PublicKey>,
}

impl Verify {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let (file, path) = (self.file.display(), self.file.clone());
        let result = tokio::task::spawn_blocking(move || ledger::verify(&path)).await;
        let verified = result.map_err(Failure::failed)?;
        let verified = verified.map_err(|error| Failure::bad_input(format!("{file}: {error}")))?;
        let signer = Signer::identify(context, verified.signer, self.key, &self.file)?;
        let terminal = context.terminal;
        let rows = counted(verified.head.rows, "row");
        terminal.line(&format!("verified {file}: {rows}, none missing or changed, {signer}"))?;
        terminal.line(
            "The coordinator has signed these rows, and cannot alter them unnoticed.\nTo check \
             that other users got the same ledger, compare this hash with theirs:",
        )?;
        terminal.line(&format!("hash {}", verified.head.chain))?;
        terminal.line("")?;
        print_tables(context, &verified)?;
        signer.warn_if_unknown(terminal);
        Ok(())
    }
}

fn print_tables(context: &Context, verified: &Verified) -> Result<(), Failure> {
    let volunteers = verified.replay.volunteers();
    let mut volunteers: Vec<_> = volunteers.into_iter().collect();
    volunteers.sort_by_key(|(id, account)| (Reverse(account.balance()), *id));
    let rows: Vec<Vec<String>> = volunteers
        .iter()
        .take(LISTED_MAX)
        .map(|(volunteer, account)| row([volunteer.to_string()], account))
        .collect();
    context.terminal.table(&["VOLUNTEER", "GRANTED", "REVOKED", "BALANCE"], &rows)?;
    context.terminal.line("")?;

    let mut hosts: Vec<_> = verified.replay.hosts().iter().collect();
    hosts.sort_by_key(|(id, (_, account))| (Reverse(account.balance()), **id));
    let rows: Vec<Vec<String>> = hosts
        .iter()
        .take(LISTED_MAX)
        .map(|(host, (volunteer, account))| row([host.to_string(), volunteer.to_string()], account))
        .collect();
    context.terminal.table(&["HOST", "VOLUNTEER", "GRANTED", "REVOKED", "BALANCE"], &rows)?;
    if hosts.len() > LISTED_MAX {
        context.terminal.note(&format!("showing the top {LISTED_MAX} of {} hosts", hosts.len()));
    }
    Ok(())
}

fn row<const N: usize>(names: [String; N], account: &Account) -> Vec<String> {
    let amounts = [account.granted, account.taken_back, account.balance()];
    names.into_iter().chain(amounts.map(|amount| amount.to_string())).collect()
}

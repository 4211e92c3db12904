//! Tests the slots' autogroup: the scheduling group that Linux creates for each session.

use std::fs;

use manyhands_test_support::slots::warm_slot;
use manyhands_worker::slots::{Priority, Slot};

/// Returns the name and the nice value of a process's autogroup.
fn autogroup(process: &str) -> Result<(String, i32), String> {
    let path = format!("/proc/{process}/autogroup");
    let text = fs::read_to_string(&path).map_err(|error| format!("{path}: {error}"))?;
    let (group, nice) = text.trim().split_once(" nice ").ok_or("this kernel has no autogroups")?;
    Ok((group.to_owned(), nice.parse().unwrap()))
}

fn slot_autogroup(slot: &Slot) -> (String, i32) {
    autogroup(&slot.process_id().unwrap().to_string()).unwrap()
}

#[tokio::main(flavor = "current_thread")]
pub(crate) async fn only_the_slot_session_is_reniced() -> Result<(), String> {
    let original = autogroup("self")?;
    let (lowest, _folder) = warm_slot(Priority::Lowest, None).await;
    let (group, nice) = slot_autogroup(&lowest);
    assert_eq!(nice, 19);
    // The test process is not a session leader, so the slot must leave its session unchanged.
    assert_ne!(group, original.0);
    assert_eq!(autogroup("self")?, original);
    let (inherited, _folder) = warm_slot(Priority::Inherited, None).await;
    assert_eq!(slot_autogroup(&inherited), original);
    Ok(())
}

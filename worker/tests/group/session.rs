//! The scheduler's groups: one for each session, if the kernel makes them.

use std::fs;

use manyhands_test_support::slots::warm_slot;
use manyhands_worker::slots::{Priority, Slot};

/// Which session the scheduler counts a process to, and how nice that is.
fn autogroup(process: &str) -> Result<(String, i32), String> {
    let path = format!("/proc/{process}/autogroup");
    let text = fs::read_to_string(&path).map_err(|error| format!("{path}: {error}"))?;
    let (group, nice) =
        text.trim().split_once(" nice ").ok_or("this kernel makes no such groups")?;
    Ok((group.to_owned(), nice.parse().unwrap()))
}

fn of(slot: &Slot) -> (String, i32) {
    autogroup(&slot.process_id().unwrap().to_string()).unwrap()
}

#[tokio::main(flavor = "current_thread")]
pub(crate) async fn a_slots_steps_back_and_the_persons_does_not() -> Result<(), String> {
    let own = autogroup("self")?;
    let (lowest, _folder) = warm_slot(Priority::Lowest, None).await;
    let (group, nice) = of(&lowest);
    assert_eq!(nice, 19);
    // This process did not begin its session: it is somebody else's, and left as it was.
    assert_ne!(group, own.0);
    assert_eq!(autogroup("self")?, own);
    let (inherited, _folder) = warm_slot(Priority::Inherited, None).await;
    assert_eq!(of(&inherited), own);
    Ok(())
}

//! Released types that the simulator no longer uses. They had no public methods.

/// The former queue of waiting hosts.
#[deprecated(note = "the simulator uses the coordinator's own queue")]
#[derive(Debug, Default)]
pub struct Line(());

/// The former poll timers of waiting hosts.
#[deprecated(note = "the simulator uses the coordinator's own queue")]
#[derive(Debug, Default)]
pub struct Looks(());

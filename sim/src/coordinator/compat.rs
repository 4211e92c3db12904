//! Released types that the simulator no longer uses. They had no public methods.

#[doc(hidden)]
#[deprecated(note = "the simulator uses the coordinator's own queue")]
#[derive(Debug, Default)]
pub struct Line(());

#[doc(hidden)]
#[deprecated(note = "the simulator uses the coordinator's own queue")]
#[derive(Debug, Default)]
pub struct Looks(());

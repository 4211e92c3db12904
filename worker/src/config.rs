//! The worker's settings: [`RawConfig`] as parsed from the file, and [`Config`] after validation.

mod bounds;
mod disk;
mod error;
pub(crate) mod form;
pub(crate) mod native;
mod policy;
mod project;
mod quantity;
mod raw;
mod resolved;
mod sharing;

pub use self::error::ConfigError;
pub use self::policy::{RawAllowance, RawLimits, RawRules, UsagePolicy};
pub use self::project::{PROJECTS_MAX, ProjectConfig, RawProject};
pub use self::raw::{Fault, RawConfig, RawPage, RawUpdate, Slots};
pub use self::resolved::Config;
pub use self::sharing::{Mode, RawSharing, Sharing};
#[doc(hidden)]
pub use self::{
    RawAllowance as WrittenAllowance, RawConfig as Written, RawLimits as WrittenLimits,
    RawPage as WrittenPage, RawProject as WrittenProject, RawRules as WrittenRules,
    RawSharing as WrittenSharing, RawUpdate as WrittenUpdate, UsagePolicy as Owner,
};

#[cfg(test)]
mod tests;

//! Prepares a [`Program`] for the optimising tier, which `sandbox/tier/TIER.md` describes.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::{Arc, PoisonError};

use manyhands_core::internal::tier::Profile;
use manyhands_prepare::internal::add_product_forms;
use manyhands_tier::context::RESERVED_BYTES;
pub use manyhands_tier::{CLANG, CLANG_ARGUMENTS, Callees, Object};

use crate::failure::HostError;
use crate::native::engine;
use crate::native::program::{module_error, verify};
use crate::native::race::Choice;
use crate::native::tier::{self, Code, Sampler};
use crate::{Program, Sandbox, SandboxError};

/// Whether this system and its processor can run optimised code.
#[must_use]
pub fn is_supported() -> bool {
    tier::is_supported()
}

/// A program that still lacks its optimised code.
#[derive(Debug)]
pub struct Bridged(Program);

/// The name of a bridged module in the code cache.
fn cache_key(digest: &[u8; 32], hot: &BTreeSet<u32>) -> [u8; 32] {
    let mut hasher = blake3::Hasher::new_derive_key("manyhands bridged module v1");
    hasher.update(digest);
    hot.iter().for_each(|function| _ = hasher.update(&function.to_le_bytes()));
    hasher.finalize().into()
}

impl Sandbox {
    /// Like [`Sandbox::new`], with guard regions that no address of optimised code can pass.
    ///
    /// # Errors
    /// The same as for [`Sandbox::new`].
    pub fn for_tier(cache: Option<&Path>) -> Result<Self, SandboxError> {
        const MEMORY_BYTES: u64 = 4 << 30;
        let mut config = engine::config();
        config.memory_reservation(MEMORY_BYTES).memory_may_move(false);
        config.memory_guard_size(RESERVED_BYTES - MEMORY_BYTES);
        Self::from_config(&config, cache)
    }

    /// Translates the `hot` functions of a prepared module. Returns their LLVM IR, and the rest of
    /// the program, which is also cached.
    ///
    /// # Errors
    /// As for [`Sandbox::load_prepared`], or if the tier does not support the module.
    pub fn translate(
        &self,
        digest: &[u8; 32],
        prepared: &[u8],
        (hot, callees): (&BTreeSet<u32>, Callees),
    ) -> Result<(String, Bridged), HostError> {
        verify(digest, prepared)?;
        let with_forms = add_product_forms(prepared).map_err(module_error)?;
        let translation =
            manyhands_tier::translate(with_forms.as_deref().unwrap_or(prepared), hot, callees);
        let manyhands_tier::Translation { ir, bridged } = translation.map_err(module_error)?;
        let module = self.compile(&cache_key(digest, hot), bridged)?;
        Ok((ir, Bridged(self.link(*digest, &module)?)))
    }

    /// Loads the program that [`translate`](Self::translate) has cached.
    ///
    /// # Errors
    /// If it is not in the cache.
    pub fn load_bridged(
        &self,
        digest: &[u8; 32],
        hot: &BTreeSet<u32>,
    ) -> Result<Bridged, HostError> {
        let module = self.cached(&cache_key(digest, hot));
        let module = module.ok_or_else(|| module_error("the optimised program is not cached"))?;
        self.link(*digest, &module).map(Bridged)
    }
}

impl Bridged {
    /// Adds the code that the compiler has made of the program's IR.
    ///
    /// Running the result executes `object`. A worker does that only in a sealed process.
    ///
    /// # Errors
    /// If `object` is invalid, or this machine cannot run it.
    pub fn with_code(self, object: &[u8]) -> Result<Program, HostError> {
        let Self(mut program) = self;
        let object = Object::link(object).map_err(module_error)?;
        program.code = Some(Arc::new(Code::load(object, program.instance_pre.module())?));
        program.race.lock().unwrap_or_else(PoisonError::into_inner).add(Choice::Optimised);
        Ok(program)
    }
}

impl Program {
    /// Makes the program's runs collect a profile, or stops that.
    pub fn set_sampled(&mut self, is_sampled: bool) {
        let new = || Sampler::new(self.instance_pre.module()).map(Arc::new);
        self.sampler = is_sampled.then(|| self.sampler.clone().or_else(new)).flatten();
    }

    /// The samples since the last call, or `None` if the program is not sampled.
    #[must_use]
    pub fn take_profile(&self) -> Option<Profile> {
        self.sampler.as_deref().map(Sampler::take_profile)
    }

    /// Fixes the forms of the steps, for tests. Bit `n % 64` of the first mask makes step `n` use
    /// the optimised code, and that of the second makes it multiply through doubles.
    pub fn set_schedule(&mut self, optimised: u64, doubles: u64) {
        self.schedule = Some([optimised, doubles]);
    }
}

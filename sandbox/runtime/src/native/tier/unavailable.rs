//! The tier's types on other systems, where none of them has a value.

use manyhands_core::internal::tier::Profile;
use manyhands_tier::Object;
use wasmtime::{Instance, Module, Store};

use crate::failure::{HostError, HostErrorKind};
use crate::native::store::StoreData;

pub(crate) const fn is_supported() -> bool {
    false
}

pub(crate) enum Code {}

impl Code {
    pub(crate) fn load(_: Object, _: &Module) -> Result<Self, HostError> {
        Err(HostError::new(HostErrorKind::Engine, "the optimising tier needs Linux on x86-64"))
    }
}

pub(crate) struct OptimisedRun<'a>(&'a Code);

impl<'a> OptimisedRun<'a> {
    pub(crate) const fn start(
        code: &'a Code,
        _: Instance,
        _: &mut Store<StoreData>,
    ) -> Option<Self> {
        Some(Self(code))
    }

    pub(crate) const fn step(&mut self, _: &mut Store<StoreData>) -> wasmtime::Result<Option<i32>> {
        match *self.0 {}
    }
}

pub(crate) enum Sampler {}

impl Sampler {
    pub(crate) const fn new(_: &Module) -> Option<Self> {
        None
    }

    pub(crate) const fn record_timings(&self, _: f64, _: f64) {
        match *self {}
    }

    pub(crate) const fn take_profile(&self) -> Profile {
        match *self {}
    }
}

pub(crate) struct Sampling<'a>(&'a Sampler);

impl<'a> Sampling<'a> {
    pub(crate) const fn start(sampler: &'a Sampler) -> Option<Self> {
        Some(Self(sampler))
    }

    pub(crate) const fn set_enabled(&self, _: bool) {
        match *self.0 {}
    }
}

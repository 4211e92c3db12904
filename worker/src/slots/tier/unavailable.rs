//! The tier's processes on other systems than Linux, where they cannot be isolated.

use std::convert::Infallible;
use std::fs::File;
use std::io;

use manyhands_proto::slot::v1;
use manyhands_sandbox::{Program, Sandbox};

use crate::isolation::IsolationLayer;
use crate::slots::command::RunSpec;
use crate::slots::process::ControlPipe;

#[derive(Debug)]
pub(crate) enum Broker {}

impl Broker {
    pub(crate) fn start(_: &ControlPipe) -> io::Result<Self> {
        Err(io::ErrorKind::Unsupported.into())
    }

    pub(crate) const fn allow(&self, _: &RunSpec) {
        match *self {}
    }
}

pub(crate) fn become_compiler(_: &v1::Optimise) -> io::Result<Infallible> {
    Err(io::ErrorKind::Unsupported.into())
}

pub(crate) fn seal(_: &v1::Setup, _: &File) -> io::Result<(Sandbox, Program, Vec<IsolationLayer>)> {
    Err(io::ErrorKind::Unsupported.into())
}

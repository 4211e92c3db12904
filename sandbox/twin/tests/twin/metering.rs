//! A prepared module's work count equals that of a naive counter, which counts every instruction.

mod comparison;
mod generator;
mod loops;
mod naive;
mod random;
mod smith_modules;
mod totals;

//! Turns exceptions in their older encoding (`try`, `catch`, `catch_all`, `delegate`, `rethrow`) into those of
//! WebAssembly 3.0 (`try_table`, `throw_ref`).
//!
//! Most compilers still write the older one, which few engines will keep. A module without it is left as it
//! is, and so is every function without it.
//!
//! ```text
//! try T                        block T                          ;; the label of the `try`
//!                                block (result U exnref)        ;; one for each clause, the last one first
//!                                  try_table T (catch_ref $tag 0)
//!   body                             body
//!                                  end
//!                                  br 1
//! catch $tag                     end
//!                                local.set $exception           ;; only if the clause throws it again
//!   … rethrow 0                  … local.get $exception  throw_ref
//! end                          end
//! ```
//!
//! A `delegate` becomes a `try_table` that branches to where its exceptions are to be thrown: into the body of
//! another `try`, which then has a block with a `throw_ref` behind it, or to the end of the function.
//!
//! Map: `plan` reads a function once, and knows then what its `try`s need; `write` writes it; `types` are what
//! the new blocks have.

mod plan;
mod types;
mod write;

use wasm_encoder::CodeSection;

use self::types::Types;
use crate::refusal::Refusal;
use crate::shape::{Shape, malformed};
use crate::splice;

/// Returns `wasm`, a valid module that declares `shape`, with all exceptions in the newer encoding; `None` if
/// they are already.
///
/// # Errors
/// If the types of its blocks are so many and so large that the module would grow beyond measure.
pub(crate) fn convert(wasm: &[u8], shape: &Shape<'_>) -> Result<Option<Vec<u8>>, Refusal> {
    let mut types = Types::new(shape);
    let mut code = CodeSection::new();
    let mut is_changed = false;
    for (function, body) in shape.own_functions() {
        match plan::read(body).map_err(|e| malformed(&e))? {
            Some(plan) => {
                is_changed = true;
                code.raw(&write::write(wasm, shape, (function, body), &plan, &mut types)?);
            }
            None => drop(code.raw(body.as_bytes())),
        }
    }
    is_changed.then(|| splice::replace(wasm, &[&types.section(wasm), &code])).transpose()
}

//! Converts legacy exception instructions (`try`, `catch`, `catch_all`, `delegate`, `rethrow`) to
//! those of WebAssembly 3.0 (`try_table`, `throw_ref`).
//!
//! Most compilers still emit the legacy encoding, which few engines will continue to support.
//! Functions that do not use it are copied unchanged.
//!
//! ```text
//! try T                        block T                          ;; the label of the `try`
//!                                block (result U exnref)        ;; one per clause, last one first
//!                                  try_table T (catch_ref $tag 0)
//!   body                             body
//!                                  end
//!                                  br 1
//! catch $tag                     end
//!                                local.set $exception           ;; only if the clause rethrows
//!   … rethrow 0                  … local.get $exception  throw_ref
//! end                          end
//! ```
//!
//! A `delegate` becomes a `try_table` that branches to an added `throw_ref`, either in the body of
//! the target `try` or at the end of the function.

mod emit;
mod plan;
mod types;

use wasm_encoder::CodeSection;

use self::types::Types;
use crate::info::ModuleInfo;
use crate::refusal::Refusal;
use crate::splice;

/// Converts the valid module `wasm`. Returns `None` if it has no legacy exception instructions.
///
/// # Errors
/// [`Refusal::NotConvertible`] if the added block types would be unreasonably large.
pub fn convert(wasm: &[u8], info: &ModuleInfo<'_>) -> Result<Option<Vec<u8>>, Refusal> {
    let mut types = Types::new(info);
    let mut code = CodeSection::new();
    let mut is_changed = false;
    for (function, body) in info.defined_functions() {
        match plan::read(body)? {
            Some(plan) => {
                is_changed = true;
                code.raw(&emit::function(wasm, function, body, &plan, &mut types)?);
            }
            None => drop(code.raw(body.as_bytes())),
        }
    }
    is_changed.then(|| splice::replace(wasm, &[&types.section(wasm), &code])).transpose()
}

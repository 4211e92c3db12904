//! Turns the scripts of WebAssembly's specification into cases.
//!
//! Each module gets an entry point that makes the script's calls, one in each step, and hashes
//! their results into a global. Machines are compared with each other, so the expected values are
//! unused.

use manyhands_wasm::info::ModuleInfo;
use wasmparser::{ExternalKind, ValType};
use wast::core::WastArgCore;
use wast::parser::{self, ParseBuffer};
use wast::{Wast, WastArg, WastDirective, WastExecute, WastInvoke};

use crate::Case;

/// LLVM needs superlinear time for a large entry point.
const CALLS_MAX: usize = 100;

/// A module, and the calls so far that return.
struct Subject {
    wasm: Vec<u8>,
    calls: Vec<String>,
}

/// The cases of the script `name`. A call that must trap ends a case of its own.
///
/// # Errors
/// If the script cannot be parsed.
pub fn cases(name: &str, script: &str) -> Result<Vec<Case>, wast::Error> {
    let mut lexer = wast::lexer::Lexer::new(script);
    lexer.allow_confusing_unicode(true);
    let buffer = ParseBuffer::new_with_lexer(lexer)?;
    let (mut programs, mut subject) = (Vec::new(), None::<Subject>);
    for directive in parser::parse::<Wast<'_>>(&buffer)?.directives {
        let (invoke, ends) = match directive {
            WastDirective::Module(mut module) => {
                let next = module.encode().ok().map(|wasm| Subject { wasm, calls: Vec::new() });
                programs.extend(std::mem::replace(&mut subject, next).and_then(|it| it.program()));
                continue;
            }
            WastDirective::Invoke(invoke)
            | WastDirective::AssertReturn { exec: WastExecute::Invoke(invoke), .. } => {
                (invoke, false)
            }
            WastDirective::AssertExhaustion { call: invoke, .. }
            | WastDirective::AssertException { exec: WastExecute::Invoke(invoke), .. }
            | WastDirective::AssertTrap { exec: WastExecute::Invoke(invoke), .. } => (invoke, true),
            _ => continue,
        };
        let Some(subject) = subject.as_mut().filter(|_| invoke.module.is_none()) else { continue };
        let Some(call) = subject.call(&invoke) else { continue };
        subject.calls.push(call);
        if ends {
            programs.extend(subject.program());
            subject.calls.pop();
        } else if subject.calls.len() == CALLS_MAX {
            programs.extend(subject.program());
            subject.calls.clear();
        }
    }
    programs.extend(subject.and_then(|it| it.program()));
    let case = |(number, wasm)| Case::new(format!("spec/{name}/{number}"), wasm);
    Ok(programs.into_iter().enumerate().map(case).collect())
}

impl Subject {
    /// The instructions that make a call and hash its results. `None` if it involves references.
    fn call(&self, invoke: &WastInvoke<'_>) -> Option<String> {
        let info = ModuleInfo::read(&self.wasm).ok()?;
        let function = info.export(invoke.name, ExternalKind::Func)?;
        let mut text = invoke.args.iter().map(argument).collect::<Option<String>>()?;
        text += &format!("call {function} ");
        for ty in info.function_type(function)?.results().iter().rev() {
            text += match ty {
                ValType::I32 => "i64.extend_i32_u",
                ValType::I64 => "",
                ValType::F32 => "i32.reinterpret_f32 i64.extend_i32_u",
                ValType::F64 => "i64.reinterpret_f64",
                ValType::V128 => {
                    "local.tee $v i64x2.extract_lane 0 call $twin:hash
                     local.get $v i64x2.extract_lane 1"
                }
                ValType::Ref(_) => return None,
            };
            text += " call $twin:hash ";
        }
        Some(text)
    }

    /// The module as a step program. `None` if it has no calls, or cannot be extended.
    fn program(&self) -> Option<Vec<u8>> {
        let (info, count) = (ModuleInfo::read(&self.wasm).ok()?, self.calls.len());
        let text = wasmprinter::print_bytes(&self.wasm).ok().filter(|_| count > 0)?;
        let module = text.trim_end().strip_suffix(')')?;
        let memory = match (info.memories.is_empty(), info.export("memory", ExternalKind::Memory)) {
            (true, _) => r#"(memory (export "memory") 1)"#,
            (false, None) => r#"(export "memory" (memory 0))"#,
            (false, Some(_)) => "",
        };
        let step = |(number, call)| {
            format!("(if (i32.eq (global.get $twin:step) (i32.const {number})) (then {call}))\n")
        };
        let steps: String = self.calls.iter().enumerate().map(step).collect();
        let program = format!(
            r#"{module} {memory}
            (global $twin:step (mut i32) (i32.const 0)) (global $twin:hash (mut i64) (i64.const 0))
            (func $twin:hash (param i64)
                (i64.mul (global.get $twin:hash) (i64.const 0x100000001b3))
                local.get 0 i64.add i64.const 17 i64.rotl global.set $twin:hash)
            (func (export "manyhands_step") (result i32) (local $v v128) {steps}
                (global.set $twin:step (i32.add (global.get $twin:step) (i32.const 1)))
                (i32.eq (global.get $twin:step) (i32.const {count}))))"#
        );
        wat::parse_str(program).ok()
    }
}

fn argument(value: &WastArg<'_>) -> Option<String> {
    let WastArg::Core(value) = value else { return None };
    Some(match value {
        WastArgCore::I32(it) => format!("i32.const {it} "),
        WastArgCore::I64(it) => format!("i64.const {it} "),
        WastArgCore::F32(it) => format!("i32.const {} f32.reinterpret_i32 ", it.bits),
        WastArgCore::F64(it) => format!("i64.const {} f64.reinterpret_i64 ", it.bits),
        WastArgCore::V128(it) => {
            format!("v128.const i8x16 {} ", it.to_le_bytes().map(|byte| byte.to_string()).join(" "))
        }
        _ => return None,
    })
}

//! Calls optimised code, and returns from it when it faults.
//!
//! Every trap in that code is a signal: an illegal instruction, or an access to a guard page of the
//! memory or the stack. The handler then abandons the code's frames, which own nothing.

#![expect(unsafe_code, reason = "a signal handler must change the interrupted registers")]

use std::arch::naked_asm;
use std::cell::Cell;
use std::ffi::{c_int, c_void};
use std::sync::{Once, OnceLock};
use std::{mem, ptr};

use nix::libc;

use crate::native::engine::WASM_STACK_BYTES;

const SIGNALS: [c_int; 4] = [libc::SIGSEGV, libc::SIGBUS, libc::SIGILL, libc::SIGFPE];

/// The stack that optimised code may have used when it calls out. wasmtime may then use all of its
/// own stack, and host calls get the rest.
const STACK_BYTES_MAX: usize = WASM_STACK_BYTES / 2;

/// The handlers that get all other faults, such as wasmtime's.
static PREVIOUS: OnceLock<[libc::sigaction; SIGNALS.len()]> = OnceLock::new();

thread_local! {
    /// The stack pointer in [`enter`] while this thread runs optimised code, and otherwise zero.
    static RECOVERY: Cell<usize> = const { Cell::new(0) };
}

type Handler = unsafe extern "C" fn(c_int, *mut libc::siginfo_t, *mut c_void);

/// Calls `entry`. Returns `None` if it faults.
///
/// # Safety
/// `entry` must run no Rust code, except inside [`call_out`]. The thread needs an alternate signal
/// stack, which wasmtime sets up when it is first called.
pub(super) unsafe fn call(entry: *const u8) -> Option<i32> {
    static INSTALLED: Once = Once::new();
    INSTALLED.call_once(install);
    // SAFETY: the caller vouches for `entry`, and the cell lives as long as this thread.
    let result = unsafe { enter(entry, RECOVERY.with(Cell::as_ptr)) };
    // A handler that has recovered has cleared the cell already.
    (RECOVERY.replace(0) != 0).then_some(result)
}

/// Runs `work` for optimised code. Returns `None` instead if too little stack is left.
#[inline(always)]
pub(super) fn call_out<T>(work: impl FnOnce() -> T) -> Option<T> {
    let recovery = RECOVERY.get();
    if recovery.saturating_sub((&raw const recovery).addr()) > STACK_BYTES_MAX {
        return None;
    }
    RECOVERY.set(0);
    let result = work();
    RECOVERY.set(recovery);
    Some(result)
}

/// Saves the callee-saved registers, stores the stack pointer in `recovery`, and calls `entry`.
#[unsafe(naked)]
unsafe extern "sysv64" fn enter(entry: *const u8, recovery: *mut usize) -> i32 {
    naked_asm!(
        "push rbp; push rbx; push r12; push r13; push r14; push r15; sub rsp, 8",
        "mov [rsi], rsp",
        "call rdi",
        "jmp {leave}",
        leave = sym leave,
    )
}

/// The end of [`enter`].
#[unsafe(naked)]
unsafe extern "sysv64" fn leave() {
    naked_asm!("add rsp, 8; pop r15; pop r14; pop r13; pop r12; pop rbx; pop rbp; ret")
}

fn install() {
    // SAFETY: zero is a valid `sigaction`, and these signals can be handled. The previous handlers
    // are recorded before ours can run.
    unsafe {
        PREVIOUS.get_or_init(|| {
            SIGNALS.map(|signal| {
                let mut previous = mem::zeroed();
                libc::sigaction(signal, ptr::null(), &raw mut previous);
                previous
            })
        });
        let mut action: libc::sigaction = mem::zeroed();
        action.sa_sigaction = on_fault as Handler as usize;
        action.sa_flags = libc::SA_SIGINFO | libc::SA_ONSTACK | libc::SA_NODEFER;
        for signal in SIGNALS {
            libc::sigaction(signal, &raw const action, ptr::null_mut());
        }
    }
}

unsafe extern "C" fn on_fault(signal: c_int, info: *mut libc::siginfo_t, context: *mut c_void) {
    let stack = RECOVERY.replace(0);
    if stack != 0 {
        // SAFETY: the kernel passes the context of the interrupted thread.
        let registers = unsafe { &mut (*context.cast::<libc::ucontext_t>()).uc_mcontext.gregs };
        registers[libc::REG_RSP as usize] = stack.cast_signed() as i64;
        registers[libc::REG_RIP as usize] = (leave as *const ()).addr().cast_signed() as i64;
        return;
    }
    let mut handlers = PREVIOUS.get().into_iter().flatten().zip(SIGNALS);
    let Some((previous, _)) = handlers.find(|(_, it)| *it == signal) else { return };
    // SAFETY: with this flag, the field is such a function. Any other disposition is restored, and
    // applies when the instruction faults again.
    unsafe {
        if previous.sa_flags & libc::SA_SIGINFO != 0
            && ![libc::SIG_DFL, libc::SIG_IGN].contains(&previous.sa_sigaction)
        {
            mem::transmute::<usize, Handler>(previous.sa_sigaction)(signal, info, context);
        } else {
            libc::sigaction(signal, previous, ptr::null_mut());
        }
    }
}

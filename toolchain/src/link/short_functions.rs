//! The library functions that return soon, although their code does not show that.
//!
//! No checkpoint is taken during their calls. So they need no polls, and their callers need no code
//! to suspend.

/// Names as the linker writes them. A final `*` matches any text.
#[rustfmt::skip]
pub const NAMES: &[&str] = &[
    // The heap.
    "malloc", "calloc", "realloc", "free", "aligned_alloc", "posix_memalign", "__base_malloc",
    "__base_calloc", "__base_realloc", "dlmalloc", "dlfree", "dlrealloc", "dispose_chunk",
    "uncached_malloc", "operator new*", "operator delete*",
    // Arithmetic.
    "__rem_pio2_large", "fmod", "fmodf", "__udivmodti4", "__powidf2", "__powisf2",
    // Streams.
    "vfprintf", "vsprintf", "vsnprintf", "fwrite", "fread", "fflush", "__overflow", "__uflow",
    // Errors.
    "abort", "__assert_fail", "__stack_chk_fail", "manyhands_give_up", "manyhands_stub",
    "__cxa_allocate_exception", "__cxa_free_exception", "__cxa_throw", "__cxa_rethrow",
    "__cxa_begin_catch", "__cxa_end_catch", "_Unwind_CallPersonality", "std::__throw_*",
    "std::terminate()",
];

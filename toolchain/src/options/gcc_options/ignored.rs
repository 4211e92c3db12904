//! Options of GCC and x86 that do not change what a correct program computes, and are dropped.

/// Options without effect here. A trailing `*` matches any suffix.
const DROPPED: &str = "\
    -m32 -m64 -mx32 -mtune=* -mcpu=* -mfpmath=* -mcmodel=* -mstackrealign -mno-red-zone -mieee-fp \
    -mno-sse* -mno-ssse3 -mno-avx* -mno-fma* -mno-mmx -mvzeroupper -mno-vzeroupper -malign-data=* \
    -mprefer-* -mpreferred-stack-boundary=* -momit-leaf-frame-pointer -mno-omit-leaf-frame-pointer \
    -minline-* -maccumulate-outgoing-args -mtls-dialect=* \
    -mno-popcnt -mno-lzcnt -mno-bmi* -mno-f16c -mcx16 -mmovbe -mrdrnd -mxsave* -mfxsr -msahf \
    -pthread -pthreads -fPIC -fPIE -fpic -fpie -pie -no-pie -static-pie -rdynamic -fno-plt \
    -static-lib* -shared-libgcc -fuse-ld=* -fuse-linker-plugin -fno-use-linker-plugin \
    -fstack-protector* -fstack-clash-protection -fcf-protection* -specs=* --specs=* \
    -p -pg --coverage -ftest-coverage -fprofile-* -gsplit-dwarf -gstabs* -frecord-gcc-switches \
    -latomic -lgomp -lomp -ffinite-math-only -fmax-errors=* \
    -lgcc -lgcc_s -lgcc_eh -lgcov -lssp -lstdc++fs -lstdc++exp -lquadmath -lgfortran -lmvec -lnsl";

/// gfortran's own switches, without `-f` or `-fno-`. `gcc` ignores them for C.
pub(crate) const FORTRAN_SWITCHES: &str = "\
    aggressive-function-elimination all-intrinsics allow-argument-mismatch allow-invalid-boz \
    allow-leading-underscore argument-* automatic backslash backtrace blas-matmul-limit=* \
    bounds-check check=* check-array-temporaries coarray=* convert=* cray-pointer dec dec-* \
    default-double-8 default-integer-8 default-real-8 dollar-ok external-blas f2c fixed-form \
    fixed-line-length* fpe-* free-form free-line-length* frontend-* implicit-none init-* \
    inline-arg-packing inline-matmul-limit=* max-array-constructor=* max-identifier-length=* \
    max-stack-var-size=* pad-source range-check recursive repack-arrays second-underscore \
    sign-zero stack-arrays tail-call-workaround* underscoring";

/// GCC's optimiser and diagnostic switches, without `-f` or `-fno-`.
const GCC_SWITCHES: &str = "\
    aggressive-loop-optimizations align-* allow-store-data-races analyzer* auto-inc-dec branch-* \
    caller-saves code-hoisting combine-stack-adjustments compare-elim concepts conserve-stack \
    cprop-registers crossjumping cse-* dce defer-pop devirtualize* diagnostics-plain-output dse \
    early-inlining enforce-eh-specs excess-precision=* expensive-optimizations \
    ext-numeric-literals fat-lto-objects float-store for-scope force-addr force-mem \
    forward-propagate function-cse gcse* graphite* guess-branch-probability hoist-adjacent-loads \
    if-conversion* indirect-inlining inline-functions-called-once inline-limit* \
    inline-small-functions ipa-* ira-* isolate-erroneous-paths-* ivopts lifetime-dse* \
    live-range-shrinkage loop-* lto-compression-level=* lto-partition=* modulo-sched* move-loop-* \
    nonansi-builtins opt-info* optimize-register-move optimize-strlen partial-inlining peel-loops \
    peephole* predictive-commoning prefetch-loop-arrays pretty-templates ree regmove \
    rename-registers reorder-* rerun-* sched* section-anchors sel-sched-* selective-scheduling* \
    shrink-wrap* signaling-nans simd-cost-model=* split-ivs-in-unroller split-loops split-paths \
    split-wide-types* ssa-* stack-reuse=* store-merging strength-reduce thread-jumps \
    toplevel-reorder tracer track-macro-expansion* tree-* unroll-all-loops \
    unsafe-loop-optimizations unswitch-loops var-tracking* variable-expansion-in-unroller \
    vect-cost-model* version-loops-for-strides web whole-program";

/// Switches that match [`GCC_SWITCHES`] but that clang implements.
const CLANG_SWITCHES: &str = "tree-vectorize tree-slp-vectorize";

/// The host's own headers and libraries, which are for another C library and processor.
const HOST_FOLDERS: &str = "\
    /usr/include /usr/include/x86_64-linux-gnu /usr/include/aarch64-linux-gnu /lib /lib64 /usr/lib \
    /usr/lib64 /lib/x86_64-linux-gnu /usr/lib/x86_64-linux-gnu /usr/lib/aarch64-linux-gnu \
    /usr/lib/gcc/* /usr/include/hdf5/serial /usr/lib/x86_64-linux-gnu/hdf5/serial* \
    /usr/lib/aarch64-linux-gnu/hdf5/serial*";

/// Whether `text` matches one of the space-separated `patterns`.
pub(crate) fn matches_any(patterns: &str, text: &str) -> bool {
    patterns.split_whitespace().any(|pattern| match pattern.strip_suffix('*') {
        Some(prefix) => text.starts_with(prefix),
        None => text == pattern,
    })
}

pub(crate) fn is_dropped(option: &str) -> bool {
    let switch = option.strip_prefix("-fno-").or_else(|| option.strip_prefix("-f"));
    let folder = ["-I", "-L", "-isystem"].iter().find_map(|name| option.strip_prefix(name));
    matches_any(DROPPED, option)
        || matches_any("-J* -std=legacy -std=f*", option)
        || switch.is_some_and(|it| matches_any(FORTRAN_SWITCHES, it))
        || option.starts_with("--param=")
        || option.strip_prefix("-flto=").is_some_and(|mode| !matches_any("thin full", mode))
        || switch
            .is_some_and(|it| matches_any(GCC_SWITCHES, it) && !matches_any(CLANG_SWITCHES, it))
        || folder.is_some_and(|it| matches_any(HOST_FOLDERS, it.trim_end_matches('/')))
}

/// The name of a library in a host folder, such as `z` for `/usr/lib/libz.a`.
pub(crate) fn host_library(path: &str) -> Option<&str> {
    let (folder, _) = path.rsplit_once('/')?;
    library_name(path).filter(|_| matches_any(HOST_FOLDERS, folder))
}

/// The name of the library that a linker's input is, such as `z` for `-lz` or `lib/libz.a`.
pub(crate) fn library_name(input: &str) -> Option<&str> {
    let file = input.trim_start_matches("-l:").rsplit('/').next()?;
    let stem = file.strip_suffix(".a").or_else(|| file.strip_suffix(".so"));
    stem.and_then(|it| it.strip_prefix("lib")).or_else(|| input.strip_prefix("-l"))
}

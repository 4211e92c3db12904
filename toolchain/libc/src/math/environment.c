/* The floating-point environment. WebAssembly always rounds to nearest, keeps subnormal numbers,
 * and has neither exception flags nor traps. The state is one word in the layout of x86's MXCSR,
 * shared by <fenv.h> and <xmmintrin.h>; its flags are only those that the program raised itself. */
#include <fenv.h>
#include <fpu_control.h>
#include <mxcsr.h>

#include "../ours.h"

enum { MASK_SHIFT = 7, ROUNDING_SHIFT = 3 };
enum { DENORMALS_ZERO = 0x40, MASKS = 0x1f80, ROUNDING = 0x6000, FLUSH_TO_ZERO = 0x8000 };
enum { DEFAULT_STATE = MASKS };
static unsigned state = DEFAULT_STATE;

static void require_nearest(unsigned mode) {
    if (mode == FE_TONEAREST) return;
    manyhands_give_up("the program sets a floating-point rounding mode, but WebAssembly ",
                      "can only round to nearest");
}

static void report_traps(void) {
    STUB("feenableexcept: floating-point exceptions never trap");
}

unsigned manyhands_get_mxcsr(void) { return state; }

void manyhands_set_mxcsr(unsigned value) {
    require_nearest((value & ROUNDING) >> ROUNDING_SHIFT);
    if (value & (FLUSH_TO_ZERO | DENORMALS_ZERO)) {
        STUB("_mm_setcsr: subnormal numbers are kept, not flushed to zero");
    }
    if (~value & MASKS) report_traps();
    state = value;
}

unsigned manyhands_test_flags(unsigned flags) {
    if (flags & ~state) STUB("fetestexcept: arithmetic never sets floating-point exception flags");
    return state & flags;
}

void manyhands_report_reciprocal(void) {
    STUB("_mm_rcp_ps, _mm_rsqrt_ps: results are exact, whereas x86 approximates them to 12 bits");
}

/* x87's precision does not affect float and double on x86-64, so it may be anything. */
fpu_control_t manyhands_x87_control = _FPU_DEFAULT;
void manyhands_set_x87_control(fpu_control_t value) {
    require_nearest(value & _FPU_RC_ZERO);
    if (~value & FE_ALL_EXCEPT) report_traps();
    manyhands_x87_control = value;
}

OURS int fegetround(void) { return FE_TONEAREST; }
OURS int fesetround(int mode) {
    if (mode & ~FE_TOWARDZERO) return 1;
    require_nearest(mode);
    return 0;
}

OURS int fetestexcept(int flags) { return manyhands_test_flags(flags & FE_ALL_EXCEPT); }
OURS int feclearexcept(int flags) { return state &= ~(flags & FE_ALL_EXCEPT), 0; }
OURS int feraiseexcept(int flags) { return state |= flags & FE_ALL_EXCEPT, 0; }
OURS int fegetexceptflag(fexcept_t *saved, int flags) { return *saved = state & flags, 0; }
OURS int fesetexceptflag(const fexcept_t *saved, int flags) {
    feclearexcept(flags);
    return feraiseexcept(*saved & flags);
}

OURS int fegetexcept(void) { return ~state >> MASK_SHIFT & FE_ALL_EXCEPT; }
OURS int feenableexcept(int flags) {
    int before = fegetexcept();
    manyhands_set_mxcsr(state & ~((flags & FE_ALL_EXCEPT) << MASK_SHIFT));
    return before;
}
OURS int fedisableexcept(int flags) {
    int before = fegetexcept();
    state |= (flags & FE_ALL_EXCEPT) << MASK_SHIFT;
    return before;
}

/* An fenv_t is a word, whose name depends on the C library. */
OURS int fegetenv(fenv_t *saved) { return *saved = (fenv_t){state}, 0; }
OURS int fesetenv(const fenv_t *saved) {
    state = saved == FE_DFL_ENV ? DEFAULT_STATE : *(const unsigned long *)saved;
    return 0;
}
OURS int feholdexcept(fenv_t *saved) {
    fegetenv(saved);
    fedisableexcept(FE_ALL_EXCEPT);
    return feclearexcept(FE_ALL_EXCEPT);
}
OURS int feupdateenv(const fenv_t *saved) {
    int raised = state & FE_ALL_EXCEPT;
    fesetenv(saved);
    return feraiseexcept(raised);
}

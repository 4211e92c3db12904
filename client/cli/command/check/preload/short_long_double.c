/* Preloaded into a native program, this gives `long double` the precision of `double`. */
#include <fpu_control.h>

__attribute__((constructor)) static void shorten(void) {
    fpu_control_t control;
    _FPU_GETCW(control);
    control = (control & ~_FPU_EXTENDED) | _FPU_DOUBLE;
    _FPU_SETCW(control);
}

/* What flang's code needs for the intrinsic modules. */
#include <fenv.h>
#include <stdlib.h>

#include "bridge.h"
#include "ours.h"
#include "x87.h"

/* The named arrays of ISO_FORTRAN_ENV. */
const int _QMiso_fortran_envECcharacter_kinds[] = {1, 2, 4};
const int _QMiso_fortran_env_implEC__builtin_integer_kinds[] = {1, 2, 4, 8, 16};
const int _QMiso_fortran_env_implEC__builtin_logical_kinds[] = {1, 2, 4, 8};
const int _QMiso_fortran_env_implEC__builtin_real_kinds[] = {2, 3, 4, 8, 10};

__uint128_t manyhands_to_x87(long double number) {
    return to_x87(__builtin_bit_cast(__uint128_t, number));
}

long double manyhands_from_x87(__uint128_t bits) {
    return __builtin_bit_cast(long double, from_x87(bits));
}

/* Rounds as on x86-64, so that a number equals the same constant in the program. */
long double manyhands_read_real_10(const char *text, char **end) {
    return manyhands_from_x87(manyhands_to_x87(strtold(text, end)));
}

/* Takes a value of FLT_ROUNDS. */
void manyhands_set_rounding(int mode) {
    static const int modes[] = {FE_TOWARDZERO, FE_TONEAREST, FE_UPWARD, FE_DOWNWARD};
    fesetround(modes[mode & 3]);
}

bool FLANG(GetUnderflowMode)(void) { return true; }
void FLANG(SetUnderflowMode)(bool is_gradual) {
    if (!is_gradual) STUB("IEEE_SET_UNDERFLOW_MODE: subnormal numbers are not flushed to zero");
}

/* Each procedure that uses an IEEE module saves the flags. Unlike `fetestexcept`, this does not
 * report that arithmetic never sets them. */
int manyhands_save_exceptions(int flags) {
    fexcept_t saved;
    fegetexceptflag(&saved, flags);
    return saved;
}

/* The rounding mode cannot change, so the modes are only the exceptions that trap. */
__attribute__((__weak__)) int fegetmode(int *modes) { return *modes = fegetexcept(), 0; }
__attribute__((__weak__)) int fesetmode(const int *modes) {
    return fedisableexcept(~*modes), feenableexcept(*modes), 0;
}

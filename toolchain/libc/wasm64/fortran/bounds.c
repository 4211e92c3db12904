/* The check of `-fcheck=bounds`. The file is compiled to bitcode, so that it is inlined. */
#include <string.h>

_Noreturn void _gfortran_runtime_error_at(const char *place, const char *format, ...);

/* The description of the array follows `place`, as a second string. */
__attribute__((__cold__, __noinline__)) static _Noreturn void fail(long index, long bound,
                                                                   const char *place) {
    _gfortran_runtime_error_at(place, "Index '%ld' of %s %s bound of %ld", index,
                               place + strlen(place) + 1,
                               index < bound ? "below lower" : "above upper", bound);
}

/* An assumed size is the extent -1. */
static void check(long index, long lower, long extent, const char *place) {
    if (index < lower) fail(index, lower, place);
    if ((unsigned long)(index - lower) >= extent) fail(index, lower + extent - 1, place);
}

void manyhands_check_bounds(long first, long last, long step, long lower, long extent, long place) {
    if (step > 0 ? first > last : first < last) return;
    check(first, lower, extent, (char *)place);
    check(last - (last - first) % step, lower, extent, (char *)place);
}

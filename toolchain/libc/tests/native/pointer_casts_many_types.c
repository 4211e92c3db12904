// only: -m64
// flags: -w -std=c2x
/* A call through a cast pointer, in a program whose functions have 256 other types. */
#include "../show.h"

#define FOUR(next, name, ...) \
    next(name##i, int, __VA_ARGS__) next(name##l, long, __VA_ARGS__) \
    next(name##f, float, __VA_ARGS__) next(name##d, double, __VA_ARGS__)
#define LEVEL2(name, ...) \
    LEVEL1(name##i, int, __VA_ARGS__) LEVEL1(name##l, long, __VA_ARGS__) \
    LEVEL1(name##f, float, __VA_ARGS__) LEVEL1(name##d, double, __VA_ARGS__)
#define LEVEL1(name, ...) \
    EACH(name##i, int, __VA_ARGS__) EACH(name##l, long, __VA_ARGS__) \
    EACH(name##f, float, __VA_ARGS__) EACH(name##d, double, __VA_ARGS__)
#define ALL \
    FOUR(LEVEL2, i, int) FOUR(LEVEL2, l, long) FOUR(LEVEL2, f, float) FOUR(LEVEL2, d, double)

#define EACH(name, ...) static int name(__VA_ARGS__) { return puts(#name); }
ALL
#undef EACH
#define EACH(name, ...) name,
static void *volatile functions[] = {ALL};

int main(void) {
    ((void (*)(int, int, int, int))functions[0])(1, 2, 3, 4);
    ((void (*)(double, double, double, double, int))functions[255])(1, 2, 3, 4, 5);
}

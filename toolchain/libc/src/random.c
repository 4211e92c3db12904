/* glibc's `rand` and `random`, so that a program with the same seed gets the same numbers.
 *
 * The generator is additive with lagged feedback. The size of the state array selects the lags;
 * the smallest size selects a linear congruential generator. The array's first word records the
 * type and the position, so that `setstate` can resume it. */
#include <stdint.h>
#include <stdlib.h>

#include "ours.h"

enum { TYPES = 5, DEFAULT_BYTES = 128 };
static const struct {
    size_t bytes;
    int degree, separation;
} types[TYPES] = {{8, 0, 0}, {32, 7, 3}, {64, 15, 1}, {DEFAULT_BYTES, 31, 3}, {256, 63, 1}};

static int32_t next(struct random_data *data) {
    uint32_t *state = (uint32_t *)data->state;
    if (data->rand_type == 0) return state[0] = (state[0] * 1103515245 + 12345) & INT32_MAX;
    int degree = types[data->rand_type].degree;
    int front = data->rear + types[data->rand_type].separation;
    uint32_t sum = state[front < degree ? front : front - degree] += state[data->rear];
    if (++data->rear == degree) data->rear = 0;
    return sum >> 1;
}

static void seed_generator(unsigned seed, struct random_data *data) {
    int degree = types[data->rand_type].degree;
    int64_t value = data->state[0] = (int32_t)(seed == 0 ? 1 : seed);
    for (int i = 1; i < degree; i++) {
        value = value * 16807 % INT32_MAX;
        if (value < 0) value += INT32_MAX;
        data->state[i] = (int32_t)value;
    }
    data->rear = 0;
    for (int i = 0; i < 10 * degree; i++) next(data);
}

static void save_position(const struct random_data *data) {
    if (data->state != NULL) data->state[-1] = data->rear * TYPES + data->rand_type;
}

static int initialise(unsigned seed, char *array, size_t bytes, struct random_data *data) {
    int type = TYPES - 1;
    while (type >= 0 && bytes < types[type].bytes) type--;
    if (type < 0) return refuse(EINVAL);
    save_position(data);
    *data = (struct random_data){.state = (int32_t *)array + 1, .rand_type = type};
    seed_generator(seed, data);
    save_position(data);
    return 0;
}

static int resume(char *array, struct random_data *data) {
    save_position(data);
    int32_t *words = (int32_t *)array;
    int type = words[0] % TYPES, rear = words[0] / TYPES;
    if (words[0] < 0 || (rear > 0 && rear >= types[type].degree)) return refuse(EINVAL);
    *data = (struct random_data){.state = words + 1, .rand_type = type, .rear = rear};
    return 0;
}

OURS int initstate_r(unsigned seed, char *array, size_t bytes, struct random_data *data) {
    return initialise(seed, array, bytes, data);
}
OURS int setstate_r(char *array, struct random_data *data) { return resume(array, data); }
OURS int srandom_r(unsigned seed, struct random_data *data) {
    return seed_generator(seed, data), 0;
}
OURS int random_r(struct random_data *data, int32_t *result) { return *result = next(data), 0; }

static struct random_data *global(void) {
    static int32_t array[DEFAULT_BYTES / sizeof(int32_t)];
    static struct random_data data;
    if (data.state == NULL) initialise(1, (char *)array, sizeof array, &data);
    return &data;
}

OURS char *initstate(unsigned seed, char *array, size_t bytes) {
    char *previous = (char *)(global()->state - 1);
    return initialise(seed, array, bytes, global()) == 0 ? previous : NULL;
}

OURS char *setstate(char *array) {
    char *previous = (char *)(global()->state - 1);
    return resume(array, global()) == 0 ? previous : NULL;
}

OURS void srandom(unsigned seed) { seed_generator(seed, global()); }
OURS long random(void) { return next(global()); }
OURS void srand(unsigned seed) { seed_generator(seed, global()); }
OURS int rand(void) { return next(global()); }

OURS int rand_r(unsigned *seed) {
    static const unsigned bits[] = {11, 10, 10};
    unsigned result = 0;
    for (int i = 0; i < 3; i++) {
        *seed = *seed * 1103515245 + 12345;
        result = result << bits[i] ^ (*seed >> 16 & ((1U << bits[i]) - 1));
    }
    return (int)result;
}

/* The reentrant drand48 family, with the standard multiplier. */
OURS int srand48_r(long seed, struct drand48_data *data) {
    *data = (struct drand48_data){{0x330e, (unsigned short)seed, (unsigned short)(seed >> 16)}};
    return 0;
}
OURS int seed48_r(unsigned short seed[3], struct drand48_data *data) {
    *data = (struct drand48_data){{seed[0], seed[1], seed[2]}};
    return 0;
}
OURS int drand48_r(struct drand48_data *data, double *out) { return *out = erand48(data->__x), 0; }
OURS int lrand48_r(struct drand48_data *data, long *out) { return *out = nrand48(data->__x), 0; }
OURS int mrand48_r(struct drand48_data *data, long *out) { return *out = jrand48(data->__x), 0; }
OURS int erand48_r(unsigned short state[3], struct drand48_data *unused, double *out) {
    return *out = erand48(state), 0;
}

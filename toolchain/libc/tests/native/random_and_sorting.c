/* Seeded random numbers, and the order that qsort and bsearch give to equal elements. */
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

static void generators(void) {
    printf("%d", rand());
    printf(" %.17g\n", drand48());
    static int32_t arrays[6][80];
    for (int i = 0; i < 6; i++) {
        char *previous = initstate(4000000000U + i, (char *)arrays[i], i == 5 ? 300 : 8 << i);
        for (int n = 0; n < 70; n++) printf("%ld ", random());
        setstate(previous);
        printf("%d ", rand());
        setstate((char *)arrays[i]);
        printf("%ld ", random());
        srand(i);
        printf("%d\n", rand());
    }
    struct random_data data = {0};
    struct drand48_data data48;
    int32_t number;
    unsigned seed = 5;
    double real;
    long integer;
    initstate_r(7, (char *)arrays[0], 64, &data);
    random_r(&data, &number);
    srand48_r(-9, &data48);
    drand48_r(&data48, &real);
    mrand48_r(&data48, &integer);
    printf("%d %.17g %ld %d\n", number, real, integer, rand_r(&seed));
}

static int by_key(const void *a, const void *b) { return *(int *)a / 100 - *(int *)b / 100; }
static int boolean(const void *a, const void *b) { return by_key(a, b) > 0; }
static int never_equal(const void *a, const void *b) { return by_key(a, b) < 0 ? -1 : 1; }
static int shuffling(const void *a, const void *b) { return rand() % 3 - 1; }
static int by_address(const void *a, const void *b) {
    return by_key(a, b) != 0 ? by_key(a, b) : a < b ? -1 : 1;
}

static void sort(__compar_fn_t compare, int words) {
    enum { COUNT = 57 };
    static int array[COUNT * 12];
    for (int i = 0; i < COUNT * words; i++) array[i] = rand() % 6 * 100 + i / words;
    qsort(array, COUNT, words * sizeof(int), compare);
    for (int i = 0; i < COUNT * words; i++) printf("%d ", array[i]);
    /* Through a pointer, as glibc's header has an inline version. */
    __typeof__(bsearch) *volatile search = bsearch;
    for (int key = 0; compare == by_key && key < 600; key += 100) {
        int *found = search(&key, array, COUNT, words * sizeof(int), by_key);
        printf("found %d ", found != NULL ? *found : -1);
    }
    putchar('\n');
}

int main(void) {
    generators();
    const __compar_fn_t comparators[] = {by_key, boolean, never_equal, shuffling, by_address};
    for (int i = 0; i < 5; i++) {
        sort(comparators[i], 1);
        sort(comparators[i], 2);
        sort(comparators[i], 3);
        sort(comparators[i], 12);
    }
    return 0;
}

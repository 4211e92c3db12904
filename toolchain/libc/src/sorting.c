/* `qsort` as a merge sort that makes the same comparisons as glibc's did up to 2.36.
 *
 * The results of many programs depend on the order of equal elements, or on comparators that are
 * inconsistent or break ties by address. So both arguments always point into the caller's array. */
#include <stdlib.h>
#include <string.h>

#include "ours.h"

/* Larger elements are sorted through pointers, and moved only at the end. */
enum { LARGEST_DIRECT = 32 };

struct order {
    size_t size;
    int (*compare)(const void *, const void *, void *);
    void *context;
};

static void merge_sort(const struct order *order, char *base, size_t count, char *scratch) {
    if (count < 2) return;
    size_t size = order->size;
    char *middle = base + count / 2 * size, *end = base + count * size;
    merge_sort(order, base, count / 2, scratch);
    merge_sort(order, middle, count - count / 2, scratch);
    char *left = base, *right = middle, *merged = scratch;
    for (; left < middle && right < end; merged += size) {
        char **next = order->compare(left, right, order->context) > 0 ? &right : &left;
        /* A copy of constant size needs no call. */
        if (size == 4) memcpy(merged, *next, 4);
        else if (size == 8) memcpy(merged, *next, 8);
        else memcpy(merged, *next, size);
        *next += size;
    }
    memmove(base + (merged - scratch), left, middle - left);
    memcpy(base, scratch, merged - scratch);
}

static void *allocate(size_t size) {
    void *memory = malloc(size);
    if (memory == NULL) manyhands_give_up("qsort: out of memory", "");
    return memory;
}

static int compare_pointees(const void *a, const void *b, void *context) {
    const struct order *order = context;
    return order->compare(*(char *const *)a, *(char *const *)b, order->context);
}

static void sort_indirectly(struct order *order, char *base, size_t count) {
    size_t size = order->size;
    char **sources = allocate(2 * count * sizeof *sources + size);
    char *scratch = (char *)(sources + count);
    for (size_t i = 0; i < count; i++) sources[i] = base + i * size;
    struct order pointer_order = {sizeof *sources, compare_pointees, order};
    merge_sort(&pointer_order, (char *)sources, count, scratch);
    /* Applies the permutation cycle by cycle. */
    for (size_t first = 0; first < count; first++) {
        if (sources[first] == NULL) continue;
        memcpy(scratch, base + first * size, size);
        for (size_t to = first, from; sources[to] != NULL; to = from) {
            from = (size_t)(sources[to] - base) / size;
            memcpy(base + to * size, from == first ? scratch : sources[to], size);
            sources[to] = NULL;
        }
    }
    free(sources);
}

static void sort(struct order order, void *base, size_t count) {
    if (count < 2 || order.size == 0) return;
    if (order.size > LARGEST_DIRECT) {
        sort_indirectly(&order, base, count);
        return;
    }
    char *scratch = allocate(count * order.size);
    merge_sort(&order, base, count, scratch);
    free(scratch);
}

OURS void qsort_r(void *base, size_t count, size_t size,
                  int (*compare)(const void *, const void *, void *), void *context) {
    sort((struct order){size, compare, context}, base, count);
}

static int compare_without_context(const void *a, const void *b, void *compare) {
    return (*(__compar_fn_t *)compare)(a, b);
}

OURS void qsort(void *base, size_t count, size_t size, __compar_fn_t compare) {
    sort((struct order){size, compare_without_context, &compare}, base, count);
}

// only: -m64
// flags: -pthread -w
/* Calls through function pointers of another type, which x86-64 tolerates. */
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "../show.h"

static void thread_without_result(char *text) { puts(text); }
static void thread_without_parameter(void) { puts("no parameter"); }
static int at_exit(void) { return puts("at exit"); }
static long twice(long number) { return 2 * number; }
static double half(double x) { return x / 2; }
static long compare(const int *one, const int *other) { return *one - *other; }
void fortran_(const char *letter, int *code, size_t length) { *code = *letter; }

int main(void) {
    void *starts[] = {thread_without_result, thread_without_parameter};
    for (int i = 0; i < 2; i++) {
        pthread_t thread;
        pthread_create(&thread, NULL, starts[i], "no result"), pthread_join(thread, NULL);
    }
    atexit((void *)at_exit);
    void (*volatile visit)(void *, void *) = (void *)free;
    visit(malloc(1), NULL);
    int (*volatile builtin)() = (void *)twice;
    SHOW(builtin(21)), SHOW(builtin(4, "unused", 0.5));
    builtin = (void *)strlen;
    SHOW(builtin("four"));
    double (*volatile real)(double, void *) = (void *)half;
    SHOW(real(9, NULL) == 4.5);
    int numbers[] = {3, 1, 2};
    qsort(numbers, 3, sizeof *numbers, (void *)compare);
    SHOW(numbers[0] * 100 + numbers[1] * 10 + numbers[2]);
    void (*volatile without_length)(const char *, int *) = (void *)fortran_;
    without_length("N", numbers), SHOW(numbers[0]);
    int (*volatile print)(const char *, ...) = printf;
    void (*volatile say)(const char *, ...) = (void *)printf;
    print("%d %s\n", 1, "variadic"), say("%d %s\n", 2, "without a result");
}

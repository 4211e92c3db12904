// Data clauses, teams, schedules and tasks.
// flags: -fopenmp
#include <omp.h>
#include <stdio.h>

static int per_thread = 5;
#pragma omp threadprivate(per_thread)

static void print(const char *name, const int *values, int count) {
    printf("%s:", name);
    for (int i = 0; i < count; i++) printf(" %d", values[i]);
    puts("");
}

static void clauses(void) {
    int private = 1, first = 2, last = 0, most = 0, order[6], ordered = 0;
    double sum = 0.5;
#pragma omp parallel for private(private) firstprivate(first) lastprivate(last) reduction(+ : sum) \
    reduction(max : most)
    for (int i = 20; i > 0; i -= 3) {
        private = i, last = private + first, sum += i;
        if (i > most) most = i;
        first = 2;
    }
    printf("%d %d %d %g %d\n", private, first, last, sum, most);
#pragma omp parallel
    {
#pragma omp single
        ordered = 0;
#pragma omp for ordered schedule(dynamic, 2)
        for (unsigned long long i = 0; i < 6; i++) {
#pragma omp ordered
            order[ordered++] = (int)i;
        }
#pragma omp barrier
    }
    print("ordered", order, 6);
}

static void teams(void) {
    int parts[4] = {0}, seen[4], owners[11], count = 0, last = 0;
    per_thread = 6;
#pragma omp parallel num_threads(4)
    {
        int number = omp_get_thread_num();
        parts[number] = 100 * omp_get_num_threads() + per_thread;
        per_thread = 10 * number;
#pragma omp atomic
        count++;
#pragma omp barrier
        seen[number] = count + parts[3 - number];
    }
    print("parts", parts, 4), print("seen", seen, 4);
    omp_set_num_threads(4);
#pragma omp parallel
    parts[omp_get_thread_num()] = per_thread;
    print("kept", parts, 4);
#pragma omp parallel copyin(per_thread)
    parts[omp_get_thread_num()] = per_thread + 1;
    print("copied", parts, 4);
#pragma omp parallel for lastprivate(last)
    for (int i = 0; i < 11; i++) owners[i] = omp_get_thread_num(), last = i;
    print("blocks", owners, last + 1);
#pragma omp parallel for schedule(static, 2) lastprivate(last)
    for (long long i = 0; i < 11; i++) owners[i] = omp_get_thread_num(), last = (int)i;
    print("chunks", owners, last + 1);
#pragma omp parallel for schedule(static, 50) num_threads(7)
    for (unsigned i = 0; i < 3; i++) owners[i] = 9 + omp_get_thread_num();
#pragma omp parallel for
    for (unsigned i = 3; i < 5; i++) owners[i] = 9 + omp_get_thread_num();
    print("few", owners, 11);
#pragma omp parallel
    {
        int value = 0;
#pragma omp single copyprivate(value)
        value = 8;
#pragma omp parallel
        parts[omp_get_ancestor_thread_num(1)] = value + 10 * omp_get_level() + omp_get_thread_num();
    }
    print("nested", parts, 4);
#pragma omp parallel if (count == 0)
    printf("serial %d %d %d\n", omp_get_num_threads(), omp_in_parallel(), omp_get_level());
}

static void sharing(void) {
    int sum = 0, one = 0, other = 0, histogram[3] = {0};
    omp_lock_t lock;
    omp_init_lock(&lock);
#pragma omp parallel
    {
        int local = 0;
#pragma omp for schedule(guided) collapse(2) reduction(+ : histogram[:3])
        for (int i = 0; i < 10; i++) {
            for (int j = 0; j < 7; j++) local += i * j, histogram[j % 3]++;
        }
#pragma omp critical
        sum += local;
        omp_set_lock(&lock), one++, omp_unset_lock(&lock);
    }
#pragma omp parallel sections
    {
#pragma omp section
        one += 10;
#pragma omp section
        other++;
    }
    printf("%d %d %d\n", sum, one, other), print("histogram", histogram, 3);
}

static int fibonacci(int n) {
    int one, other;
    if (n < 2) return n;
#pragma omp task shared(one) untied
    one = fibonacci(n - 1);
#pragma omp task shared(other) if (n > 5)
    other = fibonacci(n - 2);
#pragma omp taskwait
    return one + other;
}

static void tasks(void) {
    int value = 0, sum = 0, last = 0;
#pragma omp parallel
#pragma omp single
    {
        int copy = 1;
#pragma omp task depend(out : value) firstprivate(copy)
        value = fibonacci(12) + copy++;
#pragma omp task depend(inout : value)
        value *= 2;
#pragma omp taskloop reduction(+ : sum) lastprivate(last)
        for (int i = 0; i < 50; i++) sum += i, last = i;
#pragma omp taskwait
        printf("tasks %d %d %d %d\n", value, copy, sum, last);
    }
}

int main(void) {
    clauses();
    teams();
    sharing();
    tasks();
}

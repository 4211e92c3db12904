/* <stdlib.h> with the POSIX and GNU functions that the C library lacks. */
#include_next <stdlib.h>
#ifndef MANYHANDS_STDLIB_H
#define MANYHANDS_STDLIB_H
#include <sys/types.h>
#ifndef WEXITSTATUS
#include <sys/wait.h>
#endif
#ifdef __cplusplus
extern "C" {
#endif

int system(const char *);
int mkstemp(char *);
int mkostemp(char *, int);
int mkstemps(char *, int);
int mkostemps(char *, int, int);
char *mkdtemp(char *);
char *mktemp(char *);
char *realpath(const char *__restrict, char *__restrict);
void *valloc(size_t);
void *memalign(size_t, size_t);
void *reallocarray(void *, size_t, size_t);
void qsort_r(void *, size_t, size_t, int (*)(const void *, const void *, void *), void *);
int getloadavg(double *, int);

typedef int (*__compar_fn_t)(const void *, const void *);
#ifdef _GNU_SOURCE
typedef __compar_fn_t comparison_fn_t;
char *canonicalize_file_name(const char *);
#endif

#if defined(_GNU_SOURCE) || defined(_BSD_SOURCE)
struct random_data {
    int32_t *state;
    int rand_type, rear;
};
int initstate_r(unsigned, char *, size_t, struct random_data *);
int setstate_r(char *, struct random_data *);
int srandom_r(unsigned, struct random_data *);
int random_r(struct random_data *, int32_t *);

struct drand48_data {
    unsigned short __x[3];
};
int srand48_r(long, struct drand48_data *);
int seed48_r(unsigned short[3], struct drand48_data *);
int drand48_r(struct drand48_data *, double *);
int lrand48_r(struct drand48_data *, long *);
int mrand48_r(struct drand48_data *, long *);
int erand48_r(unsigned short[3], struct drand48_data *, double *);
#endif

#if defined(__wasm64__) && (defined(_GNU_SOURCE) || defined(_BSD_SOURCE))
long long strtoq(const char *, char **, int);
unsigned long long strtouq(const char *, char **, int);
unsigned arc4random(void);
unsigned arc4random_uniform(unsigned);
void arc4random_buf(void *, size_t);
#endif

#if defined(__wasm64__) && defined(_GNU_SOURCE)
long strtol_l(const char *, char **, int, struct __locale_struct *);
long long strtoll_l(const char *, char **, int, struct __locale_struct *);
unsigned long strtoul_l(const char *, char **, int, struct __locale_struct *);
unsigned long long strtoull_l(const char *, char **, int, struct __locale_struct *);
#endif

#ifdef _LARGEFILE64_SOURCE
#define mkstemp64 mkstemp
#define mkostemp64 mkostemp
#endif

#ifdef __cplusplus
}
#endif
#endif

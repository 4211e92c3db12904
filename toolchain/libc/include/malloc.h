/* <malloc.h> with glibc's extensions. */
#include_next <malloc.h>
#ifndef MANYHANDS_MALLOC_H
#define MANYHANDS_MALLOC_H
#include <stdlib.h>
#ifdef __cplusplus
extern "C" {
#endif
struct mallinfo {
    int arena, ordblks, smblks, hblks, hblkhd, usmblks, fsmblks, uordblks, fordblks, keepcost;
};
struct mallinfo2 {
    size_t arena, ordblks, smblks, hblks, hblkhd, usmblks, fsmblks, uordblks, fordblks, keepcost;
};
#define M_MXFAST 1
#define M_TRIM_THRESHOLD (-1)
#define M_TOP_PAD (-2)
#define M_MMAP_THRESHOLD (-3)
#define M_MMAP_MAX (-4)
#define M_ARENA_MAX (-8)
struct mallinfo mallinfo(void);
struct mallinfo2 mallinfo2(void);
int mallopt(int, int);
int malloc_trim(size_t);
#ifdef __cplusplus
}
#endif
#endif

/* Tests turn on glibc's checks of the heap, which our library lacks. */
enum mcheck_status { MCHECK_OK };
#define mcheck_pedantic(handler) 0
#define mtrace() ((void)0)

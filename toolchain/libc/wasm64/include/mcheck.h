/* glibc's tracing of allocations, which does nothing unless MALLOC_TRACE is set. */
#define mtrace() ((void)0)
#define muntrace() ((void)0)

/* musl sees one thread. Our scheduler switches its `errno`. */
extern struct __pthread __only_thread;
static inline uintptr_t __get_tp(void) { return (uintptr_t)&__only_thread; }

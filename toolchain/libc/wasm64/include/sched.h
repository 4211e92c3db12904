/* <sched.h> whose `CPU_ISSET` gives 0 or 1, as glibc's does. */
#include_next <sched.h>
#ifdef CPU_ISSET_S
#undef CPU_ISSET_S
#define CPU_ISSET_S(cpu, size, set) (__CPU_op_S(cpu, size, set, &) != 0)
#endif

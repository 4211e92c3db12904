/* Thread-local storage: variables, keys and destructors. */
#ifndef LOCAL_H
#define LOCAL_H

/* A thread's variables with their initial values, to be released with `free`. */
void *manyhands_new_locals(void);

/* Makes `locals` the current variables, and returns the previous ones. */
void *manyhands_switch_locals(void *locals);

/* Runs the current thread's destructors. */
void manyhands_destroy_locals(void);
#endif

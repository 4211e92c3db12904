/* The program's arguments and environment. */
#ifndef ENVIRONMENT_H
#define ENVIRONMENT_H

extern struct arguments {
    int count;
    char **values;
} manyhands_arguments;

/* See `allocator.c`. */
extern enum heap_fill { FILL_NONE, FILL_GARBAGE, FILL_ZEROS } manyhands_heap_fill;

/* Sets these variables, `environ` and the program's name. */
void manyhands_read_environment(void);

#endif

/* The program's arguments and environment. */
#ifndef ENVIRONMENT_H
#define ENVIRONMENT_H

extern struct arguments {
    int count;
    char **values;
} manyhands_arguments;

/* Sets `manyhands_arguments`, `environ` and the program's name. */
void manyhands_read_environment(void);

#endif

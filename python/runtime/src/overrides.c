// Replaces functions of the C library and of LAPACK.

#include <errno.h>
#include <pthread.h>
#include <stdio.h>

// Threads would make all code larger and slower, since each call must then be able to suspend.
int pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*start)(void *),
                   void *argument) {
    return EAGAIN;
}

// As in the native wheels, an invalid argument does not end the process.
void xerbla_(const char *routine, const int *argument, size_t length) {
    printf("LAPACK: argument %d of %.*s is invalid\n", *argument, (int)length, routine);
}

// Exit handlers run in reverse order, buffered output is flushed, and the code is kept.
#include <stdio.h>
#include <stdlib.h>

static void first(void) { printf("first"); }
static void second(void) { printf("second "); }

int main(void) {
    atexit(first);
    atexit(second);
    exit(3);
}

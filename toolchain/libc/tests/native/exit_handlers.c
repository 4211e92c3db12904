// Exit handlers run in reverse order, and buffered output is flushed.
#include <stdio.h>
#include <stdlib.h>

static void first(void) { printf("first"); }
static void second(void) { printf("second "); }

int main(void) {
    atexit(first);
    atexit(second);
    exit(0);
}

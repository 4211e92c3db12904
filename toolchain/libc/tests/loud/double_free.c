// A small block is freed twice, with another one in between.
// only: -m64
// log: the heap is corrupt
// fails
#include <stdlib.h>

int main(void) {
    void *volatile first = malloc(24), *volatile second = malloc(24);
    free(first), free(second), free(first);
}

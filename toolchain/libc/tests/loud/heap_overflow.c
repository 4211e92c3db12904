// only: -m64
// log: the heap is corrupt
// fails
#include <stdlib.h>
#include <string.h>

int main(void) {
    char *volatile block = malloc(24);
    memset(block, 0xff, 64);
    block = malloc(24);
}

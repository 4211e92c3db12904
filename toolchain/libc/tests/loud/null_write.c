// log: manyhands: memory: an allocation returned NULL
// log: null pointer: the program wrote through one
// fails
#include <stdlib.h>

int *volatile table;

int main(void) {
    table = calloc(2000000000, sizeof *table);
    table[1000] = 1;
}

// only: -m32
// log: stub: strtol: a number does not fit
// log: stub: strtoul: a number does not fit
// log: stub: atol: a number does not fit
// log: stub: scanf: a number does not fit
/* Numbers that fit into Linux's long. */
#include <stdio.h>
#include <stdlib.h>

int main(void) {
    const char *volatile text = "5000000000";
    long scanned;
    sscanf(text, "%ld", &scanned);
    printf("%ld %lu\n", strtol(text, NULL, 10), strtoul(text, NULL, 10));
    printf("%ld %ld\n", atol(text), scanned);
    return 0;
}

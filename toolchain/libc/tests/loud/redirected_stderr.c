// log: no light curves
// fails
#include <stdio.h>

int main(void) {
    if (freopen("stderr.txt", "a", stderr) == NULL) return 0;
    fputs("no light curves\n", stderr);
    return 3;
}

// log: deadlock: the program is stuck reading a pipe
// fails
#include <unistd.h>

int main(void) {
    int ends[2];
    char byte;
    if (pipe(ends) == 0) read(ends[0], &byte, 1);
}

// Variables may have the names of library functions that the program does not use. The linker
// rejects that if an object file that is always loaded defines or needs such a function.
// flags: -fno-builtin
#include <stdio.h>

double signal[2], times[2], clock[2], link[2], stat[2], access[2], kill[2], pause[2], alarm[2];
double timezone[2], dup[2], pipe[2], sync[2], wait[2], nice[2], open[2], sleep[2];

int main(int count, char **arguments) {
    double *all[] = {signal,   times, clock, link, stat, access, kill, pause, alarm,
                     timezone, dup,   pipe,  sync, wait, nice,   open, sleep};
    all[count][0] = 1;
    printf("%g\n", times[0]);
}

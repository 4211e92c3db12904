/* <sys/ioctl.h> with terminal size queries. The sandbox has no terminal. */
#include_next <sys/ioctl.h>
#ifndef MANYHANDS_SYS_IOCTL_H
#define MANYHANDS_SYS_IOCTL_H
#ifndef TIOCGWINSZ
#define TIOCGWINSZ 0x5413
#define TIOCSWINSZ 0x5414
struct winsize {
    unsigned short ws_row, ws_col, ws_xpixel, ws_ypixel;
};
#endif
#endif

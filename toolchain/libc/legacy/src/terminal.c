/* Terminal control. No descriptor is a terminal. */
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include "ours.h"

OURS int tcgetattr(int terminal, struct termios *into) { return refuse(ENOTTY); }
OURS int tcsetattr(int terminal, int when, const struct termios *settings) {
    return refuse(ENOTTY);
}
OURS int tcflush(int terminal, int which) { return (void)terminal, (void)which, refuse(ENOTTY); }
OURS int tcdrain(int terminal) { return (void)terminal, refuse(ENOTTY); }
OURS int tcsendbreak(int terminal, int length) {
    return (void)terminal, (void)length, refuse(ENOTTY);
}
OURS pid_t tcgetpgrp(int terminal) { return (void)terminal, refuse(ENOTTY); }
OURS int tcsetpgrp(int terminal, pid_t group) {
    return (void)terminal, (void)group, refuse(ENOTTY);
}
OURS speed_t cfgetispeed(const struct termios *terminal) { return terminal->c_ispeed; }
OURS speed_t cfgetospeed(const struct termios *terminal) { return terminal->c_ospeed; }
OURS int cfsetispeed(struct termios *terminal, speed_t speed) {
    return terminal->c_ispeed = speed, 0;
}
OURS int cfsetospeed(struct termios *terminal, speed_t speed) {
    return terminal->c_ospeed = speed, 0;
}
OURS void cfmakeraw(struct termios *terminal) {
    terminal->c_iflag &= ~(tcflag_t)(BRKINT | ICRNL | INPCK | ISTRIP | IXON);
    terminal->c_oflag &= ~(tcflag_t)OPOST;
    terminal->c_lflag &= ~(tcflag_t)(ECHO | ECHONL | ICANON | ISIG | IEXTEN);
}
OURS char *ttyname(int terminal) { return (void)terminal, refuse_pointer(ENOTTY); }
OURS int ttyname_r(int terminal, char *into, size_t size) {
    return (void)terminal, (void)into, (void)size, ENOTTY;
}
OURS char *ctermid(char *into) {
    static char buffer[L_ctermid];
    return strcpy(into != NULL ? into : buffer, "/dev/tty");
}

/* The old name of these headers. */
#include <sys/ioctl.h>
#include <termios.h>

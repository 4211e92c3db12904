/* The parts of a device number. The sandbox's device numbers are all 0. */
#ifndef _SYS_SYSMACROS_H
#define _SYS_SYSMACROS_H
#define major(device) ((unsigned)((device) >> 8 & 0xfff))
#define minor(device) ((unsigned)(((device) & 0xff) | ((device) >> 12 & 0xffffff00)))
#define makedev(high, low) (((high) & 0xfffULL) << 8 | ((low) & 0xffULL) | ((low) & ~0xffULL) << 12)
#endif

# Our calls return Linux's error numbers. Two of the sandbox's have no such name.
s/^(#define __WASI_ERRNO_([A-Z0-9]+)) .*/\1 E\2/
s/ ESUCCESS$/ 0/
s/ ENOTCAPABLE$/ EACCES/

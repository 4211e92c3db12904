/* glibc's texts for the common error codes that musl words differently. */
#include "../ours.h"

char *__real_strerror(int);

static int is_known(int error) { return __real_strerror(error) != __real_strerror(-1); }

/* Not `sprintf`, which would make every caller large. */
static char *unknown(int error) {
    static const char prefix[] = "Unknown error ";
    static char text[32];
    char *start = text + sizeof text - 1;
    for (int rest = error; rest != 0; rest /= 10) *--start = '0' + __builtin_abs(rest % 10);
    if (error < 0) *--start = '-';
    return __builtin_memcpy(start - (sizeof prefix - 1), prefix, sizeof prefix - 1);
}

OURS char *__wrap_strerror(int error) {
    switch (error) {
    case 0: return "Success";
    case EADDRINUSE: return "Address already in use";
    case EBUSY: return "Device or resource busy";
    case ECHILD: return "No child processes";
    case EDOM: return "Numerical argument out of domain";
    case EDQUOT: return "Disk quota exceeded";
    case EILSEQ: return "Invalid or incomplete multibyte or wide character";
    case EIO: return "Input/output error";
    case ELOOP: return "Too many levels of symbolic links";
    case EMFILE: return "Too many open files";
    case ENAMETOOLONG: return "File name too long";
    case ENETUNREACH: return "Network is unreachable";
    case ENOMEM: return "Cannot allocate memory";
    case ENOTSUP: return "Operation not supported";
    case ENOTTY: return "Inappropriate ioctl for device";
    case EOVERFLOW: return "Value too large for defined data type";
    case ERANGE: return "Numerical result out of range";
    case ESPIPE: return "Illegal seek";
    case ETIMEDOUT: return "Connection timed out";
    case EXDEV: return "Invalid cross-device link";
    default: return is_known(error) ? __real_strerror(error) : unknown(error);
    }
}

/* glibc's texts for the common error codes that musl words differently. */
#include "../ours.h"

char *__real_strerror(int);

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
    default: return __real_strerror(error);
    }
}

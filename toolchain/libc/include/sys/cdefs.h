/* Macros that glibc and BSD headers rely on. */
#ifndef _SYS_CDEFS_H
#define _SYS_CDEFS_H
#ifdef __cplusplus
#define __BEGIN_DECLS extern "C" {
#define __END_DECLS }
#else
#define __BEGIN_DECLS
#define __END_DECLS
#endif
#define __THROW
#define __P(arguments) arguments
#define __CONCAT(one, other) one##other
#define __STRING(text) #text
#endif

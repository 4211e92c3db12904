/* <stdio.h> with temporary files and pipes to other programs. */
#ifndef MANYHANDS_STDIO_H
/* wasi-libc declares these two functions with a warning attribute, so rename its declarations. */
#define tmpnam __wasi_tmpnam
#define tmpfile __wasi_tmpfile
#include_next <stdio.h>
#undef tmpnam
#undef tmpfile
#else
#include_next <stdio.h>
#endif
#ifndef MANYHANDS_STDIO_H
#define MANYHANDS_STDIO_H
#ifdef __cplusplus
extern "C" {
#endif

#ifndef TMP_MAX
#define TMP_MAX 10000
#endif
#ifndef L_tmpnam
#define L_tmpnam 20
#endif
#ifndef P_tmpdir
#define P_tmpdir "/tmp"
#endif

char *tmpnam(char *);
FILE *tmpfile(void);
char *tempnam(const char *, const char *);
FILE *popen(const char *, const char *);
int pclose(FILE *);
void flockfile(FILE *);
int ftrylockfile(FILE *);
void funlockfile(FILE *);

#ifdef _LARGEFILE64_SOURCE
#define tmpfile64 tmpfile
#endif

#ifdef __cplusplus
}
#endif
#endif

/* <fenv.h> with x86's exceptions and rounding modes. See src/math/environment.c for what works. */
#include_next <fenv.h>
#ifndef MANYHANDS_FENV_H
#define MANYHANDS_FENV_H

#define FE_INVALID 0x01
#define FE_DIVBYZERO 0x04
#define FE_OVERFLOW 0x08
#define FE_UNDERFLOW 0x10
#define FE_INEXACT 0x20
#undef FE_ALL_EXCEPT
#define FE_ALL_EXCEPT 0x3d

#define FE_DOWNWARD 0x400
#define FE_UPWARD 0x800
#define FE_TOWARDZERO 0xc00

#ifdef _GNU_SOURCE
#ifdef __cplusplus
extern "C" {
#endif
int feenableexcept(int);
int fedisableexcept(int);
int fegetexcept(void);
#ifdef __cplusplus
}
#endif
#endif
#endif

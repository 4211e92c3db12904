/* Describes our floating-point types to libgcc's complex arithmetic, and includes that. */
typedef float SFtype;
typedef double DFtype;
typedef long double TFtype;
typedef _Complex float SCtype;
typedef _Complex double DCtype;
typedef _Complex long double TCtype;

#define LIBGCC2_HAS_SF_MODE 1
#define LIBGCC2_HAS_DF_MODE 1
#define LIBGCC2_HAS_TF_MODE 1
/* As on x86-64, `float` is divided in double precision. */
#define __LIBGCC_HAVE_HWDBL__ 1
#define __LIBGCC_SF_FUNC_EXT__ f
#define __LIBGCC_DF_FUNC_EXT__
#define __LIBGCC_TF_FUNC_EXT__ l
#define __LIBGCC_DF_MAX__ __DBL_MAX__
#define __LIBGCC_DF_MIN__ __DBL_MIN__
#define __LIBGCC_DF_EPSILON__ __DBL_EPSILON__
#define __LIBGCC_TF_MAX__ __LDBL_MAX__
#define __LIBGCC_TF_MIN__ __LDBL_MIN__
#define __LIBGCC_TF_EPSILON__ __LDBL_EPSILON__

#include "libgcc_complex.inc"

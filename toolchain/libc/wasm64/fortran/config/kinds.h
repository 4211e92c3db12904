/* Flang's kinds on x86-64, for libgfortran. REAL(10) is stored as binary128. */
#define INTEGER_KIND(kind, type)                                                                   \
    typedef signed type GFC_INTEGER_##kind, GFC_LOGICAL_##kind;                                    \
    typedef unsigned type GFC_UINTEGER_##kind
INTEGER_KIND(1, char);
INTEGER_KIND(2, short);
INTEGER_KIND(4, int);
INTEGER_KIND(8, long);
INTEGER_KIND(16, __int128);
#define HAVE_GFC_INTEGER_1
#define HAVE_GFC_INTEGER_2
#define HAVE_GFC_INTEGER_4
#define HAVE_GFC_INTEGER_8
#define HAVE_GFC_INTEGER_16
#define GFC_INTEGER_LARGEST GFC_INTEGER_16
#define GFC_UINTEGER_LARGEST GFC_UINTEGER_16
#define GFC_DEFAULT_CHAR 1

#define REAL_KIND(kind, type)                                                                      \
    typedef type GFC_REAL_##kind;                                                                  \
    typedef _Complex type GFC_COMPLEX_##kind
REAL_KIND(4, float);
#define HAVE_GFC_REAL_4
#define HAVE_GFC_COMPLEX_4
#define GFC_REAL_4_DIGITS 24
#define GFC_REAL_4_LITERAL(number) number##f
#define GFC_REAL_4_RADIX 2

REAL_KIND(8, double);
#define HAVE_GFC_REAL_8
#define HAVE_GFC_COMPLEX_8
#define GFC_REAL_8_DIGITS 53
#define GFC_REAL_8_LITERAL(number) number
#define GFC_REAL_8_RADIX 2

REAL_KIND(10, long double);
#define HAVE_GFC_REAL_10
#define HAVE_GFC_COMPLEX_10
/* As on x86-64, so that RANDOM_NUMBER gives the same values. */
#define GFC_REAL_10_DIGITS 64
#define GFC_REAL_10_LITERAL(number) number##l
#define GFC_REAL_10_RADIX 2
long double manyhands_read_real_10(const char *text, char **end);

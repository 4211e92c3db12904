/* The complex inverse functions. musl uses the textbook formulas, which overflow, lose digits, and
 * choose the wrong side of branch cuts. */
#include <complex.h>

#include "binary128.h"

/* Beside a number above this, 1 is negligible. Its square still fits a float. */
#define LARGE 0x1p60f

#define REAL float
#define F(name) name##f
#include "inverse_complex.h"

#define REAL double
#define F(name) name
#include "inverse_complex.h"

#define REAL long double
#define F(name) name##l
#include "inverse_complex.h"

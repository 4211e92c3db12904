/* Applications include this only for the headers that it brings. */
#ifndef MANYHANDS_BOINC_COMMON_DEFS_H
#define MANYHANDS_BOINC_COMMON_DEFS_H
#include "parse.h"
#endif

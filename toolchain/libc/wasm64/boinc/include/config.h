/* Applications include this for the results of BOINC's own `configure`. */
#ifndef MANYHANDS_BOINC_CONFIG_H
#define MANYHANDS_BOINC_CONFIG_H
#include "version.h"
#define HOSTTYPE "wasm64-unknown-linux-gnu"
#define HAVE_DIRENT_H 1
#define HAVE_FCNTL_H 1
#define HAVE_PTHREAD 1
#define HAVE_SIGNAL_H 1
#define HAVE_STDINT_H 1
#define HAVE_STDLIB_H 1
#define HAVE_STRING_H 1
#define HAVE_SYS_RESOURCE_H 1
#define HAVE_SYS_STAT_H 1
#define HAVE_SYS_TIME_H 1
#define HAVE_SYS_TYPES_H 1
#define HAVE_UNISTD_H 1
#endif

/* Macros that all headers of this library use. */
#ifndef MANYHANDS_BOINC_LINKAGE_H
#define MANYHANDS_BOINC_LINKAGE_H

#ifdef __cplusplus
#define BOINC_BEGIN_C extern "C" {
#define BOINC_END_C }
#else
#define BOINC_BEGIN_C
#define BOINC_END_C
#endif

/* Our classes have other layouts than BOINC's. This gives their constructors other names too, so
 * that code which was compiled with BOINC's own headers does not link. */
#define BOINC_OWN_LAYOUT __attribute__((__abi_tag__("manyhands")))
#endif

/* The release of BOINC whose API this library implements. */
#ifndef MANYHANDS_BOINC_VERSION_H
#define MANYHANDS_BOINC_VERSION_H
#define BOINC_MAJOR_VERSION 7
#define BOINC_MINOR_VERSION 20
#define BOINC_RELEASE 5
#define BOINC_VERSION_STRING "7.20.5"
#endif

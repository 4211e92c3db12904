/* The error codes that applications use, with BOINC's values. */
#ifndef MANYHANDS_BOINC_ERROR_NUMBERS_H
#define MANYHANDS_BOINC_ERROR_NUMBERS_H

#define BOINC_SUCCESS 0
#define EXIT_SIGNAL 193
#define EXIT_CHILD_FAILED 195
#define EXIT_OUT_OF_MEMORY 205
#define EXIT_INIT_FAILURE 206
#define ERR_MALLOC (-101)
#define ERR_READ (-102)
#define ERR_WRITE (-103)
#define ERR_FREAD (-104)
#define ERR_FWRITE (-105)
#define ERR_IO (-106)
#define ERR_FOPEN (-108)
#define ERR_RENAME (-109)
#define ERR_UNLINK (-110)
#define ERR_OPENDIR (-111)
#define ERR_XML_PARSE (-112)
#define ERR_NULL (-116)
#define ERR_NEG (-117)
#define ERR_BUFFER_OVERFLOW (-118)
#define ERR_OPEN (-121)
#define ERR_THREAD (-124)
#define ERR_BAD_FORMAT (-126)
#define ERR_FILE_TOO_BIG (-131)
#define ERR_GETS (-139)
#define ERR_SCANF (-140)
#define ERR_READDIR (-143)
#define ERR_FORK (-147)
#define ERR_EXEC (-148)
#define ERR_NOT_IMPLEMENTED (-150)
#define ERR_NOT_FOUND (-161)
#define ERR_FILE_MISSING (-163)
#define ERR_INVALID_PARAM (-178)
#define ERR_TIMEOUT (-182)
#define ERR_NO_OPTION (-191)
#define ERR_MKDIR (-192)
#define ERR_RETRY (-199)
#define ERR_WRONG_SIZE (-200)
#define ERR_FFLUSH (-216)
#define ERR_FSYNC (-217)
#define ERR_TRUNCATE (-218)
#define ERR_BAD_FILENAME (-225)
#define ERR_RMDIR (-227)
#define ERR_STAT (-240)
#define ERR_FCLOSE (-241)

const char *boincerror(int number);
#endif

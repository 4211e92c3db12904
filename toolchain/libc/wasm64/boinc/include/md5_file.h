/* MD5 digests, as 32 hexadecimal digits. */
#ifndef MANYHANDS_BOINC_MD5_FILE_H
#define MANYHANDS_BOINC_MD5_FILE_H
#include <string>

#define MD5_LEN 64

std::string md5_string(const std::string &bytes);
std::string md5_string(const unsigned char *bytes, int size);
int md5_block(const unsigned char *bytes, int size, char *digest, const unsigned char *more = 0,
              int more_size = 0);
int md5_file(const char *path, char *digest, double &size);
#endif

/* Stubs for the name lookups that only musl declares. `network.c` has the others. */
#include <netdb.h>
#include <resolv.h>

#include "ours.h"

OURS int res_init(void) { return 0; }
OURS int res_query(const char *name, int class, int type, unsigned char *answer, int size) {
    STUB("res_query: fails, as there is no network");
    return h_errno = HOST_NOT_FOUND, -1;
}
OURS int res_search(const char *name, int class, int type, unsigned char *answer, int size) {
    return res_query(name, class, type, answer, size);
}

OURS struct hostent *gethostbyname2(const char *name, int family) { return gethostbyname(name); }
OURS int gethostbyname_r(const char *name, struct hostent *entry, char *buffer, size_t size,
                         struct hostent **result, int *error) {
    return *result = gethostbyname(name), *error = h_errno, 0;
}
OURS int gethostbyname2_r(const char *name, int family, struct hostent *entry, char *buffer,
                          size_t size, struct hostent **result, int *error) {
    return gethostbyname_r(name, entry, buffer, size, result, error);
}
OURS int gethostbyaddr_r(const void *address, socklen_t length, int family, struct hostent *entry,
                         char *buffer, size_t size, struct hostent **result, int *error) {
    return *result = gethostbyaddr(address, length, family), *error = h_errno, 0;
}

OURS struct servent *getservbyport(int port, const char *protocol) {
    STUB("getservbyport: finds no service");
    return NULL;
}
OURS int getservbyport_r(int port, const char *protocol, struct servent *entry, char *buffer,
                         size_t size, struct servent **result) {
    return *result = getservbyport(port, protocol), 0;
}
OURS int getservbyname_r(const char *name, const char *protocol, struct servent *entry,
                         char *buffer, size_t size, struct servent **result) {
    return *result = getservbyname(name, protocol), 0;
}

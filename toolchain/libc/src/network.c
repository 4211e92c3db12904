/* Network stubs. The sandbox has no network access. */
#include <ifaddrs.h>
#include <netdb.h>
#include <stdio.h>
#include <sys/socket.h>

#include "ours.h"

#ifndef h_errno
OURS int h_errno = 0;
#endif

OURS int socket(int family, int type, int protocol) {
    STUB("socket: fails with EAFNOSUPPORT, as there is no network");
    return refuse(EAFNOSUPPORT);
}
OURS int socketpair(int family, int type, int protocol, int ends[2]) {
    STUB("socketpair: fails with EAFNOSUPPORT");
    return refuse(EAFNOSUPPORT);
}

/* No descriptor is a socket. */
OURS int bind(int socket, const struct sockaddr *address, socklen_t length) {
    return refuse(ENOTSOCK);
}
OURS int connect(int socket, const struct sockaddr *address, socklen_t length) {
    return bind(socket, address, length);
}
OURS int listen(int socket, int backlog) { return refuse(ENOTSOCK); }
OURS int getsockname(int socket, struct sockaddr *restrict into, socklen_t *restrict length) {
    return refuse(ENOTSOCK);
}
OURS int getpeername(int socket, struct sockaddr *restrict into, socklen_t *restrict length) {
    return getsockname(socket, into, length);
}
OURS int setsockopt(int socket, int level, int name, const void *value, socklen_t length) {
    return refuse(ENOTSOCK);
}
OURS ssize_t sendto(int socket, const void *data, size_t length, int flags,
                    const struct sockaddr *to, socklen_t address_length) {
    return refuse(ENOTSOCK);
}
OURS ssize_t recvfrom(int socket, void *restrict into, size_t size, int flags,
                      struct sockaddr *restrict from, socklen_t *restrict address_length) {
    return refuse(ENOTSOCK);
}

static void *unknown_host(void) {
    STUB("gethostbyname, gethostbyaddr: host lookups fail, as there is no network");
    h_errno = HOST_NOT_FOUND;
    return NULL;
}
OURS struct hostent *gethostbyname(const char *name) { return (void)name, unknown_host(); }
OURS struct hostent *gethostbyaddr(const void *address, socklen_t length, int family) {
    return (void)address, (void)length, (void)family, unknown_host();
}
OURS struct servent *getservbyname(const char *name, const char *protocol) {
    STUB("getservbyname: finds no service");
    return NULL;
}
OURS struct protoent *getprotobyname(const char *name) {
    STUB("getprotobyname: finds no protocol");
    return NULL;
}
OURS int getaddrinfo(const char *restrict node, const char *restrict service,
                     const struct addrinfo *restrict hints, struct addrinfo **restrict into) {
    STUB("getaddrinfo: fails with EAI_FAIL, as there is no network");
    return EAI_FAIL;
}
OURS void freeaddrinfo(struct addrinfo *list) { (void)list; }
OURS int getnameinfo(const struct sockaddr *restrict address, socklen_t length, char *restrict host,
                     socklen_t host_size, char *restrict service, socklen_t service_size,
                     int flags) {
    STUB("getnameinfo: fails with EAI_FAIL, as there is no network");
    return EAI_FAIL;
}
OURS int getifaddrs(struct ifaddrs **list) {
    STUB("getifaddrs: fails with ENOSYS, as there is no network");
    return refuse(ENOSYS);
}
OURS void freeifaddrs(struct ifaddrs *list) {}
OURS const char *gai_strerror(int error) { return (void)error, "there is no network"; }
OURS const char *hstrerror(int error) { return (void)error, "there is no network"; }
OURS void herror(const char *prefix) { fprintf(stderr, "%s: %s\n", prefix, hstrerror(h_errno)); }

/* The process id and the host name. Programs seed generators from them, so they are drawn from the
 * unit's random bytes. That happens on first use, since it makes the result depend on the seed. */
#include <stdbool.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>
#include <wasi/api.h>

#include "identity.h"
#include "ours.h"

/* With Linux's 22 bits, two of 2,000 units would share an id in every third job. */
enum { FIRST_PROCESS_ID = 1000, PROCESS_IDS = 999000000 };

enum { PROCESS, HOST, PARTS };

static uint64_t drawn(int part) {
    static uint64_t parts[PARTS];
    static bool is_drawn;
    if (!is_drawn) is_drawn = __wasi_random_get((uint8_t *)parts, sizeof parts) == 0;
    return parts[part];
}

int manyhands_process_id(void) { return FIRST_PROCESS_ID + drawn(PROCESS) % PROCESS_IDS; }

void manyhands_host_name(char into[HOST_NAME_BYTES]) {
    memcpy(into, "node", 4);
    uint64_t number = drawn(HOST);
    for (int at = 4; at < HOST_NAME_BYTES - 1; at++, number /= 10) into[at] = '0' + number % 10;
    into[HOST_NAME_BYTES - 1] = '\0';
}

OURS pid_t getpid(void) { return manyhands_process_id(); }

OURS long gethostid(void) { return (int32_t)drawn(HOST); }

OURS int gethostname(char *into, size_t size) {
    char name[HOST_NAME_BYTES];
    manyhands_host_name(name);
    memcpy(into, name, size < sizeof name ? size : sizeof name);
    return size < sizeof name ? refuse(ENAMETOOLONG) : 0;
}

/* Files that are named like one of the sandbox's folders, as BOINC's usual `in` and `out` are.
 *
 * Those folders are in the working folder, so such a file is kept in `in` or `out` instead. The
 * paths here have no leading slash. With one, they would change a job's profile. */
#include <limits.h>
#include <stdbool.h>
#include <string.h>
#include <wasi/api.h>

#include "folder_names.h"

static const char NAMES[][5] = {"in", "out", "tmp", "home", "dev"};
enum { COUNT = sizeof NAMES / sizeof *NAMES };

/* Whether the program has used the name for a file. */
static bool is_claimed[COUNT];

/* Whether it has tried to make the folder. */
static bool is_folder_made[COUNT];

/* The index in NAMES of the relative `path`, or COUNT. */
static int index_of(const char *path) {
    while (path[0] == '.' && path[1] == '/') path += 1 + strspn(path + 1, "/");
    int index = 0;
    while (index < COUNT && strcmp(path, NAMES[index]) != 0) index++;
    return index;
}

bool manyhands_is_folder_name(const char *name) { return index_of(name) < COUNT; }

void manyhands_set_made(const char *path, bool is_made) {
    for (int index = 0; index < COUNT; index++) {
        size_t length = strlen(NAMES[index]);
        bool is_named = strncmp(path, NAMES[index], length) == 0;
        if (is_named && path[length + strspn(path + length, "/")] == '\0') {
            is_folder_made[index] = is_made;
        }
    }
}

bool manyhands_is_unmade(const char *path) {
    int index = index_of(path);
    return index < COUNT && !is_folder_made[index];
}

void manyhands_claim_for_file(const char *path) {
    int index = index_of(path);
    if (index < COUNT) is_claimed[index] = true;
}

void manyhands_avoid_folder(int root, char *path) {
    int index = index_of(path);
    if (index == COUNT) return;
    char input[sizeof "in/home"];
    strcpy(stpcpy(input, "in/"), NAMES[index]);
    __wasi_filestat_t found;
    if (__wasi_path_filestat_get(root, 0, input, &found) == 0 &&
        found.filetype == __WASI_FILETYPE_REGULAR_FILE) {
        strcpy(path, input);
    } else if (is_claimed[index]) {
        strcpy(stpcpy(path, "out/"), NAMES[index]);
    }
}

void manyhands_find_input(int root, char *path) {
    bool is_hidden = strncmp(path, "home/", 5) == 0 || strncmp(path, "tmp/", 4) == 0;
    if (!is_hidden || strlen(path) + sizeof "in/" > PATH_MAX) return;
    char input[PATH_MAX];
    strcpy(stpcpy(input, "in/"), path);
    __wasi_filestat_t found;
    if (__wasi_path_filestat_get(root, 0, input, &found) == 0 &&
        __wasi_path_filestat_get(root, 0, path, &found) != 0) {
        strcpy(path, input);
    }
}

#ifndef FOLDER_NAMES_H
#define FOLDER_NAMES_H
#include <stdbool.h>

/* Whether the sandbox has a folder of this name in the working folder. */
bool manyhands_is_folder_name(const char *name);

/* Notes whether the program has made the folder `path`, in case it is one of those. */
void manyhands_set_made(const char *path, bool is_made);

/* Whether `path` is one of those folders, and would not exist natively. */
bool manyhands_is_unmade(const char *path);

/* Notes that `path` is meant to be a file, even if the sandbox has a folder of that name. */
void manyhands_claim_for_file(const char *path);

/* If `path`, relative to `root`, is such a file or an input, replaces it with the file's path. */
void manyhands_avoid_folder(int root, char *path);

/* If `path`, relative to `root`, is missing below `home` or `tmp` but is an input, replaces it with
 * the input's path. The sandbox does not copy inputs into those folders. */
void manyhands_find_input(int root, char *path);
#endif

#ifndef FOLDER_NAMES_H
#define FOLDER_NAMES_H

/* Notes that `path` is meant to be a file, even if the sandbox has a folder of that name. */
void manyhands_claim_for_file(const char *path);

/* If `path`, relative to `root`, is such a file or an input, replaces it with the file's path. */
void manyhands_avoid_folder(int root, char *path);
#endif

/* Files and folders. Functions that change something return 0 or an error code. */
#ifndef MANYHANDS_BOINC_FILESYS_H
#define MANYHANDS_BOINC_FILESYS_H
#include <dirent.h>
#include <stdio.h>
#include <sys/param.h>
#include <sys/types.h>

#include "linkage.h"

BOINC_BEGIN_C
FILE *boinc_fopen(const char *path, const char *mode);
int boinc_copy(const char *from, const char *to);
int boinc_rename(const char *from, const char *to);
int boinc_delete_file(const char *path);
int boinc_touch_file(const char *path);
int boinc_truncate(const char *path, double size);
int boinc_mkdir(const char *path);
int boinc_make_dirs(const char *base, const char *file);
int boinc_rmdir(const char *path);
void boinc_getcwd(char *into);
void relative_to_absolute(const char *path, char *into);
int boinc_file_exists(const char *path);
int boinc_file_or_symlink_exists(const char *path);
int is_file(const char *path);
int is_dir(const char *path);
int is_file_follow_symlinks(const char *path);
int is_dir_follow_symlinks(const char *path);
int is_symlink(const char *path);
BOINC_END_C

#ifdef __cplusplus
#include <string>

int file_size(const char *path, double &size);
int dir_size(const char *path, double &size, bool is_recursive = true);
int clean_out_dir(const char *path);
inline bool is_path_absolute(const std::string &path) { return path[0] == '/'; }

/* A unit is one process, so nothing competes for a lock. */
struct FILE_LOCK {
    bool locked;
    FILE_LOCK() : locked(false) {}
    int lock(const char *path) { return locked = true, boinc_touch_file(path); }
    int unlock(const char *path) { return locked = false, boinc_delete_file(path); }
};

/* Listings leave out `.` and `..`. */
typedef DIR *DIRREF;
DIRREF dir_open(const char *path);
int dir_scan(std::string &name, DIRREF folder);
int dir_scan(char *name, DIRREF folder, int size);
void dir_close(DIRREF folder);
bool is_dir_empty(const char *path);

class DirScanner {
    DIRREF folder;

public:
    DirScanner(const std::string &path) : folder(dir_open(path.c_str())) {}
    ~DirScanner() { dir_close(folder); }
    bool scan(std::string &name) { return dir_scan(name, folder) == 0; }
};
#endif
#endif

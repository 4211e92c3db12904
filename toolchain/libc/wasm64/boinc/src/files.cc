// Files and folders.
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include "app_ipc.h"
#include "util.h"

extern "C" {
#include "folder_names.h"
}

// An input is in the working folder under its logical name, unless it is a link in BOINC's format.
int boinc_resolve_filename_s(const char *logical, std::string &physical) {
    if (logical == nullptr) return ERR_NULL;
    manyhands_claim_for_file(logical);
    std::string start;
    read_file_string(logical, start, MAXPATHLEN);
    start = start.substr(0, start.find('\n'));
    if (!parse_str(start.c_str(), "<soft_link>", physical)) physical = logical;
    return 0;
}
int boinc_resolve_filename(const char *logical, char *physical, int size) {
    std::string path;
    if (int error = boinc_resolve_filename_s(logical, path)) return error;
    return strlcpy(physical, path.c_str(), size), 0;
}

static mode_t type_of(const char *path, decltype(stat) *inspect = lstat) {
    struct stat status;
    return inspect(path, &status) == 0 ? status.st_mode & S_IFMT : 0;
}
int is_file(const char *path) { return type_of(path) == S_IFREG; }
int is_dir(const char *path) { return type_of(path) == S_IFDIR; }
int is_file_follow_symlinks(const char *path) { return type_of(path, stat) == S_IFREG; }
int is_dir_follow_symlinks(const char *path) { return type_of(path, stat) == S_IFDIR; }
int is_symlink(const char *path) { return type_of(path) == S_IFLNK; }
int boinc_file_or_symlink_exists(const char *path) { return type_of(path) != 0; }
int boinc_file_exists(const char *path) { return access(path, F_OK) == 0; }

int file_size(const char *path, double &size) {
    struct stat status;
    return stat(path, &status) == 0 ? (size = status.st_size, 0) : ERR_NOT_FOUND;
}

FILE *boinc_fopen(const char *path, const char *mode) { return fopen(path, mode); }
int boinc_rename(const char *from, const char *to) { return rename(from, to) ? ERR_RENAME : 0; }
int boinc_truncate(const char *path, double size) {
    return truncate(path, size) ? ERR_TRUNCATE : 0;
}
int boinc_mkdir(const char *path) { return is_dir(path) || !mkdir(path, 0771) ? 0 : ERR_MKDIR; }
int boinc_make_dirs(const char *base, const char *file) {
    for (const char *end = file; (end = strchr(end, '/')); end++) {
        if (int error = boinc_mkdir((base + ("/" + std::string(file, end))).c_str())) return error;
    }
    return 0;
}
int boinc_rmdir(const char *path) { return rmdir(path) ? ERR_RMDIR : 0; }
int boinc_delete_file(const char *path) { return type_of(path) && unlink(path) ? ERR_UNLINK : 0; }
int boinc_touch_file(const char *path) {
    FILE *file = fopen(path, "a");
    return file == nullptr ? -1 : fclose(file);
}

int boinc_copy(const char *from, const char *to) {
    FILE *in = fopen(from, "rb"), *out = in ? fopen(to, "wb") : nullptr;
    int error = out ? copy_stream(in, out) : ERR_FOPEN;
    if (in != nullptr) fclose(in);
    return out != nullptr && fclose(out) != 0 ? ERR_FWRITE : error;
}

void boinc_getcwd(char *into) { getcwd(into, MAXPATHLEN); }
void relative_to_absolute(const char *path, char *into) {
    boinc_getcwd(into);
    if (*path != 0) strcat(strcat(into, strcmp(into, "/") == 0 ? "" : "/"), path);
}

int read_file_string(const char *path, std::string &text, size_t limit, bool from_end) {
    text.clear();
    double size;
    if (int error = file_size(path, size)) return error;
    FILE *file = fopen(path, "rb");
    if (file == nullptr) return ERR_FOPEN;
    text.resize(limit == 0 ? size : std::min<size_t>(size, limit));
    if (from_end) fseek(file, size - text.size(), SEEK_SET);
    text.resize(fread(text.data(), 1, text.size(), file));
    return fclose(file);
}
int read_file_malloc(const char *path, char *&into, size_t limit, bool from_end) {
    std::string text;
    if (int error = read_file_string(path, text, limit, from_end)) return error;
    into = static_cast<char *>(malloc(text.size() + 1));
    return into == nullptr ? ERR_MALLOC : (memcpy(into, text.c_str(), text.size() + 1), 0);
}

DIRREF dir_open(const char *path) { return opendir(path); }
void dir_close(DIRREF folder) {
    if (folder != nullptr) closedir(folder);
}
int dir_scan(std::string &name, DIRREF folder) {
    while (dirent *entry = folder ? readdir(folder) : nullptr) {
        std::string found = entry->d_name;
        if (found != "." && found != "..") return name = found, 0;
    }
    return ERR_READDIR;
}
int dir_scan(char *into, DIRREF folder, int size) {
    std::string name;
    if (int error = dir_scan(name, folder)) return error;
    if (into != nullptr) strlcpy(into, name.c_str(), size);
    return 0;
}
bool is_dir_empty(const char *path) {
    std::string name;
    return !DirScanner(path).scan(name);
}

int dir_size(const char *path, double &total, bool is_recursive) {
    if (!is_dir(path)) return ERR_OPENDIR;
    total = 0;
    DirScanner scanner(path);
    for (std::string name; scanner.scan(name);) {
        std::string entry = path + ("/" + name);
        double size = 0;
        if (is_file(entry.c_str())) file_size(entry.c_str(), size);
        else if (is_recursive) dir_size(entry.c_str(), size, true);
        total += size;
    }
    return 0;
}

int clean_out_dir(const char *path) {
    std::vector<std::string> entries;
    DirScanner scanner(path);
    for (std::string name; scanner.scan(name);) entries.push_back(path + ("/" + name));
    int error = 0;
    for (const std::string &entry : entries) {
        if (is_dir(entry.c_str())) clean_out_dir(entry.c_str());
        if (remove(entry.c_str()) != 0) error = ERR_UNLINK;
    }
    return error;
}

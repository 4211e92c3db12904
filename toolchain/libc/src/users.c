/* Users and groups. There is one of each, without privileges. */
#include <grp.h>
#include <pwd.h>
#include <string.h>
#include <unistd.h>

#include "ours.h"
#include "permissions.h"

#define NAME "guest"

static char name[] = NAME, empty[] = "", home[] = "/home", temporary[] = "/tmp";
static char shell[] = "/bin/sh";
static char *members[] = {name, NULL};
static struct passwd user = {name, empty, USER_ID, USER_ID, name, home, shell};
static struct group group = {name, empty, USER_ID, members};

OURS uid_t getuid(void) { return USER_ID; }
OURS uid_t geteuid(void) { return USER_ID; }
OURS gid_t getgid(void) { return USER_ID; }
OURS gid_t getegid(void) { return USER_ID; }
OURS int getgroups(int size, gid_t groups[]) {
    if (size > 0) groups[0] = USER_ID;
    return 1;
}
static int set_id(unsigned id) { return id == USER_ID ? 0 : refuse(EPERM); }
static int set_id_if_given(unsigned id) { return id == -1U ? 0 : set_id(id); }
OURS int setuid(uid_t id) { return set_id(id); }
OURS int seteuid(uid_t id) { return set_id(id); }
OURS int setgid(gid_t id) { return set_id(id); }
OURS int setegid(gid_t id) { return set_id(id); }
OURS int setreuid(uid_t real, uid_t effective) {
    return set_id_if_given(real) | set_id_if_given(effective);
}
OURS int setregid(gid_t real, gid_t effective) {
    return set_id_if_given(real) | set_id_if_given(effective);
}
OURS int setgroups(size_t count, const gid_t *groups) { return refuse(EPERM); }
OURS int initgroups(const char *login, gid_t gid) { return refuse(EPERM); }

OURS char *getlogin(void) { return name; }
OURS int getlogin_r(char *into, size_t size) {
    if (size < sizeof name) return ERANGE;
    memcpy(into, name, sizeof name);
    return 0;
}
OURS char *getpass(const char *prompt) { return refuse_pointer(ENXIO); }

/* Profile 2 has no home directory. */
static struct passwd *only_user(void) {
    int saved = errno;
    user.pw_dir = access(home, F_OK) == 0 ? home : temporary;
    errno = saved;
    return &user;
}
OURS struct passwd *getpwuid(uid_t key) { return key == USER_ID ? only_user() : NULL; }
OURS struct passwd *getpwnam(const char *key) {
    return strcmp(key, name) == 0 ? only_user() : NULL;
}
/* The entry never changes, so its strings are not copied to the caller's buffer. */
static int copy_entry(struct passwd *entry, struct passwd *into, struct passwd **result) {
    *result = NULL;
    if (entry != NULL) {
        *into = *entry;
        *result = into;
    }
    return 0;
}
OURS int getpwuid_r(uid_t key, struct passwd *into, char *text, size_t size,
                    struct passwd **result) {
    return copy_entry(getpwuid(key), into, result);
}
OURS int getpwnam_r(const char *key, struct passwd *into, char *text, size_t size,
                    struct passwd **result) {
    return copy_entry(getpwnam(key), into, result);
}

static int user_cursor, group_cursor;
OURS struct passwd *getpwent(void) { return user_cursor++ ? NULL : only_user(); }
OURS void setpwent(void) { user_cursor = 0; }
OURS void endpwent(void) { user_cursor = 0; }

OURS struct group *getgrgid(gid_t key) { return key == USER_ID ? &group : NULL; }
OURS struct group *getgrnam(const char *key) { return strcmp(key, name) == 0 ? &group : NULL; }
OURS struct group *getgrent(void) { return group_cursor++ ? NULL : &group; }
OURS void setgrent(void) { group_cursor = 0; }
OURS void endgrent(void) { group_cursor = 0; }

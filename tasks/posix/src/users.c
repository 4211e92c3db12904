/* Users and groups: one of each, without special rights. */
#include <grp.h>
#include <pwd.h>
#include <string.h>
#include <unistd.h>

#include "ours.h"
#include "permissions.h"

#define NAME "guest"

static char name[] = NAME, nothing[] = "", home[] = "/home", temporary[] = "/tmp";
static char shell[] = "/bin/sh";
static char *members[] = {name, NULL};
static struct passwd user = {name, nothing, USER_ID, USER_ID, name, home, shell};
static struct group group = {name, nothing, USER_ID, members};

OURS uid_t getuid(void) { return USER_ID; }
OURS uid_t geteuid(void) { return USER_ID; }
OURS gid_t getgid(void) { return USER_ID; }
OURS gid_t getegid(void) { return USER_ID; }
OURS int getgroups(int room, gid_t groups[]) {
    if (room > 0) groups[0] = USER_ID;
    return 1;
}
static int become(unsigned other) { return other == USER_ID ? 0 : refuse(EPERM); }
static int keep_or_become(unsigned other) { return other == -1U ? 0 : become(other); }
OURS int setuid(uid_t other) { return become(other); }
OURS int seteuid(uid_t other) { return become(other); }
OURS int setgid(gid_t other) { return become(other); }
OURS int setegid(gid_t other) { return become(other); }
OURS int setreuid(uid_t real, uid_t effective) {
    return keep_or_become(real) | keep_or_become(effective);
}
OURS int setregid(gid_t real, gid_t effective) {
    return keep_or_become(real) | keep_or_become(effective);
}
OURS int setgroups(size_t count, const gid_t *groups) {
    (void)count, (void)groups;
    return refuse(EPERM);
}
OURS int initgroups(const char *of, gid_t with) {
    (void)of, (void)with;
    return refuse(EPERM);
}

OURS char *getlogin(void) { return name; }
OURS int getlogin_r(char *into, size_t room) {
    if (room < sizeof name) return ERANGE;
    memcpy(into, name, sizeof name);
    return 0;
}
OURS char *getpass(const char *question) {
    (void)question;
    return refuse_pointer(ENXIO);
}

/* Profile 2 has no home directory. */
static struct passwd *only_user(void) {
    int saved = errno;
    user.pw_dir = access(home, F_OK) == 0 ? home : temporary;
    errno = saved;
    return &user;
}
OURS struct passwd *getpwuid(uid_t wanted) { return wanted == USER_ID ? only_user() : NULL; }
OURS struct passwd *getpwnam(const char *wanted) {
    return strcmp(wanted, name) == 0 ? only_user() : NULL;
}
/* The entry never changes, so it needs no room of the caller's. */
static int found(struct passwd *entry, struct passwd *into, struct passwd **result) {
    *result = NULL;
    if (entry != NULL) {
        *into = *entry;
        *result = into;
    }
    return 0;
}
OURS int getpwuid_r(uid_t wanted, struct passwd *into, char *text, size_t room,
                    struct passwd **result) {
    (void)text, (void)room;
    return found(getpwuid(wanted), into, result);
}
OURS int getpwnam_r(const char *wanted, struct passwd *into, char *text, size_t room,
                    struct passwd **result) {
    (void)text, (void)room;
    return found(getpwnam(wanted), into, result);
}

static int users_told, groups_told;
OURS struct passwd *getpwent(void) { return users_told++ ? NULL : only_user(); }
OURS void setpwent(void) { users_told = 0; }
OURS void endpwent(void) { users_told = 0; }

OURS struct group *getgrgid(gid_t wanted) { return wanted == USER_ID ? &group : NULL; }
OURS struct group *getgrnam(const char *wanted) {
    return strcmp(wanted, name) == 0 ? &group : NULL;
}
OURS struct group *getgrent(void) { return groups_told++ ? NULL : &group; }
OURS void setgrent(void) { groups_told = 0; }
OURS void endgrent(void) { groups_told = 0; }

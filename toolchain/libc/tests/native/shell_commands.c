// `system` with the everyday file commands: their statuses, and the files that they leave.
// only: -m64
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static const char *const LINES[] = {
    "mkdir -p a/b/c 'with space' x/", "mkdir a", "mkdir -p a/b", "mkdir no/parent",
    "echo one  \"two  2\" th\\ ree > f1; echo -n more >> f1", "touch f2 a/f3 && cat f1 f2 f1 >f4",
    "mkdir -p f1/below", "cat missing f1 > f5 2>/dev/null", "cat < f1", "cat f1 - < f4 1>>f2",
    "cat f4 >> f4", "cat a", "cat f1 > no/file", "> empty", "cp f1 a", "cp f1 f2 a/b/", "cp f1 f1",
    "cp f1 f2 f4", "cp a copy", "cp -r a copy", "cp -R a copy", "cp -a a/. x", "cp missing a",
    "/bin/cp -pf f? 'with space'", "cp f1 no/", "mv f5 moved", "mv moved empty a/b/c", "mv f1 f1",
    "mv copy/a renamed", "mv missing a || echo failed", "mv a a/b", "rm missing", "rm -f missing",
    "rm -f", "rm", "rm x", "rm x/b -rf", "\\rm --force *.none f[2]", "rm 'f*'", "rm -r .",
    "echo f* 'f*' \"*\"4 none*", "touch -- -f; rm -- -f", "rmdir a", "rmdir renamed/b/c",
    "cd copy && rm -r b && touch here # a comment", "cd missing && touch wrong",
    "true; cat no >f6 2>/dev/null", "cat no >/dev/null 2>&1",
    "mkdir out tmp && touch out/o tmp/t", "rm -rf out tmp", "", "mkdir d;\ncp -r c* d;",
};

static void list(const char *folder) {
    struct dirent **entries;
    for (int i = 0, count = scandir(folder, &entries, NULL, alphasort); i < count; i++) {
        char path[1000];
        struct stat status;
        snprintf(path, sizeof path, "%s/%s", folder, entries[i]->d_name);
        if (entries[i]->d_name[0] == '.' || stat(path, &status) != 0) continue;
        printf(" %s:%ld", path + 2, S_ISDIR(status.st_mode) ? -1 : status.st_size);
        if (S_ISDIR(status.st_mode)) list(path);
    }
}

static void run(const char *line) {
    fflush(stdout);
    printf("\n%s: %d\n", line, system(line));
    list(".");
}

#define ANY(choices) choices[rand() % (sizeof choices / sizeof *choices)]

static void run_random_line(void) {
    static const char *const TOOLS[] = {"mkdir", "mkdir -p", "rmdir", "rm", "rm -r", "rm -f", "cp",
        "cp -r", "mv", "touch", "cat", "echo text >"};
    static const char *const PATHS[] = {"p", "q", "r", "p/", "p/q", "q/r", "q/p/r"};
    const char *tool = ANY(TOOLS), *first = ANY(PATHS), *second = ANY(PATHS);
    char line[100];
    // What is left of a copy into itself depends on the order of the folder's entries.
    if (strcmp(tool, "cp -r") == 0 && first[0] == second[0]) return;
    snprintf(line, sizeof line, "%s %s %s 2>/dev/null", tool, first, second);
    run(line);
}

int main(void) {
    // The sandbox's own folders.
    printf("%d %d\n", system(NULL), system("mkdir out tmp && touch out/o && rm -r out tmp"));
    printf("%d\n", system("echo a > a; mv a tmp; rm -f out; mkdir home && cp tmp home/b"));
    fflush(stdout);
    system("cat home/b; rm -r tmp home; touch only; echo o* t* d*; rm only; mkdir work");
    if (chdir("work") != 0) return 1;
    for (size_t i = 0; i < sizeof LINES / sizeof *LINES; i++) run(LINES[i]);
    for (int round = 0; round < 1000; round++) {
        if (round % 25 == 0) run("rm -rf ./*");
        run_random_line();
    }
}

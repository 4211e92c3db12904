/* A shell for `system` that has the everyday file commands, and runs them in this process.
 *
 * A command line is parsed whole before any of it runs. If it has anything that is not supported,
 * such as a pipe or another program, none of it runs. */
#ifndef SHELL_H
#define SHELL_H
#include <stdbool.h>
#include <stddef.h>

struct word {
    /* Without its quotes. */
    char *text;
    /* For `glob`, if it has a wildcard outside of quotes; else NULL. */
    char *pattern;
};

/* Opens `path` as the standard stream `target`. Without a path, it copies the stream `source`. */
struct redirection {
    int target, source, flags;
    char *path;
};

enum { REDIRECTIONS_MAX = 4 };

/* When a command runs: after `;`, `&&` or `||`. */
enum condition { ALWAYS, AFTER_SUCCESS, AFTER_FAILURE };

struct command {
    enum condition condition;
    struct word *words;
    int word_count, redirection_count;
    struct redirection redirections[REDIRECTIONS_MAX];
    struct command *next;
};

/* One run of a tool. */
struct call {
    const char *tool;
    int streams[3];
    /* The letters of its options, as the bits of OPTION. */
    unsigned long options;
    char **operands;
    int count;
};

#define OPTION(letter) (1ul << ((letter) - 'A'))

struct tool {
    const char *name;
    /* The letters of the options that it supports, or NULL if all arguments are operands. */
    const char *options;
    /* Returns whether it has succeeded. */
    bool (*run)(const struct call *);
};

/* Returns false for syntax that is not supported. Either way, `first` must be freed. */
bool manyhands_shell_parse(const char *line, struct command **first);
void manyhands_shell_free(struct command *first);

/* The tool with this name or path, or NULL. */
const struct tool *manyhands_shell_tool(const char *name);

/* Whether `path` is one of the folders that the sandbox adds to the working folder. */
bool manyhands_is_sandbox_folder(const char *path);
#endif

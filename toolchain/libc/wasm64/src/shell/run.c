/* Runs parsed commands. */
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "../ours.h"
#include "shell.h"

/* The exit codes of dash, for its own errors, and of the tools. */
enum { TOOL_FAILED = 1, SHELL_FAILED = 2 };

static const struct {
    const char *name, *letter;
} LONG_OPTIONS[] = {{"--force", "f"}, {"--parents", "p"}, {"--recursive", "r"}};

/* Adds the options in `argument`. Returns false if the tool lacks one. */
static bool add_options(const struct tool *tool, const char *argument, struct call *call) {
    const char *letters = argument + 1;
    for (size_t i = 0; i < sizeof LONG_OPTIONS / sizeof *LONG_OPTIONS; i++) {
        if (strcmp(argument, LONG_OPTIONS[i].name) == 0) letters = LONG_OPTIONS[i].letter;
    }
    /* `cp --parents` is not `cp -p`. */
    if (strcmp(argument, "--parents") == 0 && strcmp(tool->name, "mkdir") != 0) return false;
    for (; *letters != '\0'; letters++) {
        if (strchr(tool->options, *letters) == NULL) return false;
        call->options |= OPTION(*letters);
    }
    return true;
}

/* Whether `argument` is an option. As in GNU's tools, options may follow operands, until `--`. */
static bool is_option(const struct tool *tool, const char *argument, bool has_options_ended) {
    return tool->options != NULL && !has_options_ended && argument[0] == '-' && argument[1] != '\0';
}

static bool is_supported(const struct command *command) {
    if (command->word_count == 0) return true;
    const struct tool *tool = manyhands_shell_tool(command->words[0].text);
    bool has_options_ended = false;
    for (int i = 1; tool != NULL && i < command->word_count; i++) {
        const char *text = command->words[i].text;
        /* Shells differ on the escapes and the options of `echo`. */
        if (tool->options == NULL && (strchr(text, '\\') || (i == 1 && text[0] == '-'))) {
            if (strcmp(tool->name, "echo") != 0 || strcmp(text, "-n") != 0) return false;
        }
        if (!is_option(tool, text, has_options_ended)) continue;
        has_options_ended = strcmp(text, "--") == 0;
        if (!has_options_ended && !add_options(tool, text, &(struct call){0})) return false;
    }
    return tool != NULL && (strcmp(tool->name, "cd") != 0 || command->word_count == 2);
}

static void add_operand(struct call *call, const char *text) {
    char **operands = reallocarray(call->operands, call->count + 1, sizeof *operands);
    if (operands == NULL || (operands[call->count++] = strdup(text)) == NULL) {
        manyhands_give_up("there is no memory left for the command", call->tool);
    }
    call->operands = operands;
}

/* Adds a word's matches, or else the word itself. */
static void expand(const struct word *word, struct call *call) {
    int before = call->count;
    glob_t matches;
    if (word->pattern != NULL && glob(word->pattern, 0, NULL, &matches) == 0) {
        for (size_t i = 0; i < matches.gl_pathc; i++) {
            /* Skip the sandbox's folders, also one whose name a removed file had. */
            const char *path = matches.gl_pathv[i];
            struct stat status;
            if (lstat(path, &status) == 0 && !manyhands_is_sandbox_folder(path)) {
                add_operand(call, path);
            }
        }
        globfree(&matches);
    }
    if (call->count == before) add_operand(call, word->text);
}

static int run_tool(const struct command *command, struct call *call) {
    const struct tool *tool = manyhands_shell_tool(command->words[0].text);
    bool has_options_ended = false;
    call->tool = tool->name;
    for (int i = 1; i < command->word_count; i++) {
        const struct word *word = &command->words[i];
        if (!is_option(tool, word->text, has_options_ended)) {
            expand(word, call);
        } else if (!(has_options_ended = strcmp(word->text, "--") == 0)) {
            add_options(tool, word->text, call);
        }
    }
    bool has_succeeded = tool->run(call);
    while (call->count > 0) free(call->operands[--call->count]);
    free(call->operands);
    return has_succeeded ? 0 : strcmp(tool->name, "cd") == 0 ? SHELL_FAILED : TOOL_FAILED;
}

static int run(const struct command *command) {
    struct call call = {.streams = {0, 1, 2}};
    int opened[REDIRECTIONS_MAX], count = 0, code = 0;
    for (int i = 0; i < command->redirection_count && code == 0; i++) {
        const struct redirection *it = &command->redirections[i];
        int file = it->path ? open(it->path, it->flags, 0666) : call.streams[it->source];
        if (file < 0) {
            dprintf(call.streams[2], "sh: cannot open %s: %s\n", it->path, strerror(errno));
            code = SHELL_FAILED;
        } else if (it->path != NULL) {
            opened[count++] = file;
        }
        call.streams[it->target] = file;
    }
    if (code == 0 && command->word_count > 0) code = run_tool(command, &call);
    while (count > 0) close(opened[--count]);
    return code;
}

int manyhands_run_commands(const char *line) {
    int code = 0, error = errno;
    char folder[PATH_MAX];
    struct command *first = NULL;
    bool is_runnable = manyhands_shell_parse(line, &first) && getcwd(folder, sizeof folder);
    for (struct command *it = first; it != NULL; it = it->next) {
        is_runnable = is_runnable && is_supported(it);
    }
    for (struct command *it = first; is_runnable && it != NULL; it = it->next) {
        if (it->condition == ALWAYS || (it->condition == AFTER_SUCCESS) == (code == 0)) {
            code = run(it);
        }
    }
    /* `cd` affects only the shell. */
    if (is_runnable) chdir(folder);
    manyhands_shell_free(first);
    errno = error;
    return is_runnable ? code : -1;
}

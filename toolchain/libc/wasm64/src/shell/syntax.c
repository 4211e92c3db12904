/* Splits a command line into commands, words and redirections. */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

#include "shell.h"

static const char BLANKS[] = " \t", WORD_ENDS[] = " \t\n;&|<>";

/* Expansions and groups. Shells differ on braces. */
static const char UNSUPPORTED[] = "$`(){}";

static bool is_one_of(char character, const char *set) {
    return character != '\0' && strchr(set, character) != NULL;
}

/* Skips `prefix`, if the text starts with it. */
static bool take(const char **at, const char *prefix) {
    bool is_there = strncmp(*at, prefix, strlen(prefix)) == 0;
    if (is_there) *at += strlen(prefix);
    return is_there;
}

/* Fills buffers that are large enough, and sets `is_pattern`. */
static bool scan_word(const char **at, char *text, char *pattern, bool *is_pattern) {
    const char *start = *at;
    char quote = 0;
    if (**at == '~') return false;
    for (; **at != '\0' && (quote || !is_one_of(**at, WORD_ENDS)); ++*at) {
        char next = **at;
        if (quote ? next == quote : next == '\'' || next == '"') {
            quote = quote ? 0 : next;
            continue;
        }
        bool may_escape = !quote || (quote == '"' && is_one_of((*at)[1], "$`\"\\"));
        bool is_escaped = next == '\\' && may_escape;
        if (is_escaped) {
            next = *++*at;
            if (next == '\0' || next == '\n') return false;
        } else if (quote != '\'' && is_one_of(next, quote ? "$`" : UNSUPPORTED)) {
            return false;
        }
        bool is_literal = quote || is_escaped;
        *is_pattern |= !is_literal && is_one_of(next, "*?[");
        if (is_literal && is_one_of(next, "*?[\\")) *pattern++ = '\\';
        *text++ = *pattern++ = next;
    }
    *text = *pattern = '\0';
    return !quote && *at > start;
}

/* Reads a word. Even on failure, it must be freed. */
static bool read_word(const char **at, struct word *word) {
    size_t room = strlen(*at) + 1;
    char *text = malloc(room), *pattern = malloc(2 * room);
    bool is_pattern = false;
    bool is_valid = text && pattern && scan_word(at, text, pattern, &is_pattern);
    *word = (struct word){is_valid ? strdup(text) : NULL, NULL};
    if (is_valid && is_pattern) word->pattern = strdup(pattern);
    free(text);
    free(pattern);
    return word->text != NULL && (!is_pattern || word->pattern != NULL);
}

static bool read_redirection(const char **at, struct command *command) {
    if (command->redirection_count == REDIRECTIONS_MAX) return false;
    struct redirection *into = &command->redirections[command->redirection_count++];
    int number = is_one_of(**at, "0123456789") ? *(*at)++ - '0' : -1;
    if (take(at, "<")) {
        *into = (struct redirection){.target = 0, .flags = O_RDONLY};
    } else {
        int mode = take(at, ">>") ? O_APPEND : (take(at, ">"), O_TRUNC);
        *into = (struct redirection){number == 2 ? 2 : 1, .flags = O_WRONLY | O_CREAT | mode};
        into->source = take(at, "&1") ? 1 : take(at, "&2") ? 2 : 0;
    }
    if (number >= 0 && number != into->target) return false;
    if (into->source != 0) return **at == '\0' || is_one_of(**at, WORD_ENDS);
    *at += strspn(*at, BLANKS);
    struct word path;
    bool is_valid = read_word(at, &path) && path.pattern == NULL;
    into->path = path.text;
    free(path.pattern);
    return is_valid;
}

/* Reads up to the next separator. */
static bool read_command(const char **at, struct command *command) {
    for (;;) {
        *at += strspn(*at, BLANKS);
        if (**at == '#') *at += strcspn(*at, "\n");
        if (**at == '\0' || is_one_of(**at, "\n;&|")) return true;
        if (is_one_of((*at)[is_one_of(**at, "0123456789")], "<>")) {
            if (!read_redirection(at, command)) return false;
            continue;
        }
        struct word *words = reallocarray(command->words, command->word_count + 1, sizeof *words);
        if (words == NULL) return false;
        command->words = words;
        if (!read_word(at, &words[command->word_count++])) return false;
    }
}

bool manyhands_shell_parse(const char *at, struct command **first) {
    enum condition condition = ALWAYS;
    for (struct command **last = first;; last = &(*last)->next) {
        at += strspn(at, " \t\n");
        if (*at == '\0') return condition == ALWAYS;
        struct command *command = *last = calloc(1, sizeof **last);
        if (command == NULL || !read_command(&at, command)) return false;
        if (command->word_count + command->redirection_count == 0) return false;
        command->condition = condition;
        condition = take(&at, "&&") ? AFTER_SUCCESS : take(&at, "||") ? AFTER_FAILURE : ALWAYS;
        if (condition == ALWAYS && !take(&at, ";") && is_one_of(*at, "&|")) return false;
    }
}

void manyhands_shell_free(struct command *command) {
    while (command != NULL) {
        struct command *next = command->next;
        for (int i = 0; i < command->word_count; i++) {
            free(command->words[i].text);
            free(command->words[i].pattern);
        }
        for (int i = 0; i < command->redirection_count; i++) free(command->redirections[i].path);
        free(command->words);
        free(command);
        command = next;
    }
}

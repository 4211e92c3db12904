/* GNU getopt. musl's stops at the first operand, so that `program input -t 4` ignores the option.
 *
 * Operands that were skipped are moved behind an option only at the next call, as in glibc:
 * programs read further arguments of an option from argv[optind]. */
#include <getopt.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../ours.h"

OURS char *optarg;
OURS int optind = 1, opterr = 1, optopt = '?', optreset;

static enum { UNINITIALISED, PERMUTE, STOP_AT_OPERAND, RETURN_OPERANDS } ordering;
/* The rest of a group of short options like `-abc`. */
static char *group;
/* The range of argv that holds the operands skipped so far. */
static int operands_start, operands_end;

struct call {
    int argc;
    char **argv;
    const char *letters;
    const struct option *options;
    int *index;
    int is_long_only;
};

enum { END = -1, OPERAND = 1, AT_OPTION = -2, NOT_LONG = -3 };

static int report(const struct call *call, int option, const char *format, ...) {
    optopt = option;
    if (opterr == 0 || call->letters[0] == ':') return '?';
    va_list arguments;
    va_start(arguments, format);
    fprintf(stderr, "%s: ", call->argv[0]);
    vfprintf(stderr, format, arguments);
    fputc('\n', stderr);
    va_end(arguments);
    return '?';
}

static int is_operand(const char *argument) { return argument[0] != '-' || argument[1] == '\0'; }

/* Moves the skipped operands to just before argv[optind]. */
static void gather_operands(char **argv) {
    for (; operands_end < optind; operands_start++, operands_end++) {
        char *option = argv[operands_end], **first = argv + operands_start;
        memmove(first + 1, first, (operands_end - operands_start) * sizeof *argv);
        *first = option;
    }
}

/* Advances optind to the next option. Returns AT_OPTION, or else getopt's result. */
static int find_option(const struct call *call) {
    /* The program may have moved optind back. */
    if (operands_end > optind) operands_end = optind;
    if (operands_start > optind) operands_start = optind;
    if (optind > call->argc) return END;
    gather_operands(call->argv);
    if (ordering == PERMUTE) {
        while (optind < call->argc && is_operand(call->argv[optind])) operands_end = ++optind;
    }
    if (optind < call->argc && strcmp(call->argv[optind], "--") == 0) {
        optind++;
        gather_operands(call->argv);
        operands_end = optind = call->argc;
    }
    if (optind == call->argc) {
        optind = operands_start;
        return END;
    }
    if (!is_operand(call->argv[optind])) return AT_OPTION;
    if (ordering == STOP_AT_OPERAND) return END;
    optarg = call->argv[optind++];
    return OPERAND;
}

static int is_alias(const struct option *a, const struct option *b) {
    return a->has_arg == b->has_arg && a->flag == b->flag && a->val == b->val;
}

/* The option with this name, or else the first that it abbreviates. */
static const struct option *look_up(const struct call *call, const char *name, int *is_ambiguous) {
    size_t length = strcspn(name, "=");
    const struct option *match = NULL;
    for (const struct option *option = call->options; option->name != NULL; option++) {
        if (strncmp(option->name, name, length) != 0) continue;
        if (option->name[length] == '\0') return *is_ambiguous = 0, option;
        if (match == NULL) match = option;
        else if (call->is_long_only || !is_alias(match, option)) *is_ambiguous = 1;
    }
    return match;
}

static int long_option(const struct call *call) {
    char *argument = call->argv[optind];
    const char *dashes = argument[1] == '-' ? "--" : "-";
    int may_be_short = argument[1] != '-' && strchr(call->letters, argument[1]) != NULL;
    if (argument[1] != '-' && !call->is_long_only) return NOT_LONG;
    if (may_be_short && argument[2] == '\0') return NOT_LONG;

    int is_ambiguous = 0;
    const struct option *option = look_up(call, argument + strlen(dashes), &is_ambiguous);
    if (option == NULL && may_be_short) return NOT_LONG;
    optind++;
    if (option == NULL) return report(call, 0, "unrecognized option '%s'", argument);
    if (is_ambiguous) return report(call, 0, "option '%s' is ambiguous", argument);

    char *equals = strchr(argument, '=');
    if (equals != NULL && option->has_arg == no_argument) {
        return report(call, option->val, "option '%s%s' doesn't allow an argument", dashes,
                        option->name);
    }
    if (equals != NULL) {
        optarg = equals + 1;
    } else if (option->has_arg == required_argument && optind < call->argc) {
        optarg = call->argv[optind++];
    } else if (option->has_arg == required_argument) {
        report(call, option->val, "option '%s%s' requires an argument", dashes, option->name);
        return call->letters[0] == ':' ? ':' : '?';
    }
    if (call->index != NULL) *call->index = (int)(option - call->options);
    if (option->flag == NULL) return option->val;
    *option->flag = option->val;
    return 0;
}

static int short_option(const struct call *call) {
    char letter = *group++, *rest = *group != '\0' ? group : NULL;
    const char *entry = letter == ':' || letter == ';' ? NULL : strchr(call->letters, letter);
    int takes_argument = entry != NULL && entry[1] == ':';
    if (rest == NULL || takes_argument) group = NULL, optind++;
    if (entry == NULL) return report(call, letter, "invalid option -- '%c'", letter);
    if (!takes_argument) return letter;
    if (rest != NULL || entry[2] == ':') {
        optarg = rest;
    } else if (optind < call->argc) {
        optarg = call->argv[optind++];
    } else {
        report(call, letter, "option requires an argument -- '%c'", letter);
        return call->letters[0] == ':' ? ':' : '?';
    }
    return letter;
}

static int next_option(struct call call) {
    if (call.argc < 1) return END;
    optarg = NULL;
    char mode = call.letters[0];
    if (mode == '+' || mode == '-') call.letters++;
    if (optind == 0 || optreset || ordering == UNINITIALISED) {
        if (optind == 0) optind = 1;
        operands_start = operands_end = optind;
        group = NULL;
        optreset = 0;
        int is_posix = mode == '+' || getenv("POSIXLY_CORRECT") != NULL;
        ordering = mode == '-' ? RETURN_OPERANDS : is_posix ? STOP_AT_OPERAND : PERMUTE;
    }
    if (group == NULL || *group == '\0') {
        int result = find_option(&call);
        if (result != AT_OPTION) return result;
        int before = optind;
        result = call.options != NULL ? long_option(&call) : NOT_LONG;
        if (optind != before) return result;
        group = call.argv[optind] + 1;
    }
    return short_option(&call);
}

OURS int getopt(int argc, char *const argv[], const char *letters) {
    return next_option((struct call){argc, (char **)argv, letters, NULL, NULL, 0});
}

OURS int getopt_long(int argc, char *const *argv, const char *letters,
                     const struct option *options, int *index) {
    return next_option((struct call){argc, (char **)argv, letters, options, index, 0});
}

OURS int getopt_long_only(int argc, char *const *argv, const char *letters,
                          const struct option *options, int *index) {
    return next_option((struct call){argc, (char **)argv, letters, options, index, 1});
}

// Fuzzes the parser of `system`. It is built natively with AddressSanitizer, and runs no command.
#include <assert.h>

#include "../wasm64/src/shell/syntax.c"

static const char ALPHABET[] = "ab 12\t\n'\"\\;&|<>*?[]$`(){}~#-\xff";

static void fill(char *text, int length) {
    for (int at = 0; at < length; at++) text[at] = ALPHABET[rand() % (sizeof ALPHABET - 1)];
    text[length] = '\0';
}

// With a backslash before each byte, any text without a line break is one literal word.
static void check_quoting(const char *text) {
    char line[100] = "", *end = line;
    for (const char *at = text; *at != '\0'; at++) *end++ = '\\', *end++ = *at;
    struct command *first = NULL;
    assert(manyhands_shell_parse(line, &first) && first->word_count == 1 && first->next == NULL);
    assert(strcmp(first->words[0].text, text) == 0 && first->words[0].pattern == NULL);
    manyhands_shell_free(first);
}

int main(void) {
    int accepted = 0;
    for (int round = 0; round < 300000; round++) {
        int length = 1 + rand() % 16;
        char *line = malloc(length + 1);
        struct command *first = NULL;
        fill(line, length);
        accepted += manyhands_shell_parse(line, &first);
        manyhands_shell_free(first);
        if (strchr(line, '\n') == NULL) check_quoting(line);
        free(line);
    }
    assert(accepted > 10000);
}

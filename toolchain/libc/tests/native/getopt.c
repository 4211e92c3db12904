/* getopt, getopt_long and getopt_long_only on pseudo-random command lines. */
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>

#define PICK(array) array[rand() % (sizeof(array) / sizeof *(array))]

static int flag;
static const struct option options[] = {
    {"threads", required_argument, NULL, 't'}, {"three", no_argument, NULL, -3},
    {"all", no_argument, &flag, 7},            {"output", optional_argument, NULL, 'o'},
    {"outfile", optional_argument, NULL, 'o'}, {"allow", no_argument, NULL, 'w'},
    {0}};
static char *const words[] = {
    "in.fa", "4",    "-",     "--",        "-a",    "-ab",     "-t",       "-t4",  "-bt",
    "-o",    "-ox",  "-z",    "-az",       "-:",    "--th",    "--threa",  "--all", "--al",
    "--out", "-all", "-out=", "--three=1", "--no",  "-thread", "--threads=2", "x", "--three"};
static const char *const letters[] = {"abt:o::", ":abt:o::", "+abt:o::", "-abt:o::", "+:abt:"};

static void parse(int variant, int argc, char **argv, const char *shorts) {
    for (int result = 0; result != -1;) {
        int index = -1;
        flag = 0;
        result = variant == 0   ? getopt(argc, argv, shorts)
                 : variant == 1 ? getopt_long(argc, argv, shorts, options, &index)
                                : getopt_long_only(argc, argv, shorts, options, &index);
        printf(" %d,%d,%d,%d,%s", result, optind, index, flag, optarg ? optarg : "none");
        if (result == '?' || result == ':') printf(",%d", optopt);
        /* An option with a second argument, which the program takes itself. */
        if (result == 't' && optind < argc && rand() % 4 == 0) printf("+%s", argv[optind++]);
    }
    for (int i = 1; i < argc; i++) printf(" %s", argv[i]);
    putchar('\n');
}

int main(void) {
    opterr = 0;
    for (int round = 0; round < 3000; round++) {
        char *argv[9] = {"program"};
        int argc = 1 + rand() % 8;
        for (int i = 1; i < argc; i++) argv[i] = PICK(words);
        const char *shorts = PICK(letters);
        optind = 0;
        parse(round % 3, argc, argv, shorts);
        optind = 1;
        parse(round % 3, argc, argv, shorts);
    }
    return 0;
}

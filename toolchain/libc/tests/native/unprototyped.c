// only: -m64
// flags: -std=gnu89 -w -fno-builtin -O0
/* Calls without a prototype, whose arguments and results match only in their x86-64 registers. */
int printf(), sscanf();
char *malloc(), *strncpy();
long labs();
double ldexp();
static long scale();

main() {
    char *text = malloc(8);
    int number;
    double real;
    strncpy(text, "12 3.5", 8);
    sscanf(text, "%d %lf", &number, &real);
    printf("%d %d %g %s %ld\n", number, strlen(text), real, text, labs(7));
    srand(number);
    printf("%d %g %ld\n", rand(), ldexp(3, 1.5), scale(3, 0, "ignored"));
    printf("%d %d %s\n", 1, 2, "three");
    return 0;
}

static long scale(number, factor)
long number, *factor;
{
    return factor ? number * *factor : number << 32;
}

// only: -m64
// flags: -D_GNU_SOURCE
/* `strptime` on the formats that data files use. */
#include <stdio.h>
#include <time.h>

int main(void) {
    static const char *const cases[][2] = {
        {"2024-02-29T13:05:09Z", "%FT%T%z"}, {"2023-12-31 -05:30x", "%Y-%m-%d %z"},
        {"2020 060", "%Y %j"},               {"1700000000.5", "%s"},
        {"Tue,  3 Jul 1990", "%a, %e %b %Y"}, {" 7:30 PM UTC", "%l:%M %p %Z"},
        {"12/31/99", "%D"},                  {"19991231", "%C%y%m%d"},
        {"2001", "%Y"},                      {"7 100%", "%u 100%%"},
        {"20010203", "%4Y%2m%2d"},           {"23:59", "%k:%M"},
        {"2023-13-01", "%F"},                {"+053", "%z"}, {"5", "%"}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct tm t = {0};
        const char *rest = strptime(cases[i][0], cases[i][1], &t);
        printf("%s: %s\n", cases[i][0], rest != NULL ? rest : "invalid");
        if (rest == NULL) continue;
        printf("%d-%d-%d %d:%d:%d, weekday %d, day %d, offset %ld\n", t.tm_year, t.tm_mon,
               t.tm_mday, t.tm_hour, t.tm_min, t.tm_sec, t.tm_wday, t.tm_yday, t.tm_gmtoff);
    }
}

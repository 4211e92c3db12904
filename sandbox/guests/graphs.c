/* An ordinary C command with a large output. It lists the connected labelled graphs with N
 * vertices, as one edge list per line.
 *
 *   graphs N PART/PARTS */
#include <stdio.h>
#include <stdlib.h>

enum { VERTICES_MAX = 7 };

struct edge { int from, to; };

static int is_connected(int vertices, const struct edge *edges, unsigned chosen) {
    unsigned reached = 1, before;
    do {
        before = reached;
        for (int i = 0; chosen >> i != 0; i++) {
            unsigned ends = 1u << edges[i].from | 1u << edges[i].to;
            if ((chosen >> i & 1) && (reached & ends)) reached |= ends;
        }
    } while (reached != before);
    return reached == (1u << vertices) - 1;
}

int main(int argc, char **argv) {
    unsigned part, parts;
    int vertices = argc == 3 ? atoi(argv[1]) : 0, count = 0;
    if (vertices < 1 || vertices > VERTICES_MAX || sscanf(argv[2], "%u/%u", &part, &parts) != 2 ||
        part >= parts) {
        fputs("usage: graphs N PART/PARTS\n", stderr);
        return 2;
    }
    struct edge edges[VERTICES_MAX * (VERTICES_MAX - 1) / 2];
    for (int to = 1; to < vertices; to++) {
        for (int from = 0; from < to; from++) edges[count++] = (struct edge){from, to};
    }
    for (unsigned chosen = part; chosen < 1u << count; chosen += parts) {
        if (!is_connected(vertices, edges, chosen)) continue;
        printf("%d vertices:", vertices);
        for (int i = 0; i < count; i++) {
            if (chosen >> i & 1) printf(" (%d, %d)", edges[i].from, edges[i].to);
        }
        putchar('\n');
    }
}

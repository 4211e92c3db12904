// Replica exchange Monte Carlo for independent particles in a tilted double well.
//
//   exchange sample TEMPERATURE [STATE...]   one generation; writes state.txt, and `converged`
//   exchange plot STATE...                   prints a table, and writes exchange.svg
//
// The states are those of one generation, from the coldest to the hottest.
#include <math.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { PARTICLES = 10000, STEPS = 100, REPLICAS_MAX = 4, GENERATIONS_MAX = 1000, WINDOW = 10 };

// The greatest difference between the means of two windows that counts as converged.
static const double TOLERANCE = 0.002;
// Positions beyond this bound have no weight at any of the temperatures.
static const double X_MAX = 2;

typedef struct {
    double temperature;
    int generations;
    double upper[GENERATIONS_MAX];  // the share of particles in the upper well, by generation
    double x[PARTICLES];
} Replica;

static Replica replicas[REPLICAS_MAX];

static void fail(const char *subject, const char *problem) {
    fprintf(stderr, "exchange: %s: %s\n", subject, problem);
    exit(1);
}

static double energy(double x) { return 8 * (x * x - 1) * (x * x - 1) + 0.4 * x; }

// A uniform number in [0, 1), from a 64-bit linear congruential generator.
static double uniform(uint64_t *state) {
    *state = *state * 6364136223846793005u + 1442695040888963407u;
    return ldexp((double)(*state >> 11), -53);
}

// A generator for one replica's moves or swaps in one generation.
static uint64_t generator(int generation, int replica, int is_swap) {
    uint64_t state = (uint64_t)((generation * REPLICAS_MAX + replica) * 2 + is_swap);
    for (int round = 0; round < 4; round++) {
        uniform(&state);
        state ^= state >> 32;
    }
    return state;
}

static void read_state(const char *path, Replica *it) {
    FILE *file = fopen(path, "r");
    if (!file) fail(path, "cannot open the file");
    int is_valid = fscanf(file, "%lf %d", &it->temperature, &it->generations) == 2 &&
                   it->generations > 0 && it->generations <= GENERATIONS_MAX;
    for (int i = 0; is_valid && i < it->generations + PARTICLES; i++) {
        double *number = i < it->generations ? &it->upper[i] : &it->x[i - it->generations];
        is_valid = fscanf(file, "%lf", number) == 1;
    }
    if (!is_valid) fail(path, "not a state file");
    fclose(file);
}

static FILE *create(const char *path) {
    FILE *file = fopen(path, "w");
    if (!file) fail(path, "cannot create the file");
    return file;
}

static void write_state(const Replica *it) {
    FILE *file = create("state.txt");
    fprintf(file, "%g %d\n", it->temperature, it->generations);
    for (int i = 0; i < it->generations; i++) fprintf(file, "%g\n", it->upper[i]);
    for (int i = 0; i < PARTICLES; i++) fprintf(file, "%.6f\n", it->x[i]);
    if (fclose(file)) fail("state.txt", "cannot write the file");
}

// Swaps particles between replicas `lower` and `lower + 1`. The units of both draw the same
// numbers, so they agree on every swap.
static void swap(int lower) {
    Replica *cold = &replicas[lower], *hot = cold + 1;
    uint64_t random = generator(cold->generations, lower, 1);
    double beta = 1 / cold->temperature - 1 / hot->temperature;
    for (int i = 0; i < PARTICLES; i++) {
        double a = cold->x[i], b = hot->x[i];
        if (uniform(&random) < exp(beta * (energy(a) - energy(b)))) cold->x[i] = b, hot->x[i] = a;
    }
}

// Moves every particle by the Metropolis rule, and records the generation.
static void advance(Replica *it, uint64_t random) {
    int upper = 0;
    for (int i = 0; i < PARTICLES; i++) {
        for (int step = 0; step < STEPS; step++) {
            double x = it->x[i] + (uniform(&random) - 0.5) * 0.6 * sqrt(it->temperature);
            double gain = energy(it->x[i]) - energy(x);
            if (uniform(&random) < exp(gain / it->temperature)) it->x[i] = x;
        }
        upper += it->x[i] > 0;
    }
    it->upper[it->generations++] = (double)upper / PARTICLES;
}

// The mean share in the upper well, over the window that ends `skip` generations ago.
static double window_mean(const Replica *it, int skip) {
    double sum = 0;
    for (int i = 1; i <= WINDOW; i++) sum += it->upper[it->generations - skip - i];
    return sum / WINDOW;
}

static void sample(double temperature, int count) {
    int own = 0;
    while (own < count && replicas[own].temperature != temperature) own++;
    if (count > 0 && own == count) fail("sample", "no state has this temperature");
    Replica *it = &replicas[own];
    if (count == 0) {
        it->temperature = temperature;
        for (int i = 0; i < PARTICLES; i++) it->x[i] = 1;
    }
    if (it->generations == GENERATIONS_MAX) fail("sample", "too many generations");
    for (int lower = it->generations % 2; lower + 1 < count; lower += 2) swap(lower);
    advance(it, generator(it->generations, own, 0));
    write_state(it);
    // The coldest replica is the last to reach equilibrium.
    if (own == 0 && it->generations >= 2 * WINDOW &&
        fabs(window_mean(it, 0) - window_mean(it, WINDOW)) < TOLERANCE)
        fclose(create("converged"));
}

// The Boltzmann probability of the positions from `a` to `b`, by the midpoint rule.
static double exact(double temperature, double a, double b) {
    double inside = 0, total = 0;
    for (int i = 0; i < 4000; i++) {
        double x = X_MAX * ((i + 0.5) / 2000 - 1), weight = exp(-energy(x) / temperature);
        total += weight;
        if (a <= x && x < b) inside += weight;
    }
    return inside / total;
}

static void text(FILE *svg, double x, double y, const char *anchor, const char *format, double n) {
    fprintf(svg, "<text x='%.0f' y='%.0f' text-anchor='%s'>", x, y, anchor);
    fprintf(svg, format, n);
    fputs("</text>\n", svg);
}

// Draws a panel of 340 by 240 pixels, with the bounds of its axes.
static void frame(FILE *svg, int left, const char *title, const char *axis, const double *bounds) {
    fprintf(svg, "<rect x='%d' y='30' width='340' height='240' fill='none' stroke='gray'/>", left);
    fprintf(svg, "<text x='%d' y='20'>%s</text>\n", left, title);
    fprintf(svg, "<text x='%d' y='288' text-anchor='middle'>%s</text>\n", left + 170, axis);
    text(svg, left, 288, "middle", "%g", bounds[0]);
    text(svg, left + 340, 288, "middle", "%g", bounds[1]);
    text(svg, left - 6, 274, "end", "%g", 0);
    text(svg, left - 6, 36, "end", "%g", bounds[2]);
}

static void draw(FILE *svg, const Replica *it, int number) {
    static const char *colours[REPLICAS_MAX] = {"#0072b2", "#009e73", "#e69f00", "#d55e00"};
    const double temperature = it->temperature, width = 0.05;
    fprintf(svg, "<g stroke='%s' fill='none'><polyline points='50,30", colours[number]);
    for (int i = 0, count = it->generations; i < count; i++)
        fprintf(svg, " %.1f,%.1f", 50 + 340.0 * (i + 1) / count, 270 - 240 * it->upper[i]);
    fprintf(svg, "'/><path d='M50 %.1f h340' stroke-dasharray='3 4'/><polyline points='",
            270 - 240 * exact(temperature, 0, X_MAX));
    for (int i = 0; i <= 400; i++) {
        double x = X_MAX * (i / 200.0 - 1), share = exact(temperature, x - 0.025, x + 0.025);
        fprintf(svg, " %.1f,%.1f", 620 + 85 * x, 270 - 60 * share / width);
    }
    fprintf(svg, "'/></g>\n<g fill='%s'>", colours[number]);
    for (int bin = -30; bin < 30; bin++) {
        int hits = 0;
        for (int i = 0; i < PARTICLES; i++) hits += floor(it->x[i] / width) == bin;
        fprintf(svg, "<circle cx='%.1f' cy='%.1f' r='1.8'/>", 620 + 85 * (bin + 0.5) * width,
                270 - 60 * hits / width / PARTICLES);
    }
    text(svg, 380, 50 + 16 * number, "end", "T = %.1f", temperature);
    fputs("</g>\n", svg);
}

static void plot(int count) {
    if (count == 0 || replicas[0].generations < WINDOW) fail("plot", "too few generations");
    FILE *svg = create("exchange.svg");
    fputs("<svg xmlns='http://www.w3.org/2000/svg' width='810' height='300' font-size='13' "
          "font-family='sans-serif'><rect width='810' height='300' fill='white'/>\n", svg);
    frame(svg, 50, "Share in the upper well (dashed: exact)", "generation",
          (double[]){0, replicas[0].generations, 1});
    frame(svg, 450, "Density in the last generation (lines: exact)", "position",
          (double[]){-X_MAX, X_MAX, 4});
    puts("temperature,generations,upper,exact");
    for (int i = 0; i < count; i++) {
        const Replica *it = &replicas[i];
        draw(svg, it, i);
        printf("%.1f,%d,%.4f,%.4f\n", it->temperature, it->generations, window_mean(it, 0),
               exact(it->temperature, 0, X_MAX));
    }
    fputs("</svg>\n", svg);
    if (fclose(svg)) fail("exchange.svg", "cannot write the file");
}

int main(int argc, char **argv) {
    int is_sample = argc > 2 && !strcmp(argv[1], "sample");
    if (!is_sample && (argc < 2 || strcmp(argv[1], "plot")))
        fail("usage", "sample TEMPERATURE [STATE...], or plot STATE...");
    int first = is_sample ? 3 : 2, count = argc - first;
    if (count > REPLICAS_MAX) fail(argv[1], "too many states");
    for (int i = 0; i < count; i++) read_state(argv[first + i], &replicas[i]);
    if (is_sample) sample(atof(argv[2]), count);
    else plot(count);
}

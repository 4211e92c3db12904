// A BOINC application: estimates how often the open sites of a square lattice connect its top to
// its bottom. It has no code for the grid.
#include <cstdio>
#include <random>
#include <string>
#include <vector>

#include "boinc_api.h"
#include "filesys.h"
#include "parse.h"

struct Task {
    int size = 0, trials = 0, seed = 0;
    double probability = 0;
};

static FILE *open_logical(const char *name, const char *mode) {
    std::string path;
    boinc_resolve_filename_s(name, path);
    FILE *file = boinc_fopen(path.c_str(), mode);
    if (file == nullptr) {
        fprintf(stderr, "cannot open %s\n", name);
        boinc_finish(ERR_FOPEN);
    }
    return file;
}

static Task read_task() {
    MIOFILE in;
    in.init_file(open_logical("in", "r"));
    XML_PARSER xml(&in);
    Task task;
    while (!xml.get_tag()) {
        if (xml.parse_int("size", task.size) || xml.parse_int("trials", task.trials)) continue;
        if (!xml.parse_int("seed", task.seed)) xml.parse_double("probability", task.probability);
    }
    if (task.size <= 0 || task.trials <= 0) {
        fprintf(stderr, "the input needs a positive <size> and <trials>\n");
        boinc_finish(1);
    }
    return task;
}

static bool percolates(const Task &task, int trial) {
    std::mt19937_64 random(task.seed * 1000003ULL + trial);
    std::bernoulli_distribution is_open(task.probability);
    const int size = task.size;
    std::vector<bool> visited(size * size);
    std::vector<int> pending;
    auto visit = [&](int site) {
        if (!visited[site] && is_open(random)) pending.push_back(site);
        visited[site] = true;
    };
    for (int site = 0; site < size; site++) visit(site);
    while (!pending.empty()) {
        int site = pending.back();
        pending.pop_back();
        if (site >= size * (size - 1)) return true;
        if (site >= size) visit(site - size);
        if (site % size > 0) visit(site - 1);
        if (site % size < size - 1) visit(site + 1);
        visit(site + size);
    }
    return false;
}

int main() {
    if (int error = boinc_init()) return error;
    const Task task = read_task();
    int done = 0, connected = 0;
    if (FILE *state = boinc_fopen("state", "r")) {
        if (fscanf(state, "%d %d", &done, &connected) != 2) done = connected = 0;
        fclose(state);
    }
    while (done < task.trials) {
        connected += percolates(task, done++);
        boinc_fraction_done(double(done) / task.trials);
        if (boinc_time_to_checkpoint()) {
            FILE *state = open_logical("state.new", "w");
            fprintf(state, "%d %d\n", done, connected);
            fclose(state);
            boinc_rename("state.new", "state");
            boinc_checkpoint_completed();
        }
    }
    FILE *out = open_logical("out", "w");
    fprintf(out, "%.4f: %d of %d lattices percolate\n", task.probability, connected, task.trials);
    boinc_finish(fclose(out));
}

// only: -m64
// An allocation that the program leaks still takes room on the heap, as with GCC.
#include <cstdio>

struct Flag {
    bool value;
    Flag(bool value = false) : value(value) {}
};

int main() {
    Flag *volatile flags = new Flag[100];
    for (int i = 0; i < 100; i++) flags[i] = new Flag;
    Flag *volatile next = new Flag[100];
    std::printf("%d\n", (long)next - (long)flags > 100 * 16);
}

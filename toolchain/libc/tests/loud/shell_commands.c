// Nothing runs of a command line that is not supported as a whole.
// only: -m64
// log: stub: system: fails with ENOSYS and does not run `touch a; ls`
#include <assert.h>
#include <stdlib.h>
#include <unistd.h>

int main(void) {
    const char *const lines[] = {
        "touch a; ls",   "touch a | cat", "touch a &",        "touch a $USER", "touch a \"`b`\"",
        "touch a ~/b",   "touch a {b,c}", "(touch a)",        "touch a 'b",    "touch a &&",
        "touch a; ;",    "touch -d 1 a",  "touch a; rm -i b", "touch a 3>b",   "touch a >",
        "touch a; cd",   "X=1 touch a",   "echo -e x > a",    "touch a b\\",   "echo '\\n' > a",
        "cat << a > a",  "touch a &> b",  "touch a; cp --parents a b"};
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        assert(system(lines[i]) == -1 && access("a", F_OK) != 0);
    }
}

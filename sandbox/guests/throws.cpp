// Exercises C++ exceptions (with destructors and rethrowing) and longjmp, and prints a checksum. It
// needs no C++ library, only the minimal runtime in throws-runtime.cpp.

#include <stdio.h>
#include <stdlib.h>

extern "C" {
void *now_caught();
int setjmp(void *) __attribute__((returns_twice));
void longjmp(void *, int) __attribute__((noreturn));
}

namespace {

struct Exception {
  int value;
};

// Storage for the runtime's setjmp data.
struct Jump {
  void *kept[8];
};

int told; // The checksum, to which tell() adds a number.

void tell(int number) { told = (int)((unsigned)told * 31u + (unsigned)number); }

struct Cleaner {
  int number;
  ~Cleaner() { tell(number); }
};

int thrown() { return ((Exception *)now_caught())->value; }

__attribute__((noinline)) void fail(int n) {
  Cleaner cleaner{n};
  if (n % 3 == 0)
    throw Exception{n};
  tell(-n);
}

__attribute__((noinline)) int careful(int n) {
  Cleaner outer{1000 + n};
  for (int i = 0; i < 4; ++i) {
    try {
      Cleaner inner{2000 + n};
      fail(n + i);
      if (i == 2)
        return i;
    } catch (...) {
      int value = thrown();
      tell(value);
      if (value % 2)
        throw;
      try {
        fail(value + 3);
      } catch (...) {
        tell(thrown() * 7);
        if (value == 6)
          continue;
      }
    }
  }
  return 9;
}

__attribute__((noinline)) void dive(void *back, int depth) {
  if (depth == 0)
    longjmp(back, 5);
  dive(back, depth - 1);
  tell(depth);
}

__attribute__((noinline)) int jump(int n) {
  Jump back, near;
  int turns = 0;
  int value = setjmp(&back);
  tell(value);
  if (value == 0)
    dive(&back, n);
  int other = setjmp(&near);
  tell(other + 100);
  if (other < 3)
    longjmp(&near, other + 1);
  turns += other;
  return turns;
}

} // namespace

int main(int argc, char **argv) {
  int count = argc > 1 ? atoi(argv[1]) : 20;
  for (int n = 0; n < count; ++n) {
    try {
      tell(careful(n));
    } catch (...) {
      tell(thrown() + 3000);
    }
    tell(jump(n % 5));
  }
  printf("%d\n", told);
  if (argc > 2)
    throw Exception{count};
}

// A minimal runtime for C++ exceptions and longjmp. It supports only `catch (...)`.

#include <stdint.h>
#include <stdlib.h>

// The WebAssembly exception tags: 0 for C++ exceptions, and 1 for longjmp.
asm(".tagtype __cpp_exception i32\n"
    ".tagtype __c_longjmp i32\n"
    ".globl __cpp_exception\n"
    ".globl __c_longjmp\n"
    "__cpp_exception:\n"
    "__c_longjmp:\n");

namespace {

void *caught[64];
int caught_count;

struct Jump {
  void *call;
  uint32_t label;
  struct {
    void *to;
    int value;
  } carried;
};

} // namespace

extern "C" {

void *__cxa_allocate_exception(size_t size) { return malloc(size); }
void __cxa_throw(void *thrown, void *, void *(*)(void *)) { __builtin_wasm_throw(0, thrown); }
void *__cxa_begin_catch(void *thrown) { return caught[caught_count++] = thrown; }
void __cxa_end_catch() { --caught_count; }
void __cxa_rethrow() { __builtin_wasm_throw(0, caught[caught_count - 1]); }

// Returns the exception that is currently being handled.
void *now_caught() { return caught[caught_count - 1]; }

void __wasm_setjmp(void *to, uint32_t label, void *call) {
  auto *jump = (Jump *)to;
  jump->call = call;
  jump->label = label;
}

uint32_t __wasm_setjmp_test(void *to, void *call) {
  auto *jump = (Jump *)to;
  return jump->call == call ? jump->label : 0;
}

void __wasm_longjmp(void *to, int value) {
  auto *jump = (Jump *)to;
  jump->carried = {to, value ? value : 1};
  __builtin_wasm_throw(1, &jump->carried);
}
}

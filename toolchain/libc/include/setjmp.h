/* Non-local jumps: `setjmp`, `longjmp` and their signal-aware variants. */
#ifndef _SETJMP_H
#define _SETJMP_H
#ifdef __cplusplus
extern "C" {
#endif
typedef struct manyhands_jump {
    void *owner, *arguments[2];
    unsigned label;
    unsigned mask_marker; /* Has a magic value if `sigsetjmp` saved the signal mask. */
    unsigned long long mask;
} jmp_buf[1];
typedef jmp_buf sigjmp_buf;

int setjmp(jmp_buf) __attribute__((__returns_twice__));
void longjmp(jmp_buf, int) __attribute__((__noreturn__));
#define setjmp setjmp
#define _setjmp setjmp
#define _longjmp longjmp

/* A macro, because the compiler must see the call of `setjmp` in the caller's frame. */
struct manyhands_jump *manyhands_save_mask(sigjmp_buf, int);
#define sigsetjmp(buffer, saves_mask) setjmp(manyhands_save_mask(buffer, saves_mask))
void siglongjmp(sigjmp_buf, int) __attribute__((__noreturn__));
#ifdef __cplusplus
}
#endif
#endif

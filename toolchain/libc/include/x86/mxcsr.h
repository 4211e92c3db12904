/* SSE's control and status register. See src/math/environment.c for what works. */
#ifndef MANYHANDS_X86_MXCSR_H
#define MANYHANDS_X86_MXCSR_H

#ifdef __cplusplus
extern "C" {
#endif
unsigned manyhands_get_mxcsr(void);
void manyhands_set_mxcsr(unsigned);
unsigned manyhands_test_flags(unsigned);
void manyhands_report_reciprocal(void);
#ifdef __cplusplus
}
#endif
#endif

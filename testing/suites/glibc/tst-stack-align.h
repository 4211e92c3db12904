/* Tests check the alignment of the stack on x86. */
#define TEST_STACK_ALIGN() 0

# Read after CPython's own makefile. Only the interpreter's core gains from link-time optimisation.
# It is optimised once, into one relocatable object that all runtimes link.
#
# The evaluation loop is excluded. With the core inlined into it, Cranelift gives it a stack frame of
# more than 1 KiB. AMD Zen processors then confuse spill slots that are 1 KiB apart, which made
# Python three times slower. Check benches/engines.py after changing how ceval.c is compiled.

CORE = $(filter-out Python/Python-ast.o Python/ceval.o,$(OBJECT_OBJS) $(PYTHON_OBJS))
REST = $(filter-out $(CORE),$(LIBRARY_OBJS)) $(LIBMPDEC_OBJS) $(LIBEXPAT_OBJS) $(LIBHACL_SHA2_OBJS)

# Functions that differ between the host and the sandbox have no usable profile.
EXTRA_CFLAGS = -fprofile-instr-use=../profile/python.profdata \
	-Wno-profile-instr-unprofiled -Wno-profile-instr-out-of-date
$(CORE): EXTRA_CFLAGS += -flto
$(REST): OPT = -O2 -DNDEBUG

core.o: $(CORE)
	$(CC) -r -O3 -Wl,-mllvm,-hot-callsite-threshold=500 -o $@ $^

librest.a: $(REST)
	$(AR) qcs $@ $^

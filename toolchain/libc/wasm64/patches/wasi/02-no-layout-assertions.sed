# These assert the sizes of wasm32. `src/wasi.c` converts the structures.
/^_Static_assert/d

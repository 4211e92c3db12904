/* For the products that LLVM itself creates. Our pass on LLVM IR expands this one inline. */
unsigned __int128 __multi3(unsigned __int128 a, unsigned __int128 b) { return a * b; }

// Compressed bytes at every level, and the round trip.
#include <cstdio>
#include <vector>
#include <zlib.h>

int main() {
    std::vector<Bytef> text(200000), packed(compressBound(text.size())), unpacked(text.size());
    for (unsigned i = 0; i < text.size(); i++) text[i] = "ACGT"[i * i / 7 % 1009 % 4];
    for (int level = 1; level <= 9; level++) {
        uLongf size = packed.size(), restored = unpacked.size();
        compress2(packed.data(), &size, text.data(), text.size(), level);
        uncompress(unpacked.data(), &restored, packed.data(), size);
        printf("%lu %lx %d\n", size, crc32(0, packed.data(), size), unpacked == text);
    }
}

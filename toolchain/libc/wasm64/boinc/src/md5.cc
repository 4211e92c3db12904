// MD5, as RFC 1321 defines it.
#include <array>
#include <bit>
#include <cmath>
#include <cstdint>
#include <cstring>

#include "error_numbers.h"
#include "md5_file.h"
#include "util.h"

using std::string;
using State = std::array<uint32_t, 4>;

static void add_block(State &state, const char *block) {
    static const int SHIFTS[] = {7, 12, 17, 22, 5, 9, 14, 20, 4, 11, 16, 23, 6, 10, 15, 21};
    static const auto SINES = [] {
        std::array<uint32_t, 64> sines;
        for (int step = 0; step < 64; step++) sines[step] = ldexp(fabs(sin(step + 1)), 32);
        return sines;
    }();
    uint32_t words[16];
    memcpy(words, block, sizeof words);
    State now = state;
    for (int step = 0, round = 0; step < 64; round = ++step / 16) {
        auto [a, b, c, d] = now;
        uint32_t mixed[] = {(b & c) | (~b & d), (d & b) | (~d & c), b ^ c ^ d, c ^ (b | ~d)};
        int word[] = {step, 5 * step + 1, 3 * step + 5, 7 * step};
        uint32_t sum = a + mixed[round] + SINES[step] + words[word[round] % 16];
        now = {d, b + std::rotl(sum, SHIFTS[4 * round + step % 4]), b, c};
    }
    for (int index = 0; index < 4; index++) state[index] += now[index];
}

string md5_string(const string &bytes) {
    State state = {0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476};
    size_t whole = bytes.size() / 64 * 64;
    uint64_t bits = 8 * bytes.size();
    string last = bytes.substr(whole) + '\x80';
    last.resize(last.size() > 56 ? 120 : 56);
    last.append(reinterpret_cast<const char *>(&bits), sizeof bits);
    for (size_t at = 0; at < whole; at += 64) add_block(state, &bytes[at]);
    for (size_t at = 0; at < last.size(); at += 64) add_block(state, &last[at]);
    char digest[MD5_LEN], *end = digest;
    for (uint32_t word : state) end += sprintf(end, "%08x", __builtin_bswap32(word));
    return digest;
}
string md5_string(const unsigned char *bytes, int size) {
    return md5_string(string(bytes, bytes + size));
}

int md5_block(const unsigned char *bytes, int size, char *digest, const unsigned char *more,
              int more_size) {
    string all = string(bytes, bytes + size).append(more, more + more_size);
    return strcpy(digest, md5_string(all).c_str()), 0;
}

int md5_file(const char *path, char *digest, double &size) {
    string bytes;
    if (read_file_string(path, bytes) != 0) return size = 0, ERR_FOPEN;
    return size = bytes.size(), strcpy(digest, md5_string(bytes).c_str()), 0;
}

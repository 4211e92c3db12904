// RANDOM_NUMBER, RANDOM_SEED and RANDOM_INIT with libgfortran's generator, so that a seed gives the
// same numbers as with gfortran.
#include <cstring>

#include "descriptors.h"

// The size of the generator's state.
constexpr int SEED_BYTES = 32;

static bool is_present(const Descriptor *argument) {
    return argument != nullptr && argument->IsAllocated();
}

extern "C" {
void _gfortran_random_r4(void *), _gfortran_random_r8(void *), _gfortran_random_r10(void *);

void FLANG(RandomNumber)(const Descriptor &array, const char *file, int line) {
    auto draw = [bytes = array.ElementBytes()](void *number) {
        if (bytes == 4) return _gfortran_random_r4(number);
        bytes == 8 ? _gfortran_random_r8(number) : _gfortran_random_r10(number);
    };
    if (array.ElementBytes() < 4) Terminator(file, line).Crash("RANDOM_NUMBER: unsupported kind");
    if (array.rank() == 0) return draw(array.OffsetElement());
    each_element(array, [&](auto at) { return draw(array.Element<char>(at)), true; });
}

void FLANG(RandomSeed)(const Descriptor *size, const Descriptor *put, const Descriptor *get,
                       const char *, int) {
    if (is_present(size)) {
        __int128 count = SEED_BYTES / size->ElementBytes();
        memcpy(size->OffsetElement(), &count, size->ElementBytes());
    } else if (is_present(put)) {
        variable seed = whole(*put);
        manyhands_random_seed(&seed, nullptr);
    } else if (is_present(get)) {
        variable seed = whole(*get);
        manyhands_random_seed(nullptr, &seed);
    } else {
        manyhands_random_seed(nullptr, nullptr);
    }
}

void FLANG(RandomSeedSize)(const Descriptor *size, const char *file, int line) {
    FLANG(RandomSeed)(size, nullptr, nullptr, file, line);
}

void FLANG(RandomSeedPut)(const Descriptor *put, const char *file, int line) {
    FLANG(RandomSeed)(nullptr, put, nullptr, file, line);
}

void FLANG(RandomSeedGet)(const Descriptor *get, const char *file, int line) {
    FLANG(RandomSeed)(nullptr, nullptr, get, file, line);
}

void FLANG(RandomSeedDefaultPut)() { manyhands_random_seed(nullptr, nullptr); }

void FLANG(RandomInit)(bool is_repeatable, bool) {
    if (!is_repeatable) return FLANG(RandomSeedDefaultPut)();
    // gfortran takes its repeatable seed from Park and Miller's generator, with this start.
    int32_t words[SEED_BYTES / 4], state = 57911963;
    for (int32_t &word : words) word = state = state * 16807L % INT32_MAX;
    variable seed = {words, INTEGER, 4, 1, 4, {{1, 1, SEED_BYTES / 4}}};
    manyhands_random_seed(&seed, nullptr);
}
}

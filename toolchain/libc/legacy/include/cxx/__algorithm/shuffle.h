// Replaces `random_shuffle` with one that permutes as libstdc++ does, in all versions of C++. That
// of libc++ ignores `srand`, so that every run would get the same permutations.
#pragma once
#define random_shuffle __libcpp_random_shuffle
#include_next <__algorithm/shuffle.h>
#undef random_shuffle

#include <__algorithm/iter_swap.h>
#include <stdlib.h>

_LIBCPP_BEGIN_NAMESPACE_STD

template <class _Iterator, class _Generator>
void random_shuffle(_Iterator __first, _Iterator __last, _Generator &&__below) {
    for (ptrdiff_t __i = 1; __i < __last - __first; __i++) {
        ptrdiff_t __other = __below(__i + 1);
        if (__other != __i) std::iter_swap(__first + __i, __first + __other);
    }
}

inline ptrdiff_t __rand_below(ptrdiff_t __limit) { return ::rand() % __limit; }

template <class _Iterator> void random_shuffle(_Iterator __first, _Iterator __last) {
    std::random_shuffle(__first, __last, __rand_below);
}

_LIBCPP_END_NAMESPACE_STD

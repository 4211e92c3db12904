// Replaces libc++'s header, which chooses `minstd_rand`, with the choice of libstdc++.
#pragma once
#include <__random/linear_congruential_engine.h>

_LIBCPP_BEGIN_NAMESPACE_STD
typedef minstd_rand0 default_random_engine;
_LIBCPP_END_NAMESPACE_STD

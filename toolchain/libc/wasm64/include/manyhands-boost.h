/* Boost's settings for clang. Boost.Math does not compile if both `long double` and `__float128`
 * have 113 bits, so Boost gets only the former. */
#include <boost/config/compiler/clang.hpp>
#undef BOOST_HAS_FLOAT128

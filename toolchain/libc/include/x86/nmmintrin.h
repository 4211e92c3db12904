/* SSE4.2's header, which programs include for POPCNT. Its other instructions do not compile. */
#include <smmintrin.h>

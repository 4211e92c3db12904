// libstdc++'s <stdexcept> defines std::string.
#include <stdexcept>

extern "C" int puts(const char *);

int main() { puts(std::string(std::runtime_error("defined").what()).c_str()); }

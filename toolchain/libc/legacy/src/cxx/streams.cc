// Instantiates the stream templates with exceptions, in place of libc++'s instantiations, which
// have no handlers and no file streams. A stream must catch what its buffer throws.
#include "config.h"

#include <fstream>
#include <istream>
#include <ostream>

#include "raise.h"

#ifdef MANYHANDS_HAS_STREAMS
template class std::basic_filebuf<char>;
template class std::basic_ifstream<char>;
template class std::basic_ofstream<char>;
#endif

void manyhands_throw_ios_failure(const char *message) {
    raise_exception<std::ios_base::failure>(message);
}

#if IS_KNOWN_LIBCXX
#include <sstream>

// Makes the linker load `stream_numbers.cc`.
extern "C" const char manyhands_stream_numbers;
[[gnu::used]] static const char *const stream_numbers = &manyhands_stream_numbers;

// All that libc++'s object file has, so that the linker never loads that one.
template class std::basic_ios<char>;
template class std::basic_streambuf<char>;
template class std::basic_istream<char>;
template class std::basic_ostream<char>;
template class std::basic_iostream<char>;
template class std::basic_ios<wchar_t>;
template class std::basic_streambuf<wchar_t>;
template class std::basic_istream<wchar_t>;
template class std::basic_ostream<wchar_t>;
template class std::basic_stringbuf<char>;
template class std::basic_stringstream<char>;
template class std::basic_ostringstream<char>;
template class std::basic_istringstream<char>;
#endif

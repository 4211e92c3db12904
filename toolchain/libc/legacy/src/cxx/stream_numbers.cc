// Reads floating-point numbers, and writes pointers and booleans, as libstdc++ does. libc++ fails
// on underflow, takes hexadecimal digits for part of any number, so that it cannot read "2.5f", and
// does not pad "true".
#include "config.h"

#if IS_KNOWN_LIBCXX
#include <cmath>
#include <cstdint>
#include <cstdlib>
#include <limits>
#include <locale>
#include <string>

template <class Char> using Input = std::istreambuf_iterator<Char>;
template <class Char> using Output = std::ostreambuf_iterator<Char>;

// Consumes the longest prefix that has the form of a decimal number.
template <class Char> class DecimalScanner {
public:
    // The number, in the notation of the C locale.
    std::string text;
    bool is_grouped_correctly = true;

    DecimalScanner(Input<Char> &input, Input<Char> end, const std::locale &locale)
        : input(input), end(end), characters(std::use_facet<std::ctype<Char>>(locale)),
          punctuation(std::use_facet<std::numpunct<Char>>(locale)) {
        take("+-");
        size_t digits = take_integer_part();
        if (skip(punctuation.decimal_point())) {
            text += '.';
            digits += take_digits();
        }
        if (digits > 0 && take("eE")) {
            take("+-");
            take_digits();
        }
    }

private:
    Input<Char> &input;
    Input<Char> end;
    const std::ctype<Char> &characters;
    const std::numpunct<Char> &punctuation;

    char peek() { return input == end ? '\0' : characters.narrow(*input, '\0'); }

    bool skip(Char expected) {
        if (input == end || *input != expected) return false;
        ++input;
        return true;
    }

    bool take(const char (&either)[3]) {
        char next = peek();
        if (next != either[0] && next != either[1]) return false;
        text += next;
        ++input;
        return true;
    }

    size_t take_digits() {
        size_t count = 0;
        for (char next; (next = peek()) >= '0' && next <= '9'; ++input, count++) text += next;
        return count;
    }

    size_t take_integer_part() {
        size_t total = take_digits();
        std::string grouping = punctuation.grouping();
        if (grouping.empty() || total == 0) return total;
        constexpr size_t MAX_GROUPS = 128;
        unsigned groups[MAX_GROUPS] = {unsigned(total)}, *last = groups;
        while (last + 1 < groups + MAX_GROUPS && skip(punctuation.thousands_sep())) {
            total += *++last = take_digits();
        }
        std::ios_base::iostate state = std::ios_base::goodbit;
        std::__check_grouping(grouping, groups, last + 1, state);
        is_grouped_correctly = state == std::ios_base::goodbit;
        return total;
    }
};

template <class Char, class Float>
static Input<Char> read_float(Input<Char> input, Input<Char> end, std::ios_base &stream,
                              std::ios_base::iostate &state, Float &value,
                              Float (*parse)(const char *, char **)) {
    DecimalScanner<Char> number(input, end, stream.getloc());
    char *rest;
    value = parse(number.text.c_str(), &rest);
    if (number.text.empty() || *rest != '\0') {
        value = 0;
        state = std::ios_base::failbit;
    } else if (std::isinf(value)) {
        value = std::copysign(std::numeric_limits<Float>::max(), value);
        state = std::ios_base::failbit;
    } else if (!number.is_grouped_correctly) {
        state = std::ios_base::failbit;
    }
    if (input == end) state |= std::ios_base::eofbit;
    return input;
}

template <class Char>
static Output<Char> write(const std::num_put<Char> &facet, Output<Char> output,
                          std::ios_base &stream, Char fill, const void *pointer) {
    using std::ios_base;
    ios_base::fmtflags saved = stream.flags();
    stream.setf(ios_base::hex | ios_base::showbase,
                ios_base::basefield | ios_base::uppercase | ios_base::showbase);
    output = facet.put(output, stream, fill, reinterpret_cast<uintptr_t>(pointer));
    stream.flags(saved);
    return output;
}

template <class Char>
static Output<Char> write(const std::num_put<Char> &facet, Output<Char> output,
                          std::ios_base &stream, Char fill, bool value) {
    using std::ios_base;
    bool is_number = !(stream.flags() & ios_base::boolalpha);
    if (is_number) return facet.put(output, stream, fill, long{value});
    const auto &names = std::use_facet<std::numpunct<Char>>(stream.getloc());
    auto name = value ? names.truename() : names.falsename();
    const Char *begin = name.data(), *end = begin + name.size();
    bool is_left = (stream.flags() & ios_base::adjustfield) == ios_base::left;
    return std::__pad_and_output(output, begin, is_left ? end : begin, end, stream, fill);
}

// C++ forbids specialising a member of an `extern template`, so these name the members' symbols.
// `C` and `V` are the mangled names of the types.
#define MEMBER(facet, iterator, C) \
    "_ZNK" MANGLED_STD facet "I" #C "NS_19" iterator "I" #C "NS_11char_traitsI" #C "EEEEE"

#define DEFINE_DO_GET(Char, C, Value, V, parse)                                                    \
    Input<Char> do_get(const std::num_get<Char> &, Input<Char>, Input<Char>, std::ios_base &,      \
                       std::ios_base::iostate &, Value &)                                          \
        __asm__(MEMBER("7num_get", "istreambuf_iterator", C) "6do_getES4_S4_RNS_8ios_baseERjR" #V);\
    Input<Char> do_get(const std::num_get<Char> &, Input<Char> input, Input<Char> end,             \
                       std::ios_base &stream, std::ios_base::iostate &state, Value &value) {       \
        return read_float(input, end, stream, state, value, parse);                                \
    }

#define DEFINE_DO_PUT(Char, C, Value, V)                                                           \
    Output<Char> do_put(const std::num_put<Char> &, Output<Char>, std::ios_base &, Char, Value)    \
        __asm__(MEMBER("7num_put", "ostreambuf_iterator", C) "6do_putES4_RNS_8ios_baseE" #C #V);   \
    Output<Char> do_put(const std::num_put<Char> &facet, Output<Char> output,                      \
                        std::ios_base &stream, Char fill, Value value) {                           \
        return write(facet, output, stream, fill, value);                                          \
    }

#define DEFINE_MEMBERS(Char, C)                                                                    \
    DEFINE_DO_GET(Char, C, float, f, strtof)                                                       \
    DEFINE_DO_GET(Char, C, double, d, strtod)                                                      \
    DEFINE_DO_GET(Char, C, long double, e, strtold)                                                \
    DEFINE_DO_PUT(Char, C, const void *, PKv)                                                      \
    DEFINE_DO_PUT(Char, C, bool, b)

DEFINE_MEMBERS(char, c)
DEFINE_MEMBERS(wchar_t, w)

// `streams.cc` refers to this, because only a loaded object file overrides libc++'s weak symbols.
extern "C" const char manyhands_stream_numbers = 0;
#endif

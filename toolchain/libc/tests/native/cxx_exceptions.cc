// Exceptions that the C++ library throws, or that pass through it.
// flags: -std=c++17
#include <algorithm>
#include <any>
#include <bitset>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <iostream>
#include <locale>
#include <memory>
#include <mutex>
#include <optional>
#include <regex>
#include <sstream>
#include <system_error>
#include <thread>
#include <variant>
#include <vector>

using namespace std;

// Counts live allocations, to find leaks.
static long allocations;
void *operator new(size_t size) {
    void *memory = malloc(size);
    if (memory == nullptr) throw bad_alloc();
    allocations++;
    return memory;
}
void operator delete(void *memory) noexcept {
    allocations -= memory != nullptr;
    free(memory);
}

template <class Expected, class Function> static void expect(const char *code, Function function) {
    const char *result = "no exception";
    try {
        function();
    } catch (const Expected &) {
        result = "caught";
    } catch (...) {
        result = "another type";
    }
    printf("%s: %s\n", code, result);
}
#define EXPECT(type, ...) expect<type>(#__VA_ARGS__, [&] { __VA_ARGS__; })

static void conversions() {
    for (const char *text : {"12", " -7x", "", "x", "3000000000", "1e-50", "1e-320", "1e999"}) {
        auto show = [&](auto convert) {
            try {
                size_t used = 0;
                double value = convert(text, &used);
                printf(" %g/%zu", value, used);
            } catch (const invalid_argument &error) {
                printf(" invalid(%s)", error.what());
            } catch (const out_of_range &error) {
                printf(" range(%s)", error.what());
            }
        };
        show([](string it, size_t *used) { return stoi(it, used); });
        show([](string it, size_t *used) { return stoll(it, used); });
        show([](string it, size_t *used) { return stoull(it, used, 16); });
        show([](string it, size_t *used) { return stof(it, used); });
        show([](string it, size_t *used) { return stod(it, used); });
        printf(" for '%s'\n", text);
    }
    long before = allocations;
    EXPECT(invalid_argument, stod("missing"));
    EXPECT(invalid_argument, stol("missing"));
    EXPECT(invalid_argument, stoul("missing"));
    EXPECT(invalid_argument, stold("missing"));
    printf("leaked %ld\n", allocations - before);
    EXPECT(invalid_argument, stod(L"missing"));
}

struct Base {
    virtual ~Base() = default;
};
struct Derived : Base {};
struct Facet : locale::facet {
    static inline locale::id id;
};

static void library_types() {
    string text = "abc";
    EXPECT(out_of_range, (void)text.at(9));
    EXPECT(out_of_range, (void)text.substr(9));
    EXPECT(out_of_range, text.insert(9, "x"));
    EXPECT(out_of_range, (void)text.compare(9, 1, "x"));
    EXPECT(length_error, text.append(text.max_size(), 'x'));
    EXPECT(out_of_range, (void)vector<int>(2).at(2));
    EXPECT(length_error, vector<int>().reserve(SIZE_MAX));
    EXPECT(invalid_argument, bitset<4>(text));
    EXPECT(runtime_error, locale("nonsense"));
    EXPECT(bad_cast, use_facet<Facet>(locale()));
    Base base, *volatile pointer = &base, *volatile null = nullptr;
    EXPECT(bad_cast, pointer = &dynamic_cast<Derived &>(*pointer));
    EXPECT(bad_typeid, puts(typeid(*null).name()));
    EXPECT(bad_function_call, function<void()>()());
    EXPECT(bad_weak_ptr, shared_ptr<int>(weak_ptr<int>()));
    EXPECT(bad_optional_access, (void)optional<int>().value());
    EXPECT(bad_variant_access, (void)get<1>(variant<int, char>()));
    EXPECT(bad_any_cast, (void)any_cast<int>(any()));
    try {
        regex("(a");
    } catch (const regex_error &error) {
        printf("regex %d\n", error.code() == regex_constants::error_paren);
    }
    try {
        thread().join();
    } catch (const system_error &error) {
        printf("join %d\n", error.code() == errc::invalid_argument);
    }
}

static void allocation() {
    static void *volatile memory;
    EXPECT(bad_array_new_length, memory = allocator<double>().allocate(SIZE_MAX));
    long before = allocations;
    memory = operator new(8, nothrow);
    printf("nothrow uses the program's operator: %ld\n", allocations - before);
}

struct ThrowingBuffer : streambuf {
    int underflow() override { throw 1; }
    int overflow(int) override { throw 2; }
};

static void streams() {
    istringstream text("x");
    text.exceptions(ios::failbit);
    int number;
    EXPECT(ios_base::failure, text >> number);
    for (auto mask : {ios::goodbit, ios::badbit}) {
        ThrowingBuffer buffer;
        iostream stream(&buffer);
        auto reset = [&]() -> iostream & {
            printf("bad %d\n", stream.bad());
            stream.clear();
            stream.exceptions(mask);
            return stream;
        };
        string line;
        EXPECT(int, reset().get());
        EXPECT(int, reset() >> noskipws >> number);
        EXPECT(int, getline(reset(), line));
        EXPECT(int, reset() << 1.5);
        EXPECT(int, reset() << "text");
        EXPECT(int, reset().write("text", 4));
        reset();
    }
}

static void library_frames() {
    once_flag flag;
    EXPECT(int, call_once(flag, [] { throw 1; }));
    for (int i = 0; i < 2; i++) call_once(flag, [] { puts("second attempt"); });
    int attempts = 0;
    auto initialise = [&] { static int value = attempts++ == 0 ? throw 1 : 7; return value; };
    EXPECT(int, initialise());
    printf("static %d\n", initialise());
    vector<int> numbers = {3, 1, 2};
    EXPECT(int, sort(numbers.begin(), numbers.end(), [](int, int) -> bool { throw 1; }));
}

struct Noisy {
    const char *name;
    ~Noisy() { printf("destroyed %s\n", name); }
};

static void exception_pointers() {
    try {
        try {
            stoi("x");
        } catch (...) {
            throw_with_nested(runtime_error("outer"));
        }
    } catch (const exception &outer) {
        EXPECT(invalid_argument, rethrow_if_nested(outer));
    }
    // Rethrows an exception that an enclosing handler still holds.
    try {
        throw Noisy{"first"};
    } catch (...) {
        exception_ptr first = current_exception();
        try {
            throw Noisy{"second"};
        } catch (...) {
            EXPECT(Noisy, rethrow_exception(first));
            printf("current is first: %d\n", current_exception() == first);
        }
    }
    printf("uncaught %d, current %d\n", uncaught_exceptions(), bool(current_exception()));
}

int main() {
    conversions();
    library_types();
    allocation();
    streams();
    library_frames();
    exception_pointers();
}

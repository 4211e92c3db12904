// only: -m64
// flags: -std=c++17
// Results that the standard leaves to the library, and that programs print.
#include <algorithm>
#include <charconv>
#include <iostream>
#include <locale>
#include <numeric>
#include <queue>
#include <random>
#include <regex>
#include <unordered_map>
#include <unordered_set>

template <class Range> static void show(const char *name, const Range &values) {
    std::cout << name << ':';
    for (const auto &value : values) std::cout << ' ' << value;
    std::cout << '\n';
}

template <class Distribution> static void draw(const char *name, Distribution distribution) {
    std::mt19937 engine(7);
    std::default_random_engine small(7);
    std::vector<typename Distribution::result_type> values;
    for (int i = 0; i < 6; i++) {
        values.push_back(i % 2 ? distribution(engine) : distribution(small));
    }
    show(name, values);
}

static void random_numbers() {
    draw("uniform_int", std::uniform_int_distribution<long>(-5, 1000));
    draw("normal", std::normal_distribution<>(1, 2));
    draw("lognormal", std::lognormal_distribution<float>());
    draw("gamma", std::gamma_distribution<>(0.7));
    draw("poisson", std::poisson_distribution<>(40));
    draw("binomial", std::binomial_distribution<>(100, 0.3));
    draw("geometric", std::geometric_distribution<>(0.1));
    std::ranlux24 narrow;
    std::ranlux48 middle;
    std::mt19937_64 wide;
    std::cout << std::generate_canonical<float, 24>(narrow) << ' '
              << std::generate_canonical<double, 53>(middle) << ' '
              << std::generate_canonical<double, 53>(wide) << '\n';
    std::vector<int> numbers(12), sample;
    std::iota(numbers.begin(), numbers.end(), 0);
    std::shuffle(numbers.begin(), numbers.end(), std::mt19937_64(1));
    std::sample(numbers.begin(), numbers.end(), std::back_inserter(sample), 4, std::mt19937(2));
    show("shuffle", numbers), show("sample", sample);
}

static void ties() {
    std::vector<int> numbers(100);
    auto by_digit = [](int a, int b) { return a % 3 < b % 3; };
    std::iota(numbers.begin(), numbers.end(), 0);
    std::sort(numbers.begin(), numbers.end(), by_digit);
    show("sort", numbers);
    std::make_heap(numbers.begin(), numbers.end(), by_digit);
    std::nth_element(numbers.begin(), numbers.begin() + 40, numbers.end(), by_digit);
    show("heap and nth_element", numbers);

    std::unordered_set<std::string> words;
    std::unordered_set<double> reals;
    for (int i = 0; i < 40; i++) words.insert("w" + std::to_string(i)), reals.insert(i / 8.0);
    show("strings", words), show("doubles", reals);
    std::cout << std::hash<std::string>()("volunteer") << ' ' << sizeof(std::string) << '\n';
}

static void text() {
    char digits[32];
    double parsed;
    char *end = std::to_chars(digits, digits + sizeof digits, 0.1 + 0.2).ptr;
    std::from_chars(digits, end, parsed);
    std::cout.imbue(std::locale(""));
    std::cout << std::string(digits, end) << ' ' << (parsed == 0.1 + 0.2) << ' '
              << std::regex_replace("a12b345", std::regex("[[:digit:]]+"), "<$&>") << '\n';
    try {
        std::vector<int>(2).at(5);
    } catch (const std::exception &error) {
        std::cout << error.what() << '\n';
    }
}

int main() { random_numbers(), ties(), text(); }

// What programs use of libstdc++ beyond the standard that they are compiled for.
// flags: -std=c++17 -w
#include <cmath>
static int from_cmath() { return atoi("3"); }
#include <iomanip>
static std::string from_iomanip() { return std::ostringstream("text").str(); }

#include <bits/stdc++.h>

#include <ext/hash_map>
#include <tr1/memory>
#include <tr1/unordered_map>
#include <tr1/unordered_set>

using namespace std;

enum Base { ADENINE, CYTOSINE };
struct Site {
    Base base;
    bool operator==(const Site &other) const { return base == other.base; }
};

namespace std {
namespace tr1 {
template <> struct hash<Site> {
    size_t operator()(const Site &site) const { return site.base; }
};
}  // namespace tr1
}  // namespace std

struct IsOdd : unary_function<int, bool> {
    bool operator()(int number) const { return number % 2 != 0; }
};

int main() {
    cout << from_cmath() << from_iomanip() << '\n';
    cout << __gcd(12, 18) << ' ' << __gcd(4LL, -6LL) << ' ' << __lg(1000) << '\n';

    tr1::unordered_set<Site> sites;
    sites.insert({ADENINE});
    sites.insert({ADENINE});
    tr1::unordered_map<string, tr1::shared_ptr<int>> pointers;
    pointers["one"].reset(new int(1));
    __gnu_cxx::hash_map<int, int> squares;
    squares[3] = 9;
    cout << sites.size() << ' ' << *pointers["one"] << ' ' << squares[3] << '\n';

    vector<int> numbers = {1, 2, 3, 4, 5};
    for (unsigned seed : {1, 2}) {
        srand(seed);
        random_shuffle(numbers.begin(), numbers.end());
        for (int number : numbers) cout << number;
        random_shuffle(numbers.begin(), numbers.end(), [](int limit) { return 7919 % limit; });
        for (int number : numbers) cout << number;
    }
    auto_ptr<int> limit(new int(3));
    cout << count_if(numbers.begin(), numbers.end(), bind2nd(less<int>(), *limit)) << ' '
         << count_if(numbers.begin(), numbers.end(), not1(IsOdd())) << '\n';

    basic_string<unsigned char> bytes(20, 200), other = bytes + bytes.substr(3);
    other[30] = 7;
    cout << other.size() << ' ' << other.find(7) << ' ' << (bytes < other) << '\n';

    // Undefined, but common, and libstdc++ does not check it.
    vector<int> empty;
    cout << &empty[0] - empty.data() << ' ' << &numbers[numbers.size()] - &numbers[0] << '\n';

    default_random_engine engine(42);
    cout << engine() << '\n';
}

// Formatted input and output of C++ streams, and file streams.
#include <sys/stat.h>

#include <cmath>
#include <complex>
#include <fstream>
#include <iomanip>
#include <iostream>
#include <sstream>
#include <string>

using namespace std;

static string state_of(const ios &stream) {
    return string(stream.eof() ? "E" : "") + (stream.fail() ? "F" : "") + (stream.bad() ? "B" : "");
}

template <class Number> static void read(const string &text, const locale &locale = {}) {
    istringstream input(text);
    input.imbue(locale);
    Number value = 7;
    input >> value;
    cout << " | " << value << ' ' << state_of(input) << ' ';
    input.clear();
    string rest;
    getline(input, rest);
    cout << rest;
}

struct German : numpunct<char> {
    char do_decimal_point() const override { return ','; }
    char do_thousands_sep() const override { return '.'; }
    string do_grouping() const override { return "\3"; }
};

static void input() {
    for (string text : {"1e-50", "-1e-320", "1e-999", "1e50", "-1e999", "1.5abc", "2.5f", "1e5x",
                        "3.0D+00", "12inch", "nan", "inf", "-inf", "0x10", "1e", "1e+", "1ee", "e5",
                        ".", ".5", "5.", "+.5e-1", "1.2.3", "1e2.5", "1-2", "--1", "1,5", "007", "",
                        "0.1000000000000000055511151231257827"}) {
        cout << text;
        read<float>(text);
        read<double>(text);
        read<int>(text);
        read<unsigned short>(text);
        cout << '\n';
    }
    read<long double>("2.5L");
    read<complex<double>>("(1e-320,2)i");
    locale german(locale(), new German);
    for (string text : {"1.234,5", "12.34,5", "1234,5e1", "1,5.0"}) read<double>(text, german);
    wistringstream wide(L"1e-50 2.5f");
    float small = 1, suffixed = 0;
    wide >> small >> suffixed;
    cout << '\n' << small << ' ' << suffixed << ' ' << char(wide.get()) << '\n';
}

static void output() {
    cout << (void *)nullptr << ' ' << (void *)0xab << ' ' << setw(8) << (void *)0xab << '\n';
    for (double value : {0.0, -0.0, 0.1, 1e6, 123456789.0, 1e-320, HUGE_VAL, double(NAN)}) {
        ostringstream text;
        text << value << ' ' << fixed << value << ' ' << scientific << setprecision(0) << value
             << ' ' << defaultfloat << value << ' ' << setprecision(17) << showpoint << value << ' '
             << uppercase << showpos << internal << setw(30) << value;
        cout << text.str() << '\n';
    }
    ostringstream text;
    text << showbase << hex << 0 << ' ' << -1 << ' ' << short(-1) << ' ' << oct << 8 << ' ' << dec
         << showpos << 5u << ' ' << 0 << ' ' << boolalpha << setw(7) << true << left << setw(7)
         << false << noboolalpha << true << hexfloat << 0.1;
    wostringstream wide;
    wide << 1.5 << (void *)nullptr;
    cout << text.str() << ' ' << (wide.str() == L"1.50") << '\n';
}

static void files() {
    string line;
    ifstream missing("missing");
    cout << "missing " << missing.is_open() << state_of(missing) << '\n';
    mkdir("folder", 0777);
    ifstream folder("folder");
    cout << "folder " << bool(getline(folder, line)) << ofstream("folder").is_open() << '\n';

    ofstream("file") << "one\n";
    ofstream("file", ios::app) << "two";
    fstream file("file");
    getline(file, line);
    cout << line << ' ' << file.tellg() << ' ';
    file.seekp(0, ios::end) << "\nthree\n";
    cout << file.seekg(0).rdbuf();
    wofstream("wide") << L"wide " << 2.5;
    cout << ifstream("wide").rdbuf() << '\n';
}

int main() {
    ios::sync_with_stdio(false);
    input();
    output();
    files();
}

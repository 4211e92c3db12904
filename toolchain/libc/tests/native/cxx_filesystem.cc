// The operations and directory iterators of std::filesystem.
// flags: -std=c++17
#include <chrono>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <set>

using namespace std;
namespace fs = filesystem;

#define SHOW(...) cout << #__VA_ARGS__ ": " << (__VA_ARGS__) << '\n'

template <class Function> static void expect(errc code, Function function) {
    try {
        function();
        cout << "no error\n";
    } catch (const fs::filesystem_error &error) {
        cout << "error " << error.path1() << ' ' << (error.code() == code) << '\n';
    }
}

template <class Iterator> static void list(const char *folder) {
    set<string> lines;
    for (const auto &entry : Iterator(folder)) {
        string kind = entry.is_directory() ? "folder" : to_string(entry.file_size());
        lines.insert(entry.path().string() + ' ' + kind);
    }
    for (const auto &line : lines) cout << line << '\n';
}

static void links_and_attributes() {
    ofstream("file") << "text";
    fs::create_symlink("file", "symbolic");
    fs::create_hard_link("file", "hard");
    SHOW(fs::is_symlink("symbolic") && fs::read_symlink("symbolic") == "file");
    SHOW(fs::hard_link_count("file"));
    fs::permissions("file", fs::perms::owner_read | fs::perms::owner_write);
    SHOW(int(fs::status("file").permissions()));
    auto earlier = fs::file_time_type::clock::now() - 100h;
    fs::last_write_time("file", earlier);
    SHOW(fs::last_write_time("file") == earlier);
}

int main() {
    cout << boolalpha;
    fs::create_directory("work");
    fs::current_path("work");
    SHOW(fs::create_directories("a/b/c"));
    SHOW(fs::create_directory("a"));
    ofstream("a/one.txt") << "12345";
    SHOW(fs::exists("a/one.txt") && !fs::exists("a/none") && fs::is_regular_file("a/one.txt"));
    SHOW(fs::is_empty("a/b/c") && !fs::is_empty("a"));
    SHOW(fs::copy_file("a/one.txt", "a/b/two.txt"));
    fs::resize_file("a/one.txt", 3);
    SHOW(fs::copy_file("a/one.txt", "a/b/two.txt", fs::copy_options::skip_existing));
    fs::copy("a", "copy", fs::copy_options::recursive);
    SHOW(fs::copy_file("a/one.txt", "a/b/two.txt", fs::copy_options::overwrite_existing));
    fs::rename("copy/one.txt", "copy/b/c/moved.txt");
    list<fs::directory_iterator>("a");
    list<fs::recursive_directory_iterator>(".");

    SHOW(fs::equivalent("a/one.txt", "a/b/../one.txt"));
    SHOW(fs::equivalent("a/one.txt", "a/b/two.txt"));
    SHOW(fs::absolute("a") == fs::current_path() / "a");
    SHOW(fs::canonical("a/b/../one.txt") == fs::current_path() / "a/one.txt");
    SHOW(fs::relative("a/b/new", "copy"));
    SHOW(fs::is_directory(fs::temp_directory_path()));
    fs::current_path("a");
    SHOW(fs::file_size("one.txt"));
    fs::current_path("..");

    expect(errc::no_such_file_or_directory, [] { return fs::file_size("none"); });
    expect(errc::no_such_file_or_directory, [] { fs::directory_iterator("none"); });
    expect(errc::file_exists, [] { fs::create_directory("a/one.txt"); });
    expect(errc::directory_not_empty, [] { fs::remove("a"); });
    SHOW(fs::remove("a/one.txt") && !fs::remove("a/one.txt"));
    SHOW(fs::remove_all("copy"));
    SHOW(fs::remove_all("none"));
    list<fs::recursive_directory_iterator>(".");
    links_and_attributes();
}

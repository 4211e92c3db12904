#include <boost/archive/text_oarchive.hpp>
#include <boost/filesystem.hpp>
#include <boost/filesystem/fstream.hpp>
#include <boost/iostreams/copy.hpp>
#include <boost/iostreams/filter/bzip2.hpp>
#include <boost/iostreams/filter/gzip.hpp>
#include <boost/iostreams/filtering_stream.hpp>
#include <boost/math/special_functions/gamma.hpp>
#include <boost/program_options.hpp>
#include <boost/random.hpp>
#include <boost/regex.hpp>
#include <boost/serialization/vector.hpp>
#include <boost/thread.hpp>
#include <iostream>

namespace fs = boost::filesystem;
namespace io = boost::iostreams;
namespace po = boost::program_options;

static int parsed_count() {
    const char *words[] = {"program", "--count=5"};
    po::options_description options;
    options.add_options()("count", po::value<int>());
    po::variables_map values;
    po::store(po::parse_command_line(2, words, options), values);
    return values["count"].as<int>();
}

int main() {
    std::vector<long> numbers(parsed_count());
    boost::mt19937 generator(1);
    boost::thread([&] { std::generate(numbers.begin(), numbers.end(), generator); }).join();
    std::cout << boost::math::gamma_p(2.5, 1.0) << '\n';
    fs::create_directories("a/b");
    {
        fs::ofstream file("a/b/numbers");
        io::filtering_ostream packed(io::gzip_compressor() | io::bzip2_compressor());
        packed.push(file);
        boost::archive::text_oarchive(packed, boost::archive::no_header) << numbers;
    }
    fs::copy_file("a/b/numbers", "copy");
    fs::ifstream file("copy");
    io::filtering_istream unpacked(io::gzip_decompressor() | io::bzip2_decompressor());
    unpacked.push(file);
    std::string line;
    std::getline(unpacked, line);
    std::cout << boost::regex_replace(line, boost::regex("(\\d)\\d+"), "$1x") << '\n';
    for (auto &entry : fs::recursive_directory_iterator("a")) std::cout << entry << '\n';
    try {
        fs::file_size("missing");
    } catch (const fs::filesystem_error &error) {
        std::cout << error.code().value() << ' ' << fs::remove_all("a") << '\n';
    }
}

// Prints what the helpers of the BOINC library return. BOINC's own library must give the same.
#include <cstdio>

#include "boinc_api.h"
#include "diagnostics.h"
#include "error_numbers.h"
#include "filesys.h"
#include "md5_file.h"
#include "mfile.h"
#include "parse.h"
#include "str_util.h"
#include "util.h"

#define SHOW(number) printf("%s: %g\n", #number, double(number))
// Shows a result, and then the text that it changed.
#define BOTH(call, text) SHOW(call), printf("  [%s]\n", std::string(text).c_str())

static char buffer[200];
static std::string text;

static void files() {
    MFILE out;
    double size = -1;
    SHOW(out.open("missing/a", "w")), SHOW(out.open("a", "w")), SHOW(out.printf("%d,", 42));
    SHOW(out.puts("text")), SHOW(out._putchar('\n')), SHOW(out.write("abcdef", 2, 2));
    SHOW(out.tell()), SHOW(out.flush()), SHOW(out.tell()), out.puts("end"), SHOW(out.close());
    SHOW(file_size("a", size)), SHOW(size), SHOW(file_size("b", size));
    SHOW(boinc_mkdir("d")), SHOW(boinc_mkdir("d")), SHOW(is_dir_empty("d"));
    SHOW(boinc_copy("a", "d/b")), SHOW(boinc_rename("d/b", "d/c")), SHOW(boinc_rmdir("d"));
    SHOW(is_file("d/c")), SHOW(is_dir("d/c")), SHOW(boinc_file_exists("d/b"));
    BOTH(DirScanner("d").scan(text), text), BOTH(read_file_string("d/c", text), text);
    BOTH(read_file_string("a", text, 4), text), BOTH(read_file_string("a", text, 4, true), text);
    SHOW(boinc_make_dirs("d", "e/f/g")), SHOW(is_dir("d/e/f")), SHOW(is_dir("d/e/f/g"));
    boinc_copy("a", "d/e/h"), SHOW(dir_size("d", size)), SHOW(size);
    SHOW(dir_size("d", size, false)), SHOW(size), SHOW(dir_size("none", size));
    SHOW(is_dir_follow_symlinks("d")), SHOW(is_file_follow_symlinks("d"));
    BOTH(md5_file("a", buffer, size), buffer), SHOW(size), SHOW(md5_file("none", buffer, size));
    FILE_LOCK lock;
    SHOW(lock.lock("l")), SHOW(is_file("l")), SHOW(lock.unlock("l")), SHOW(is_file("l"));
    SHOW(boinc_truncate("a", 2)), SHOW(boinc_touch_file("a")), SHOW((file_size("a", size), size));
    SHOW(clean_out_dir("d")), SHOW(boinc_rmdir("d")), SHOW(boinc_delete_file("none"));
    SHOW(boinc_fopen("none", "r") == NULL), SHOW(read_file_string("none", text));
    out.open("link", "w"), out.puts("<soft_link>../project/b</soft_link>\n"), out.close();
    BOTH(boinc_resolve_filename("link", buffer, sizeof buffer), buffer);
    BOTH(boinc_resolve_filename_s("a", text), text);
    BOTH(boinc_resolve_filename_s("b", text), text);
    BOTH(boinc_resolve_filename_s("out", text), text), SHOW(boinc_file_exists("out"));
    SHOW(boinc_touch_file("out")), SHOW(is_file("./out"));
}

static void elements() {
    MIOFILE in;
    in.init_buf_read(
        "<?xml version=\"1.0\"?>\n<job><!-- <n>1</n> --><n> 0x10 </n><n>-7</n><n></n><x>2.5e3</x>"
        "<s unit=\"m\"> a &lt;&amp; b&#33; </s><s/><s><![CDATA[<raw>]]></s><on/><on>0</on><on />"
        "<other><n>5</n></other><big>18446744073709551615</big><all> <b>c</b> </all></job>");
    XML_PARSER xml(&in);
    SHOW(xml.parse_start("job"));
    int number;
    double real;
    bool flag;
    unsigned long long big;
    while (!xml.get_tag(buffer, sizeof buffer) && !xml.match_tag("/job")) {
        printf("%s (%s)\n", xml.parsed_tag, buffer);
        if (xml.parse_int("n", number)) SHOW(number);
        else if (xml.parse_double("x", real)) SHOW(real);
        else if (xml.parse_bool("on", flag)) SHOW(flag);
        else if (xml.parse_ulonglong("big", big)) printf("%llu\n", big);
        else if (xml.parse_string("s", text)) puts(text.c_str());
        else if (xml.match_tag("all")) BOTH(xml.element_contents("</all>", buffer, 99), buffer);
        else xml.skip_unexpected();
    }
    const char *line = "<a k=\"v w\"> x&gt; </a><n>010</n><x>-.5</x><on/><off>0</off>";
    BOTH(parse_str(line, "<a", buffer, 99), buffer), SHOW(parse_str(line, "<b>", text));
    SHOW((parse_int(line, "<n>", number), number)), SHOW((parse_double(line, "<x>", real), real));
    SHOW((parse_bool(line, "on", flag), flag)), SHOW((parse_bool(line, "off", flag), flag));
    parse_attr(line, "k", buffer, 99), puts(buffer);
    xml_escape("<a & b>\n\xe4", buffer, 99), puts(buffer);
    in.init_buf_read("one\ntwo\nthree");
    while (in.fgets(buffer, 99)) printf("[%s]\n", buffer);
}

static void words() {
    char line[] = " -n 3  \"two words\" 'it\"s' last", *found[9];
    for (int count = parse_command_line(line, found), at = 0; at < count; at++) puts(found[at]);
    for (const std::string &part : split("a,,b,", ',')) printf("[%s]\n", part.c_str());
    text = " \tMixed Case\n", strip_whitespace(text), downcase_string(text), puts(text.c_str());
    SHOW(starts_with(text, "mix")), SHOW(ends_with(text, "mix"));
    puts(time_to_string(1e9));
    BOTH(string_substitute("a-b--", buffer, sizeof buffer, "-", "-+"), buffer);
    SHOW(string_substitute("a-b", buffer, 4, "-", "++"));
    for (const char *path : {"a/b.c", "d", "e/", ""}) BOTH(path_to_filename(path, text), text);
    for (int size : {0, 55, 56, 64, 200}) puts(md5_string(std::string(size, 'x')).c_str());
    const unsigned char bytes[] = "abc";
    BOTH(md5_block(bytes, 3, buffer, bytes, 2), buffer);
}

int main() {
    boinc_init();
    SHOW(drand()), SHOW(rand_normal()), SHOW(rand_normal()), SHOW(rand_normal());
    files(), elements(), words();
    boinc_fraction_done(0.25);
    SHOW(boinc_get_fraction_done()), SHOW(boinc_time_to_checkpoint()), SHOW(BOINC_DIAG_DEFAULTS);
    SHOW(boinc_file_exists("stderr.txt"));
    boinc_finish(0);
}

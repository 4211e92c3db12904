// XML_PARSER, and the functions that search a text for an element.
#include <cmath>

#include "parse.h"

using std::string;

static const struct { char character; const char *entity; } ENTITIES[] = {
    {'<', "&lt;"}, {'&', "&amp;"}, {'>', "&gt;"}, {'"', "&quot;"}, {'\'', "&apos;"}};

void xml_unescape(string &text) {
    string plain;
    for (const char *rest = text.c_str(); *rest != 0;) {
        int character = *rest, length = 1;
        if (character == '&' && rest[1] == '#') sscanf(rest, "&#%d;%n", &character, &length);
        for (auto [meaning, entity] : ENTITIES) {
            if (strncmp(rest, entity, strlen(entity)) != 0) continue;
            character = meaning, length = strlen(entity);
        }
        plain += length > 1 ? character : *rest;
        rest += length;
    }
    text = plain;
}
void xml_unescape(char *text) {
    string copy = text;
    xml_unescape(copy);
    strcpy(text, copy.c_str());
}

void xml_escape(const char *text, char *into, int size) {
    string escaped;
    for (unsigned char next : string(text)) {
        if (next == '<' || next == '&') escaped += ENTITIES[next == '&'].entity;
        else if (next >= ' ' && next < 128) escaped += next;
        else if (next >= 128 || isspace(next)) escaped += "&#" + std::to_string(next) + ";";
    }
    strlcpy(into, escaped.c_str(), size);
}

bool boinc_is_finite(double value) { return std::isfinite(value); }

// Converts the start of `text`. Like BOINC, it reads 0 if there are no digits.
template <class Number> static bool convert(const char *text, Number &value, char **end = nullptr) {
    errno = 0;
    Number read = std::is_floating_point_v<Number> ? Number(strtod(text, end))
                  : std::is_signed_v<Number>       ? Number(strtol(text, end, 0))
                                                   : Number(strtoull(text, end, 0));
    return errno == 0 && boinc_is_finite(read) && (value = read, true);
}

XML_PARSER::XML_PARSER(MIOFILE *input) : parsed_tag(), is_tag(), f(input) {}

// Reads the next tag or text, without surrounding spaces. Returns false at the end of the input.
static bool next_token(MIOFILE &in, string &token, bool &is_tag) {
    int next;
    while (isspace(next = in._getc())) continue;
    is_tag = next == '<';
    for (token = is_tag ? "" : string(1, next); (next = in._getc()) != (is_tag ? '>' : '<');) {
        if (next == EOF) return false;
        token += next;
        if (is_tag && token == "!--") {
            return !copy_element_contents(in, "-->", token) && next_token(in, token, is_tag);
        }
        if (is_tag && token == "![CDATA[") {
            if (copy_element_contents(in, "]]>", token)) return false;
            return is_tag = false, strip_whitespace(token), true;
        }
    }
    if (!is_tag) in._ungetc(next);
    return strip_whitespace(token), true;
}

bool XML_PARSER::get(char *text, int size, bool &is_markup, char *attributes, int attributes_size) {
    string token, rest;
    if (!next_token(*f, token, is_markup)) return true;
    if (size_t space = token.find_first_of(" \t\r\n"); is_markup && space != string::npos) {
        string end = token.ends_with('/') ? "/" : "";
        rest = token.substr(space + 1, token.size() - space - 1 - end.size());
        token = token.substr(0, space) + end;
    }
    if (is_markup && attributes != nullptr) strlcpy(attributes, rest.c_str(), attributes_size);
    return strlcpy(text, token.c_str(), size) >= size_t(size);
}
bool XML_PARSER::get_tag(char *attributes, int size) {
    return get(parsed_tag, sizeof parsed_tag, is_tag, attributes, size);
}

bool XML_PARSER::parse_start(const char *name) {
    if (get_tag() || (starts_with(parsed_tag, "?xml") && get_tag())) return false;
    return is_tag && match_tag(name);
}

bool XML_PARSER::parse_string(const char *name, string &value) {
    if (match_tag((name + string("/")).c_str())) return value.clear(), true;
    string text, end, end_tag = string("/") + name;
    bool is_markup;
    if (!match_tag(name) || !next_token(*f, text, is_markup)) return false;
    if (is_markup) return text == end_tag && (value.clear(), true);
    if (!next_token(*f, end, is_markup) || end != end_tag) return false;
    return xml_unescape(value = text), true;
}
bool XML_PARSER::parse_str(const char *name, char *value, int size) {
    string text;
    return parse_string(name, text) && (strlcpy(value, text.c_str(), size), true);
}

template <class Number> static bool parse_number(XML_PARSER &xml, const char *name, Number &value) {
    string text;
    Number read;
    char *end;
    if (!xml.match_tag(name) || !xml.parse_string(name, text)) return false;
    return convert(text.c_str(), read, &end) && *end == 0 && (value = read, true);
}
bool XML_PARSER::parse_int(const char *name, int &to) { return parse_number(*this, name, to); }
bool XML_PARSER::parse_long(const char *name, long &to) { return parse_number(*this, name, to); }
bool XML_PARSER::parse_double(const char *name, double &value) {
    return parse_number(*this, name, value);
}
bool XML_PARSER::parse_ulong(const char *name, unsigned long &value) {
    return parse_number(*this, name, value);
}
bool XML_PARSER::parse_ulonglong(const char *name, unsigned long long &value) {
    return parse_number(*this, name, value);
}
bool XML_PARSER::parse_bool(const char *name, bool &value) {
    int number = 1;
    bool is_found = match_tag((name + string("/")).c_str()) || parse_int(name, number);
    return is_found && (value = number != 0, true);
}

int XML_PARSER::element_contents(const char *end_tag, char *text, int size) {
    if (copy_element_contents(*f, end_tag, text, size)) return ERR_XML_PARSE;
    return strip_whitespace(text), 0;
}

void XML_PARSER::skip_unexpected(const char *name, bool is_verbose, const char *place) {
    if (is_verbose) fprintf(stderr, "%s: skipping the unexpected element %s\n", place, name);
    string end_tag = string("/") + name, token;
    bool is_markup, is_closed = strchr(name, '/') != nullptr;
    while (!is_closed && next_token(*f, token, is_markup)) {
        is_closed = is_markup && token == end_tag;
    }
}

// The text after the first `tag`, or null.
static const char *after(const char *text, const string &tag) {
    const char *found = strstr(text, tag.c_str());
    return found ? found + tag.size() : nullptr;
}

bool match_tag(const string &text, const char *tag) { return after(text.c_str(), tag); }
bool parse_int(const char *text, const char *tag, int &value) {
    return (text = after(text, tag)) && convert(text, value);
}
bool parse_double(const char *text, const char *tag, double &value) {
    return (text = after(text, tag)) && convert(text, value);
}
bool parse_bool(const char *text, const char *name, bool &value) {
    string start = string("<") + name;
    int number = 1;
    bool is_found = after(text, start + "/>") || after(text, start + " />") ||
                    parse_int(text, (start + ">").c_str(), number);
    return is_found && (value = number != 0, true);
}

// `tag` may lack its `>`, so that it matches an element with attributes.
bool parse_str(const char *text, const char *tag, string &value) {
    const char *found = strstr(text, tag), *start = found ? after(found, ">") : nullptr;
    const char *end = start ? strchr(start, '<') : nullptr;
    if (end == nullptr) return false;
    return strip_whitespace(value.assign(start, end)), xml_unescape(value), true;
}
bool parse_str(const char *text, const char *tag, char *into, int size) {
    string value;
    return parse_str(text, tag, value) && (strlcpy(into, value.c_str(), size), true);
}

void parse_attr(const char *text, const char *name, char *into, int size) {
    const char *rest = after(text, name), *start = rest ? after(rest, "\"") : nullptr;
    const char *end = start ? strchr(start, '"') : nullptr;
    strlcpy(into, end ? string(start, end).c_str() : "", size);
}

"""Writes a C program that prints a checksum of each x86 intrinsic's results on random operands.

    intrinsics.py HEADER... > program.c

The intrinsics are those that the host's GCC declares in the named headers, such as `avx2intrin`.
"""

import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

PROTOTYPE = re.compile(
    r"extern\s+__inline(?:__)?\s+([\w\s]+?)\s*__attribute__\s*\(\([^()]*\)\)\s*(\w+)\s*\(([^)]*)\)")

# These have no result, or one that is undefined or differs between processors.
SKIPPED = re.compile(r"^__|csr|undefined|prefetch|monitor|mwait|rcp|rsqrt|_MM_"
                     r"|256_cast\w+128_\w+256|clflush|zero(all|upper)")

ANY_BYTE = [0, 1, 7, 0x1B, 0x31, 0x8E, 0xD4, 0xFF]

# The values to try for an immediate operand. The first matching pattern applies.
IMMEDIATES = [
    (r"gather", [1, 2, 4, 8]),
    (r"_cmp_", list(range(32))),
    (r"round|cvt\w+_[ps]h$", [0, 1, 2, 3, 4, 9]),
    (r"cmp[ei]str", [0, 1, 2, 3, 4, 7, 8, 9, 0x0C, 0x0D, 0x14, 0x38, 0x3C, 0x45, 0x4A, 0x7C]),
    (r"(extract|insert)\w*(128|_epi64)|mm_(blend|permute|shuffle)_pd", [0, 1]),
    (r"extract|insert_e?pi|pextr|pinsr", [0, 1, 3]),
    (r"mm_blend_(ps|epi32)|256_(blend|permute|shuffle)_pd", [0, 5, 10, 15]),
    (r"_b?s[lr]li_(si|epi128)|alignr", [0, 1, 7, 9, 16, 17, 33]),
    (r"", ANY_BYTE),
]


def prototypes(headers: list[str]) -> Iterator[tuple[str, str, list[str]]]:
    """The result type, name and parameter types of each intrinsic."""
    source = "#include <x86intrin.h>"
    text = subprocess.check_output(["gcc", "-O2", "-E", "-xc", "-"], input=source, text=True)
    for path, part in re.findall(r'(?ms)^# \d+ "([^"]+)"[^\n]*\n(.*?)(?=^# \d|\Z)', text):
        if Path(path).stem in headers:
            for result, name, parameters in PROTOTYPE.findall(part):
                types = [re.sub(r"__\w+$", "", it.strip()).strip() for it in parameters.split(",")]
                if not SKIPPED.search(name):
                    yield result, name, [it for it in types if it not in ("", "void")]


def kind(ctype: str) -> str:
    """The generator for operands of this type."""
    if re.search(r"__m\d+d|double", ctype):
        return "DOUBLES"
    return "FLOATS" if re.search(r"__m(128|256)(_u)?\b|float", ctype) else "INTEGERS"


def operand(name: str, ctype: str, is_index: bool) -> str:
    if "*" in ctype:
        return f"({ctype})memory({kind(ctype)})"
    if is_index:
        return f"*({ctype} *)indices({int(re.findall('i(..)gather', name)[0]) // 8})"
    if ctype == "int" and re.search(r"_s(ll|rl|ra)i?_|_ps..[wdq]i", name):
        return "next() % 70"
    if ctype == "int" and "cmpestr" in name:
        return "(int)(next() % 41) - 20"
    return f"*({ctype} *){'ordered' if 'comi' in name else 'operand'}({kind(ctype)})"


def test(result: str, name: str, types: list[str]) -> str:
    """A function that calls the intrinsic with new operands, once for each immediate."""
    has_immediate = bool(types) and types[-1] in ("const int", "int const", "const unsigned int")
    has_immediate |= bool(re.search(r"shuffle_(epi32|pi16)|_mm_shuffle(hi|lo)|alignr", name))
    has_immediate &= not re.search(r"_s(ll|rl|ra)i_e?pi(16|32|64)", name)
    lines, arguments = [], []
    for index, ctype in enumerate(types[:-1] if has_immediate else types):
        is_index = "gather" in name and index > 0 and "*" in types[index - 1]
        ctype = ctype.replace("const", "") if "*" in ctype else ctype
        lines.append(f"{ctype} a{index} = {operand(name, ctype, is_index)};")
        arguments.append(f"count_evaluation() ? a{index} : a{index}")
    values = next(values for pattern, values in IMMEDIATES if re.search(pattern, name))
    # Without an immediate it must be a function. The conditions test a macro's parentheses.
    callee = name if has_immediate else f"({name})"
    for last in [[f"1 ? {value} : 0"] for value in values] if has_immediate else [[]]:
        call = f"{callee}({', '.join(arguments + last)})"
        lines.append(f"{call};" if result == "void" else f"KEEP({result}, {call}, {kind(result)});")
    return f"static void test{name}(void) {{\n    " + "\n    ".join(lines) + "\n}"


def main(headers: list[str]) -> None:
    found = list(prototypes(headers))
    print(Path(__file__).with_suffix(".h").read_text(encoding="utf-8"))
    for prototype in found:
        print(test(*prototype))
    calls = "".join(f'    run("{name}", test{name});\n' for _, name, _ in found)
    print(f"int main(void) {{\n{calls}}}")


if __name__ == "__main__":
    main(sys.argv[1:])

"""Prints the compiled packages of Debian's science and math sections, in a seeded random order.

    apt-cache dumpavail | python3 draw.py SEED

Each line has a source package, one of its binary packages, and that package's summary.
"""

import random
import re
import sys
from email.parser import HeaderParser

# Libraries, and modules of other languages.
NOT_A_PROGRAM = re.compile(r"lib(?!.*-(bin|tools|utils)$)|(python3|r|octave|ruby|gap)-")


def candidates(index: str) -> dict[str, list[str]]:
    """The binary packages of each source, with their summaries."""
    sources: dict[str, list[str]] = {}
    for text in index.split("\n\n"):
        package = HeaderParser().parsestr(text)
        name = package.get("Package", "")
        is_compiled = "libc6" in package.get("Depends", "")
        is_program = is_compiled and not NOT_A_PROGRAM.match(name)
        if is_program and package["Section"] in ("science", "math"):
            summary = package["Description"].splitlines()[0]
            sources.setdefault(package.get("Source", name).split()[0], []).append(
                f"{name}: {summary}")
    return sources


def main(seed: int) -> None:
    sources = sorted(candidates(sys.stdin.read()).items())
    random.Random(seed).shuffle(sources)
    for source, packages in sources:
        print(source, min(packages))


if __name__ == "__main__":
    main(int(sys.argv[1]))

#!/usr/bin/env python3
"""Prints the licences of the third-party code in our binaries, which must accompany them.

    notices.py TARGET                   the programs and the Python extension, such as for
                                        x86_64-unknown-linux-gnu
    notices.py wasm32-unknown-unknown   the browser runtime
    notices.py wasm32-wasip1            the modules in tasks/wasm
    notices.py test-guests              the modules in sandbox/guests
"""

import html
import importlib.util
import json
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

ROOT = Path(__file__).resolve().parents[2]
FILE_NAMES = ("licen", "copying", "notice", "copyright", "unlicense")
BROWSER, GUESTS = "wasm32-unknown-unknown", "wasm32-wasip1"
TEST_GUESTS = "test-guests"

# The workspace and the packages that are built for a target.
BUILDS = {
    BROWSER: (ROOT, ["manyhands-browser"]),
    GUESTS: (ROOT / "tasks", ["mersenne", "dedoppler", "fold", "kernels"]),
}
PROGRAMS = (ROOT, ["manyhands", "manyhands-launcher", "manyhands-python"])

# The notices of the committed modules that the program embeds.
EMBEDDED = {
    "the browser runtime": ROOT / "worker/browser/web/licences.txt",
    "the demo's program": ROOT / "tasks/wasm/licences.txt",
}

# Debian's packages with the C runtime that is linked for a target.
RUNTIMES = {
    GUESTS: ["wasi-libc", "libclang-rt-22-dev-wasm32"],
    TEST_GUESTS: ["wasi-libc", "libclang-rt-22-dev-wasm32", "libc++abi-22-dev-wasm32"],
    "x86_64-pc-windows-gnu": ["mingw-w64-common", "gcc-mingw-w64-base"],
}


class Component(NamedTuple):
    """A piece of third-party code."""

    name: str
    licence: str
    texts: list[str]


def output(*command: str, folder: Path = ROOT) -> str:
    """Runs a command and returns its standard output."""
    return subprocess.run(command, cwd=folder, check=True, stdout=subprocess.PIPE).stdout.decode()


def read(path: Path) -> str:
    """A text file, whatever its encoding."""
    return path.read_text(encoding="utf-8", errors="replace").strip()


def crates(target: str) -> Iterator[Component]:
    """The crates that are linked: neither tests' nor build scripts' dependencies, nor macros."""
    folder, roots = BUILDS.get(target, PROGRAMS)
    options = ["--locked", "--prefix=none", "--edges=normal,no-proc-macro", f"--target={target}"]
    tree = output("cargo", "tree", *options, *(f"--package={it}" for it in roots), folder=folder)
    linked = {tuple(line.split()[:2]) for line in tree.splitlines()}
    options = ["--locked", "--format-version=1", f"--filter-platform={target}"]
    packages = json.loads(output("cargo", "metadata", *options, folder=folder))["packages"]
    for package in sorted(packages, key=lambda it: (it["name"], it["version"])):
        if package["source"] and (package["name"], f"v{package['version']}") in linked:
            name = f"{package['name']} {package['version']}"
            yield Component(name, package["license"] or "see below", crate_texts(package))


def crate_texts(package: dict[str, Any]) -> list[str]:
    """The licence files of a crate and of the C libraries in it, or else the standard text."""
    folder = Path(package["manifest_path"]).parent

    def is_notice(file: Path) -> bool:
        parts = [part.lower() for part in file.relative_to(folder).parts]
        is_named = any(part.startswith(FILE_NAMES) for part in parts[-2:])
        return is_named and file.is_file() and file.suffix != ".rs" and "tests" not in parts

    authors = ", ".join(package["authors"]) or f"the authors of {package['name']}"
    texts = [read(file) for file in sorted(filter(is_notice, folder.rglob("*")))]
    return texts or [standard_text(package["name"], package["license"] or "", authors)]


def standard_text(name: str, licence: str, authors: str) -> str:
    """The text of a licence that a crate names but does not include."""
    if " AND " not in licence and "MIT" in licence:
        return read(ROOT / "LICENSE-MIT").replace("2026 The Manyhands developers", authors)
    if " AND " not in licence and "Apache-2.0" in licence:
        return read(ROOT / "LICENSE-APACHE")
    sys.exit(f"{name} has no licence file, and there is no standard text for {licence!r}")


def standard_library() -> Component:
    """Rust's standard library with its dependencies, from the list that the compiler installs."""
    name, licence = "Rust's standard library", "MIT OR Apache-2.0"
    texts = [standard_text(name, licence, "The Rust Project Developers")]
    folder = Path(output("rustc", "--print", "sysroot").strip(), "share/doc/rust")
    listing = folder / "COPYRIGHT-library.html"
    # A distribution's compiler may lack the list.
    if listing.is_file():
        page = read(listing)
        in_tree = page.partition('id="in-tree-files"')[2].partition("<h2")[0]
        holders = sorted(set(re.findall(r"<b>Copyright:</b>(.*?)</p>", in_tree)))
        texts.append("\n".join(f"Copyright{html.unescape(it)}" for it in holders))
        texts += [read(folder / f"licenses/{it}.txt") for it in ("BSD-2-Clause", "Unicode-3.0")]
        texts += [html.unescape(it).strip() for it in re.findall(r"(?s)<pre>(.*?)</pre>", page)]
    return Component(name, licence, texts)


def c_runtimes(target: str) -> Iterator[Component]:
    """The C libraries that the toolchain links statically."""
    for package in RUNTIMES.get(target, []):
        yield Component(package, "see below", [read(Path("/usr/share/doc", package, "copyright"))])
    # Linux releases are linked by Zig.
    zig = importlib.util.find_spec("ziglang")
    if zig is not None and zig.origin is not None and "linux" in target:
        folder = Path(zig.origin).parent
        texts = [read(folder / "LICENSE"), read(folder / "lib/libunwind/LICENSE.TXT")]
        yield Component("Zig's compiler-rt and libunwind", "see below", texts)


def notices(target: str) -> str:
    """A list of the components, and each distinct text once."""
    linked = [] if target == TEST_GUESTS else crates(target)
    components = [*linked, standard_library(), *c_runtimes(target)]
    # Many texts differ only in their line breaks.
    texts: dict[str, tuple[str, list[str]]] = {}
    for component in components:
        for text in component.texts:
            _, holders = texts.setdefault(" ".join(text.split()), (text, []))
            holders += [component.name] * (component.name not in holders)
    sections = [(", ".join(holders), text) for text, holders in texts.values()]
    if target not in (*BUILDS, TEST_GUESTS):
        sections += [(name, read(path)) for name, path in EMBEDDED.items()]
    rule = "=" * 80
    lines = ["This software contains the following third-party components.\n"]
    lines += [f"  {component.name}: {component.licence}" for component in components]
    lines += [f"\n\n{rule}\n{title}\n{rule}\n\n{text}" for title, text in sections]
    return "\n".join(lines) + "\n"


if __name__ == "__main__":
    sys.stdout.buffer.write(notices(sys.argv[1]).encode())

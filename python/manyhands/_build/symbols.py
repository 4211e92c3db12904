"""Edits the symbols of WebAssembly objects and programs.

The format of objects is https://github.com/WebAssembly/tool-conventions/blob/main/Linking.md.
"""

from __future__ import annotations

import hashlib
import io
import re
from typing import Callable, Iterator, List, Mapping, Tuple

HEADER = b"\0asm\1\0\0\0"
LINKING = b"\7linking\2"
"""The name and version of the custom section."""

COMMON_NOTE = b"manyhands.common."
"""Precedes the name of a Fortran COMMON block, which the final link defines and which so must stay
global: see toolchain/passes/src/ir/common_blocks.rs. It gets a prefix instead."""

NAMES, FUNCTION_NAMES, NAME_MAX = b"\4name", 1, 64

CONSTRUCTOR = b"manyhands.constructor."

SEGMENTS, CONSTRUCTORS, COMDATS, SYMBOLS = 5, 6, 7, 8
FUNCTION, DATA, SECTION = 0, 1, 3
WEAK, LOCAL, UNDEFINED, EXPLICIT_NAME = 0x01, 0x02, 0x10, 0x40


class Reader(io.BytesIO):
    """Reads the encodings of WebAssembly. Raises `ValueError` if the data is truncated."""

    def number(self) -> int:
        value = 0
        for shift in range(0, 70, 7):
            (byte,) = self.read(1)
            value |= (byte & 0x7F) << shift
            if byte < 0x80:
                return value
        raise ValueError("a number is too long")

    def vector(self) -> bytes:
        size = self.number()
        content = self.read(min(size, 2**31))
        if len(content) != size:
            raise ValueError("the object is truncated")
        return content

    def sections(self) -> Iterator[Tuple[int, bytes]]:
        while kind := self.read(1):
            yield kind[0], self.vector()


def number(value: int) -> bytes:
    """Encodes an unsigned integer."""
    return bytes([value]) if value < 0x80 else bytes([value & 0x7F | 0x80]) + number(value >> 7)


def vector(content: bytes) -> bytes:
    """Encodes a name or a section's content."""
    return number(len(content)) + content


def localised(wasm: bytes, public: Mapping[bytes, bytes]) -> bytes:
    """Hides all functions and variables, as `RTLD_LOCAL` does. Those in `public` are renamed.

    Static constructors may call Python, so they no longer run at start-up: see `constructors`.
    """
    return edit_section(wasm, LINKING, lambda section: edit_linking(section, public))


def edit_section(wasm: bytes, start: bytes, edit: Callable[[bytes], Iterator[bytes]]) -> bytes:
    """Edits the rest of the custom section that begins with `start`."""
    if not wasm.startswith(HEADER):
        raise ValueError("not a WebAssembly object")
    parts = [HEADER]
    for kind, content in Reader(wasm[len(HEADER):]).sections():
        if kind == 0 and content.startswith(start):
            content = start + b"".join(edit(content[len(start):]))
        parts += [bytes([kind]), vector(content)]
    return b"".join(parts)


def constructors(wasm: bytes) -> List[str]:
    """The symbols of a localised object's static constructors, in the order of their calls."""
    names = re.findall(re.escape(CONSTRUCTOR) + rb"\w+\.\d{6}", wasm)
    return sorted(name.decode() for name in names)


def edit_linking(section: bytes, public: Mapping[bytes, bytes]) -> Iterator[bytes]:
    prefix = b"m" + hashlib.sha256(b"".join(public.values())).hexdigest()[:16].encode()
    subsections = dict(Reader(section).sections())
    reader = Reader(subsections.pop(CONSTRUCTORS, number(0)))
    # The linker has sorted these pairs of a priority and a symbol.
    calls = [(reader.number(), reader.number()) for _ in range(reader.number())]
    exported = {symbol: b"%s%s.%06d" % (CONSTRUCTOR, prefix, position)
                for position, (_, symbol) in enumerate(calls)}
    for kind, content in subsections.items():
        if kind == SYMBOLS:
            content = edit_table(content, public, exported, prefix)
        elif kind == SEGMENTS:
            content = edit_segments(content, prefix)
        # The linker would discard all but one copy of a COMDAT, even with local symbols.
        if kind != COMDATS:
            yield bytes([kind]) + vector(content)


def edit_segments(table: bytes, prefix: bytes) -> bytes:
    reader = Reader(table)
    count = reader.number()
    parts = [number(count)]
    for _ in range(count):
        name = reader.vector().replace(COMMON_NOTE, COMMON_NOTE + prefix)
        parts += [vector(name), number(reader.number()), number(reader.number())]
    return b"".join(parts)


def edit_table(table: bytes, public: Mapping[bytes, bytes], exported: Mapping[int, bytes],
               prefix: bytes) -> bytes:
    """Edits the symbol table. Exception tags stay global, so that all code shares them."""
    reader = Reader(table)
    count = reader.number()
    parts, missing = [number(count)], set(public)
    blocks = set(re.findall(re.escape(COMMON_NOTE) + rb"([^.]+)\.", table))
    for symbol in range(count):
        kind, flags = reader.number(), reader.number()
        is_defined = not flags & UNDEFINED
        index = b"" if kind == DATA else number(reader.number())
        has_name = kind != SECTION and (kind == DATA or is_defined or flags & EXPLICIT_NAME)
        name = reader.vector() if has_name else b""
        location = [reader.number() for _ in range(3 if kind == DATA and is_defined else 0)]
        if symbol in exported:
            name, flags = exported[symbol], flags & ~(WEAK | LOCAL)
        elif is_defined and name in public:
            missing.discard(name)
            name = public[name]
        elif kind == DATA and name in blocks:
            name = prefix + name
        elif is_defined and kind in (FUNCTION, DATA):
            name = name.replace(COMMON_NOTE, COMMON_NOTE + prefix)
            flags = flags & ~WEAK | LOCAL
        parts += [number(kind), number(flags), index, vector(name) if has_name else b""]
        parts += map(number, location)
    if missing:
        raise ValueError(f"it does not define {min(missing).decode()}")
    return b"".join(parts)


def with_short_names(program: bytes) -> bytes:
    """Truncates the names in backtraces. Those of templates would be a fifth of a runtime."""
    return edit_section(program, NAMES, edit_names)


def edit_names(section: bytes) -> Iterator[bytes]:
    for kind, content in Reader(section).sections():
        if kind == FUNCTION_NAMES:
            reader = Reader(content)
            count = reader.number()
            content = number(count) + b"".join(
                number(reader.number()) + vector(reader.vector().decode()[:NAME_MAX].encode())
                for _ in range(count)
            )
        yield bytes([kind]) + vector(content)

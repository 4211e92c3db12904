"""Turns extension modules into objects, and links runtimes from them."""

from __future__ import annotations

import json
import subprocess
import tempfile
from pathlib import Path
from typing import Iterator, List, Mapping, Tuple, Union

from .._program import find_program
from . import hdf5, symbols

SHARED_LIBRARY = b"!<manyhands shared library>\n"
"""The format is that of toolchain/src/link/shared_library/bundle.rs."""

COMMON = "blas bz2 c cblas gfortran lapack lzma m npymath npyrandom openblas stdc++ z".split()
"""The libraries that a runtime links once for all its modules."""

WRAPPED = "access dlopen dlsym fopen lstat manyhands_stub open opendir stat".split()

THREAD_LOCALS = ("__wasm_lpad_context", "_ZSt11__once_call", "_ZSt15__once_callable")
"""Variables of libstdc++. `wasm-ld -r` refuses them as undefined, so they get weak definitions."""

STACK_BYTES = 16 << 20

Input = Union[str, bytes]
"""An argument of the linker, or the content of an object or archive."""

LOADER = """\
void *init{index}(void) __asm__({init});
static void *load{index}(void) {{
    static int loads;
    if (loads++ == 0) {{ {calls} }}
    return init{index}();
}}"""


def init_symbol(module: str) -> str:
    """The unique name of a module's entry point. Modules of different packages share theirs."""
    return f"PyInit.{module}"


def entries(library: bytes) -> Iterator[Tuple[Input, bool]]:
    """The inputs of a shared library, and whether each is linked whole."""
    if not library.startswith(SHARED_LIBRARY):
        raise ValueError("it was not compiled from C, C++ or Fortran by this build")
    header, _, files = library.partition(b"\n\n")
    start = 0
    for line in header.decode().split("\n")[1:]:
        is_whole, argument = line.startswith("+"), line[1:]
        if argument.isdecimal():
            yield files[start:start + int(argument)], is_whole
            start += int(argument)
        else:
            yield argument, is_whole


def is_among(entry: Input, archives: Mapping[str, Path]) -> bool:
    """Whether an input is the `-l` option or a copy of one of the archives."""
    if isinstance(entry, str):
        return entry in archives
    paths = archives.values()
    return any(it.stat().st_size == len(entry) and it.read_bytes() == entry for it in paths)


def uses(library: bytes, archives: Mapping[str, Path]) -> bool:
    """Whether a shared library links one of the archives."""
    return any(is_among(entry, archives) for entry, _ in entries(library))


def linker_inputs(sdk: Path, library: bytes, scratch: Path) -> Iterator[str]:
    """The inputs of a shared library, without those that a runtime provides."""
    provided = {it.name: it for it in (sdk / "lib").iterdir()} | hdf5.archives(hdf5.prefix())
    for index, (entry, is_whole) in enumerate(entries(library)):
        if is_among(entry, provided):
            continue
        if isinstance(entry, bytes):
            # Builds take NumPy's static libraries from the native NumPy.
            if entry.startswith(b"!<arch>") and b"`\n\x7fELF" in entry:
                continue
            (scratch / f"{index}.o").write_bytes(entry)
            entry = str(scratch / f"{index}.o")
        if entry.removeprefix("-l") not in COMMON:
            yield from ("-Wl,--whole-archive" if is_whole else "-Wl,--no-whole-archive", entry)


def extension_object(sdk: Path, module: str, library: bytes) -> bytes:
    """Links a module into one object, whose only global functions are its entry points."""
    with tempfile.TemporaryDirectory() as folder:
        linked, weak = Path(folder, "linked.o"), Path(folder, "weak.c")
        definitions = (f"__attribute__((weak)) _Thread_local long {it}[4];" for it in THREAD_LOCALS)
        weak.write_text("\n".join(definitions))
        inputs = ["-fno-lto", str(weak), *linker_inputs(sdk, library, Path(folder))]
        subprocess.run([find_program(), "cc", "-r", "-o", str(linked), *inputs], check=True)
        name = module.removesuffix(".__init__").rpartition(".")[2]
        public = {f"PyInit_{name}": init_symbol(module), **{it: it for it in THREAD_LOCALS}}
        renamed = {old.encode(): new.encode() for old, new in public.items()}
        return symbols.localised(linked.read_bytes(), renamed)


def extension_table(objects: Mapping[str, Path]) -> str:
    """The C source of `runtime_extensions`: see python/runtime/src/runtime.h."""
    lines, entries = [], []
    for index, (module, path) in enumerate(sorted(objects.items())):
        calls = ""
        for position, symbol in enumerate(symbols.constructors(path.read_bytes())):
            lines.append(f'void construct{index}_{position}(void) __asm__("{symbol}");')
            calls += f"construct{index}_{position}();"
        lines.append(LOADER.format(index=index, init=json.dumps(init_symbol(module)), calls=calls))
        entries.append(f"{{{json.dumps(module.replace('.', '/') + '.so')}, load{index}}},")
    lines.append("const struct { const char *path; void *(*init)(void); } runtime_extensions[] = {")
    return "\n".join([*lines, *entries, "{0}};\n"])


def shared_archives(objects: Mapping[str, Path]) -> List[Path]:
    """The libraries that the packages of these objects need, beyond those of the SDK."""
    prefixes = {hdf5.recorded(path.parent) for path in objects.values()}
    return sorted({it.resolve() for prefix in prefixes for it in hdf5.archives(prefix).values()})


def link_program(sdk: Path, objects: Mapping[str, Path]) -> bytes:
    """Links the interpreter with the object of each module, and returns the step program."""
    with tempfile.TemporaryDirectory() as folder:
        table, program = Path(folder, "extensions.c"), Path(folder, "python.wasm")
        table.write_text(extension_table(objects))
        inputs = [sdk / "lib/python.o", table, *map(objects.get, sorted(objects))]
        inputs += sorted(sdk.glob("lib/*.a")) + shared_archives(objects)
        command = [find_program(), "cc", "-mexec-model=reactor", "-fno-lto", "-o", str(program)]
        command += [f"-Wl,-z,stack-size={STACK_BYTES}", *(f"-Wl,--wrap={it}" for it in WRAPPED)]
        subprocess.run([*command, *map(str, inputs), "-lstdc++", "-Wl,--strip-debug"], check=True)
        return symbols.with_short_names(program.read_bytes())

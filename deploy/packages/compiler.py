#!/usr/bin/env python3
"""Writes the release file with the compiler of `manyhands cc`, for the system that it runs on.

    compiler.py OUT VERSION

The file has conda-forge's LLVM, reduced to the programs that we run and the libraries that they
load. Needs micromamba and zstd, and on Linux Debian's libflang-22-dev. PACKING is zstd's level.
"""

import json
import os
import platform
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path

IS_MACOS = sys.platform == "darwin"
SYSTEM = platform.machine().replace("arm64", "aarch64") + ("-macos" if IS_MACOS else "-linux")

SPECS, FORTRAN_SPEC = ["clang-22", "lld=22", "llvm-tools=22"], "flang=22"
PROGRAMS = ["clang-22", "lld", "llvm-ar", "llvm-nm", "llvm-objdump", "llvm-size"]
# These programs choose their mode by the name that they were started with.
LINKS = {"wasm-ld": "lld", "llvm-ranlib": "llvm-ar"}
SYSTEM_LIBRARY = re.compile(r"(ld-linux.*|lib(c|dl|m|pthread|rt))\.so\.\d|/usr/lib/.*|/System/.*")

# conda-forge's flang has no OpenMP module, and its GCC libraries lack the licences' full texts.
FROM_DEBIAN = {
    "include/flang": [f"/usr/lib/llvm-22/include/flang/omp_lib{it}"
                      for it in (".h", ".mod", "_kinds.mod")],
    "licences/omp_lib": ["/usr/share/doc/libflang-22-dev/copyright"],
    "licences/libgcc": [f"/usr/share/common-licenses/{it}" for it in ("GPL-3", "LGPL-2.1")],
}

C_PROGRAM = "#include <stdint.h>\nuintptr_t twice(uintptr_t number) { return 2 * number; }\n"
FORTRAN_PROGRAM = "use iso_c_binding\n{openmp}integer(c_int) :: one = 1\nprint *, one\nend\n"


def create_environment(prefix: Path) -> None:
    """Installs the packages. Only x86-64 Linux must have flang."""
    create = ["micromamba", "create", "--quiet", "--yes", "--prefix", str(prefix),
              "--channel", "conda-forge", "--override-channels", *SPECS]
    with_fortran = subprocess.run([*create, FORTRAN_SPEC], check=SYSTEM == "x86_64-linux")
    if with_fortran.returncode != 0:
        print(f"left out, not available for {SYSTEM}: flang")
        subprocess.run(create, check=True)


def libraries(prefix: Path, file: str) -> list[str]:
    """The environment's libraries that a program or library loads directly."""
    options = ["--macho", "--dylibs-used"] if IS_MACOS else ["--private-headers"]
    pattern = r"(?m)^\t(\S+) \(" if IS_MACOS else r"(?m)^ +NEEDED +(\S+)"
    command = [str(prefix / "bin/llvm-objdump"), *options, str(prefix / file)]
    names = re.findall(pattern, subprocess.check_output(command, text=True))
    return [f"lib/{Path(it).name}" for it in names if not SYSTEM_LIBRARY.fullmatch(it)]


def needed_files(prefix: Path) -> set[str]:
    """The programs, all libraries that they load, and the compilers' own headers and modules."""
    pending = [f"bin/{it}" for it in PROGRAMS]
    pending += ["bin/flang-22"] if (prefix / "bin/flang-22").exists() else []
    files: set[str] = set()
    while pending:
        file = pending.pop()
        if file not in files:
            files.add(file)
            pending += libraries(prefix, file)
    data = [*prefix.glob("lib/clang/22/include/**/*"), *prefix.glob("include/flang/*.mod"),
            *prefix.glob("include/flang/ISO_Fortran_binding.h")]
    return files | {str(it.relative_to(prefix)) for it in data if it.is_file()}


def copy(source: Path, folder: Path) -> None:
    """Copies a file into a folder; of a link, its target."""
    folder.mkdir(parents=True, exist_ok=True)
    shutil.copy(source, folder)


def copy_licences(prefix: Path, files: set[str], folder: Path) -> None:
    """Copies the licences of the packages that own the files, and lists those packages."""
    owned = {str((prefix / it).resolve().relative_to(prefix)) for it in files}
    lines = ["These are builds of conda-forge, whose recipes name their sources.\n"]
    for record in sorted(prefix.glob("conda-meta/*.json")):
        package = json.loads(record.read_bytes())
        if owned.isdisjoint(package["files"]):
            continue
        texts = Path(package["extracted_package_dir"], "info/licenses")
        if texts.is_dir():
            shutil.copytree(texts, folder / package["name"])
        for text in (it for it in package["files"] if it.startswith("share/licenses/")):
            copy(prefix / text, folder / package["name"])
        if not (folder / package["name"]).exists():
            sys.exit(f"the package {package['name']} has no licence file")
        lines.append(f"{record.stem}: {package['license']}")
    (folder / "packages.txt").write_text("\n".join([*lines, ""]), encoding="utf-8")


def stage(prefix: Path, top: Path) -> None:
    """Copies the archive's contents out of the environment."""
    files = needed_files(prefix)
    for file in files:
        copy(prefix / file, (top / file).parent)
    for name, target in LINKS.items():
        (top / "bin" / name).symlink_to(target)
    copy_licences(prefix, files, top / "licences")
    for folder, sources in () if IS_MACOS else FROM_DEBIAN.items():
        for source in sources:
            copy(Path(source), top / folder)


def normalised(entry: tarfile.TarInfo) -> tarfile.TarInfo:
    """An entry without this machine's users, times and umask."""
    entry.uid, entry.gid, entry.uname, entry.gname = 0, 0, "", ""
    entry.mtime = int(os.environ.get("SOURCE_DATE_EPOCH", 0))
    entry.mode = 0o755 if entry.mode & 0o100 else 0o644
    return entry


def pack(top: Path, archive: Path) -> None:
    """Writes the archive, with the largest window that zstd's decoders accept by default."""
    level = os.environ.get("PACKING", "19")
    command = ["zstd", "-q", f"-{level}", "--long=27", "-T0", "-o", str(archive)]
    with subprocess.Popen(command, stdin=subprocess.PIPE) as zstd:
        with tarfile.open(fileobj=zstd.stdin, mode="w|", format=tarfile.GNU_FORMAT) as tar:
            tar.add(top, top.name, filter=normalised)
    if zstd.returncode != 0:
        sys.exit(f"zstd could not write {archive}")


def check(archive: Path, folder: Path) -> None:
    """Unpacks the archive, and runs each of its programs without any other on the PATH."""
    folder.mkdir()
    subprocess.run(["tar", "--use-compress-program", "zstd -d", "-xf", archive], cwd=folder,
                   check=True)
    (programs,) = folder.glob("*/bin")
    openmp = "" if IS_MACOS else "use omp_lib\n"
    (folder / "a.c").write_text(C_PROGRAM)
    (folder / "a.f90").write_text(FORTRAN_PROGRAM.format(openmp=openmp))
    commands = [
        "clang-22 --target=wasm64 -ffreestanding -c a.c", "llvm-ar rc a.a a.o", "llvm-ranlib a.a",
        "clang-22 --target=wasm64 -nostdlib -Wl,--no-entry,--export=twice a.a -o a.wasm",
        "llvm-nm a.a", "llvm-size a.wasm", "llvm-objdump -d a.wasm",
    ]
    if (programs / "flang-22").exists():
        commands.append("flang-22 -fc1 -triple x86_64-unknown-linux-gnu -emit-llvm a.f90")
    for command in commands:
        subprocess.run(command.split(), cwd=folder, env={"PATH": str(programs)}, check=True,
                       stdout=subprocess.DEVNULL)


def main(out: Path, version: str) -> None:
    """The file reaches `out` only after it has worked without the environment."""
    name = f"manyhands-compiler-{version}-{SYSTEM}"
    with tempfile.TemporaryDirectory() as temporary:
        work = Path(temporary).resolve()
        prefix, top, archive = work / "environment", work / name, work / f"{name}.tar.zst"
        create_environment(prefix)
        stage(prefix, top)
        shutil.rmtree(prefix)
        pack(top, archive)
        shutil.rmtree(top)
        check(archive, work / "elsewhere")
        shutil.move(archive, out / archive.name)


if __name__ == "__main__":
    main(Path(sys.argv[1]), sys.argv[2])

"""Collects the licences of everything in a wheel."""

import re
import subprocess
from pathlib import Path
from typing import Set

from library import HERE, tree
from manyhands._build.package import Files, installed_files
from manyhands._program import find_program

LIBRARIES = {
    "cpython": """
        cpython/LICENSE cpython/Doc/license.rst cpython/Modules/expat/COPYING
        cpython/Modules/_hacl/Hacl_Hash_SHA2.h bzip2/LICENSE sqlite/LICENSE.md xz/COPYING
        xz/COPYING.0BSD zlib/LICENSE
    """,
    "numpy": "lapack/LICENSE openblas/LICENSE",
    "matplotlib": """
        freetype/LICENSE.TXT freetype/docs/FTL.TXT harfbuzz/COPYING qhull/COPYING.txt raqm/COPYING
        sheenbidi/LICENSE
    """,
    "pillow": "libjpeg-turbo/LICENSE.md libjpeg-turbo/README.ijg",
}
"""The licences that are not in a package's own wheel, by their paths among the sources."""

NOTICE = re.compile(r"(?i)licen[cs]e|copying|notice")


def licences(work: Path, packages: Set[str]) -> Files:
    """Returns the licences of the interpreter, of the system libraries, and of these packages."""
    files = {f"manyhands/{it.name}": it.read_bytes() for it in HERE.parents[1].glob("LICENSE-*")}
    sysroot = subprocess.check_output([find_program(), "cc", "-print-sysroot"], text=True).strip()
    files.update(tree(Path(sysroot, "licences"), "sysroot/"))
    files.update(tree(next(work.glob("src/tzdata/*.dist-info/licenses")), "tzdata/"))
    for name in ("cpython", *packages):
        for path in LIBRARIES.get(name, "").split():
            files[path] = (work / "src" / path).read_bytes()
    for name in packages:
        (wheel,) = work.glob(f"wheels/{name}/*.whl")
        for path, content in installed_files(wheel).items():
            if NOTICE.search(path):
                files[f"{name}/{path.partition('/')[2]}"] = content
    return dict(sorted(files.items()))

"""Compiles modules for the runtime's library. Runs in the host CPython of the runtime's version.

Reads a JSON list of [source file, name in tracebacks, output file] from standard input.
"""

import json
import py_compile
import sys

if __name__ == "__main__":
    for source, display_name, output in json.load(sys.stdin):
        mode = py_compile.PycInvalidationMode.UNCHECKED_HASH
        py_compile.compile(source, output, display_name, doraise=True, invalidation_mode=mode)

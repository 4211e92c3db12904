"""Compiles a package's modules. This runs in the sandbox if the local Python is another version."""

import importlib.util
import marshal
import warnings
from typing import Dict

SITE_PACKAGES = "/usr/local/lib/python3.13/site-packages"


def bytecode(sources: Dict[str, bytes], folder: str = SITE_PACKAGES) -> Dict[str, bytes]:
    """Compiles modules for the running Python. Templates and other invalid code are unchanged."""
    header = importlib.util.MAGIC_NUMBER + (1).to_bytes(12, "little")  # an unchecked hash
    files = {}
    for name, source in sources.items():
        try:
            with warnings.catch_warnings():
                warnings.simplefilter("ignore")
                code = compile(source, f"{folder}/{name}", "exec", dont_inherit=True, optimize=0)
            files[f"{name}c"] = header + marshal.dumps(code)
        except (SyntaxError, ValueError):
            files[name] = source
    return files

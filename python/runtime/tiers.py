"""The tiers: the combinations of packages that are linked in advance.

A host compiles each tier once, in a time proportional to its code. A call gets the first tier that
has what it needs.

    tiers.py packages WHEEL...    prints the packages that these wheels need
    tiers.py names WHEEL...       prints their tiers
    tiers.py link WORK TIER       links one
"""

import re
import sys
from pathlib import Path
from typing import Dict, NamedTuple, Tuple

from manyhands._build.link import link_program
from manyhands._build.package import Package

NUMPY = ("numpy",)
SCIPY = (*NUMPY, "scipy")
PANDAS = (*NUMPY, "pandas", "python-dateutil")
SKLEARN = (*SCIPY, "scikit-learn", "cloudpickle", "joblib", "narwhals", "threadpoolctl")
STATSMODELS = (*SCIPY, *PANDAS, "statsmodels", "formulaic", "interface-meta", "narwhals",
               "packaging", "patsy", "typing-extensions", "wrapt")
MATPLOTLIB = (*NUMPY, "matplotlib", "contourpy", "cycler", "fonttools", "kiwisolver", "packaging",
              "pillow", "pyparsing", "python-dateutil")
ALL = SKLEARN + STATSMODELS + MATPLOTLIB

UNUSED = r"_tests?$|\._test_|\._simd$|\._cytest$|tk(agg)?$"
"""The extension modules for tests and for windows."""

NOTHING = "^$"


class Tier(NamedTuple):
    wheel: str
    packages: Tuple[str, ...]
    omitted: str = UNUSED
    """Matches the extension modules that are not linked."""

    def folders(self, work: Path) -> Dict[Path, Package]:
        """The packages, by their folder in the SDK."""
        folders = [work / "sdk/packages" / name for name in self.packages]
        return {folder: Package.read(folder) for folder in folders}

    def objects(self, work: Path) -> Dict[str, Path]:
        """The object of each extension module that is linked."""
        return {
            module: path
            for folder, package in self.folders(work).items()
            for module, path in package.objects(folder).items()
            if not re.search(self.omitted, module)
        }


TIERS = {
    "plain": Tier("plain", ()),
    "numpy": Tier("numpy", NUMPY),
    "matplotlib": Tier("science", MATPLOTLIB),
    "pandas": Tier("science", PANDAS),
    "scipy": Tier("science", SCIPY),
    "scikit-learn": Tier("science", SKLEARN),
    "tables": Tier("science", SKLEARN + PANDAS),
    "all": Tier("science", ALL),
    # For testing/suites/python.
    "tests": Tier("tests", SKLEARN + PANDAS + MATPLOTLIB, NOTHING),
}

if __name__ == "__main__":
    action, *arguments = sys.argv[1:]
    if action == "link":
        root, name = Path(arguments[0]), arguments[1]
        program = link_program(root / "sdk", TIERS[name].objects(root))
        (root / f"programs/{name}.wasm").write_bytes(program)
    else:
        chosen = {name: tier for name, tier in TIERS.items() if tier.wheel in arguments}
        packages = dict.fromkeys(name for tier in chosen.values() for name in tier.packages)
        print(*(chosen if action == "names" else packages))

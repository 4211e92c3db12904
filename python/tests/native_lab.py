"""A grid with two workers that run native jobs, and the images of the tests."""

import os
import shutil
import tempfile
from pathlib import Path

import pytest

from manyhands import Grid
from manyhands._private import Child, join_as_scientist, run, settings
from prerequisites import require_grid

IMAGES = Path(__file__).parent / "images"

MEMORY_FOLDER, MEMORY_BYTES_MIN = "/dev/shm", 8 << 30


def require_native() -> None:
    require_grid()
    if not (shutil.which("bwrap") and shutil.which("micromamba")):
        pytest.skip("native jobs need bubblewrap and micromamba", allow_module_level=True)


def fast_folder() -> str:
    """Workers sync an unpacked image to disk, and removing it again can take half a minute."""
    system = os.statvfs(MEMORY_FOLDER)
    is_usable = system.f_bavail * system.f_frsize >= MEMORY_BYTES_MIN
    is_usable = is_usable and not system.f_flag & os.ST_NOEXEC
    return MEMORY_FOLDER if is_usable else tempfile.gettempdir()


class Lab:
    """Its workers are in the group `lab`, and have two slots each."""

    def __init__(self, image):
        self.program, self.image = os.environ["MANYHANDS"], IMAGES / image
        self.folder = tempfile.TemporaryDirectory(prefix="manyhands-lab-", dir=fast_folder())
        self.profile, self.children = self.path("scientist"), []

    def path(self, name):
        return os.path.join(self.folder.name, name)

    def start(self, name, *arguments):
        self.children.append(Child(self.program, list(arguments), self.path(f"{name}.log")))
        self.children[-1].read_line()

    def __enter__(self):
        try:
            data = self.path("grid")
            self.start("grid", "coordinator", "--data", data, "--listen", "127.0.0.1:0")
            join_as_scientist(self.program, data, self.profile)
            key = run(self.program, "--profile", self.profile, "key")
            for name in ("first", "second"):
                invite = run(self.program, "invite", "--data", data, "--group", "lab")
                config = Path(self.path(f"{name}.toml"))
                config.write_text(settings(invite, self.path(name), 2, "4 GiB", key))
                self.start(name, "worker", "--yes", "--config", str(config))
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *error):
        for child in reversed(self.children):
            child.stop()
        self.folder.cleanup()

    def grid(self, **options):
        """Without `hosts`, both workers must agree."""
        return Grid(**{"profile": self.profile, "image": self.image, **options})

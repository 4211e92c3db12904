"""A grid with two workers that run native jobs, and the images of the tests."""

import json
import os
import shutil
import socket
import tempfile
from pathlib import Path

import pytest

from manyhands import Grid
from manyhands._private import Child, join_as_scientist, run, settings
from prerequisites import require_grid

IMAGES = Path(__file__).parent / "images"
WORKERS = ("first", "second")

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

    def __init__(self, image=None):
        self.program, self.image = os.environ["MANYHANDS"], image and IMAGES / image
        self.folder = tempfile.TemporaryDirectory(prefix="manyhands-lab-", dir=fast_folder())
        self.profile, self.data, self.children = self.path("scientist"), self.path("grid"), {}
        # Linux assigns a bound port to no other socket, but lets a server listen on it.
        self.reservation = socket.socket()
        self.reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.reservation.bind(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self.reservation.getsockname()[1]}"

    def path(self, name):
        return os.path.join(self.folder.name, name)

    def __enter__(self):
        try:
            Path(self.path("coordinator.toml")).write_text("lan = false")
            self.start("coordinator")
            join_as_scientist(self.program, self.data, self.profile)
            for name in WORKERS:
                invite = self.manyhands("invite", "--data", self.data, "--group", "lab")
                text = settings(invite, self.path(name), 2, "4 GiB", self.manyhands("key"))
                Path(self.path(f"{name}.toml")).write_text(text)
                self.start(name)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *error):
        for child in reversed(self.children.values()):
            child.stop()
        self.reservation.close()
        self.folder.cleanup()

    def start(self, name):
        """Starts the coordinator or a worker, and waits until it is ready."""
        coordinator = ["coordinator", "--data", self.data, "--listen", self.address]
        arguments = ["worker", "--yes"] if name in WORKERS else coordinator
        arguments += ["--config", self.path(f"{name}.toml")]
        self.children[name] = Child(self.program, arguments, self.path(f"{name}.log"))
        self.children[name].read_line()

    def kill(self, name):
        process = self.children.pop(name).process
        process.kill()
        process.wait()
        process.stdout.close()

    def manyhands(self, *arguments):
        return run(self.program, "--profile", self.profile, *arguments)

    def jobs(self):
        return sorted(json.loads(self.manyhands("jobs", "--json")), key=lambda job: job["id"])

    def unit_file(self, name):
        """The file that a running unit has written to its /tmp, and that unit's worker."""
        for worker in WORKERS:
            for folder, _, files in os.walk(self.path(f"{worker}/native-jobs/runner")):
                if name in files:
                    return Path(folder, name), worker
        return None

    def grid(self, **options):
        """Without `hosts`, both workers must agree."""
        return Grid(**{"profile": self.profile, "image": self.image, **options})

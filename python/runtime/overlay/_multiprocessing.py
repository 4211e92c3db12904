"""Lets `multiprocessing` and `concurrent.futures.process` be imported, though not used."""

import errno
from typing import Dict

flags: Dict[str, int] = {}


class SemLock:
    """Fails as on a system without semaphores, which libraries take as a cue to run serially."""

    SEM_VALUE_MAX = 2**31 - 1

    def __init__(self, *arguments: object, **keywords: object) -> None:
        raise OSError(errno.ENOSYS, "the sandbox has no processes or semaphores")


def sem_unlink(name: str) -> None:
    """No semaphore exists."""
    raise FileNotFoundError(errno.ENOENT, "no such semaphore", name)

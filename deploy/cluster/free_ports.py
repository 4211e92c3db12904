"""Prints the given number of free ports on loopback.

They are below Linux's ephemeral range, so no other program is assigned one before a server binds.
"""

import contextlib
import random
import socket
import sys
from collections.abc import Iterator
from itertools import islice


def free_ports() -> Iterator[int]:
    candidates = range(20000, 32768)
    for port in random.sample(candidates, len(candidates)):
        with contextlib.suppress(OSError):
            socket.create_server(("127.0.0.1", port)).close()
            yield port


print(*islice(free_ports(), int(sys.argv[1])))

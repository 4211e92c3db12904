"""The ways in which programs seed their generators give each call of each stage its own stream."""

import os
import platform
import random
import secrets
import socket
import threading
import time
import uuid
from datetime import datetime

from harness import expect, grid, warns_about

CALLS = 1000

SOURCES = {
    "default": lambda: None,
    "time": lambda: time.time(),
    "time_ns": lambda: time.time_ns(),
    "now": lambda: str(datetime.now()),
    "pid": lambda: os.getpid(),
    "thread": lambda: threading.get_native_id(),
    "host": lambda: socket.gethostname(),
    "node": lambda: platform.node(),
    "urandom": lambda: os.urandom(8),
    "secrets": lambda: secrets.randbits(64),
    "uuid": lambda: uuid.uuid4().int,
}


def draw(_):
    return {name: random.Random(source()).random() for name, source in SOURCES.items()}


if __name__ == "__main__":
    with warns_about("clock"), grid() as remote:
        signal = list(remote.map(draw, range(CALLS), chunksize=100))
        noise = list(remote.map(draw, range(CALLS), chunksize=100))
    for name in SOURCES:
        expect(name, len({numbers[name] for numbers in signal + noise}), 2 * CALLS)

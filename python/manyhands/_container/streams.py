"""Captures standard output and error, also those of compiled code and child processes.

The unit's first process becomes a relay that empties the pipes. A thread could not do that while
compiled code holds the GIL, and would lose the last output in a crash.
"""

from __future__ import annotations

import contextlib
import faulthandler
import io
import os
import pickle
import select
import signal
import sys
from typing import Callable, Dict, Iterable, NoReturn, Tuple

from .._sandbox.printed import Bounded

DESCRIPTORS = (1, 2)
PIPE_BYTES_MAX = 2**20

POLL_SECONDS = 0.5
"""A crash does not close the pipe for requests if a forked process has inherited it."""


class Relay:
    """Forks. Only the child returns, with both descriptors redirected to its parent."""

    def __init__(self) -> None:
        pipes = [os.pipe() for _ in DESCRIPTORS]
        (requested, self.requests), (replies, reply) = os.pipe(), os.pipe()
        child = os.fork()
        if child:
            os.close(self.requests)
            buffers = {reader: Bounded() for reader, _ in pipes}
            exit_like(relay(child, buffers, requested, reply), buffers.values())
        for descriptor, (_, writer) in zip(DESCRIPTORS, pipes):
            os.dup2(writer, descriptor)
        for descriptor in (requested, reply, *pipes[0], *pipes[1]):
            os.close(descriptor)
        self.replies = open(replies, "rb")
        self.streams = text_stream(1), text_stream(2)
        self.flush_libc = libc_flusher()
        faulthandler.enable(2)

    def take(self) -> Tuple[str, str]:
        """The output and the errors since the last call."""
        self.flush_libc()
        for stream in (sys.__stdout__, sys.__stderr__):
            if stream is not None and not stream.closed:
                stream.flush()
        os.write(self.requests, b".")
        printed, errors = pickle.load(self.replies)
        return printed, errors


def text_stream(descriptor: int) -> io.TextIOWrapper:
    """Unbuffered, so that its text stays in order with that of child processes."""
    file = io.FileIO(descriptor, "w", closefd=False)
    return io.TextIOWrapper(file, "utf-8", "backslashreplace", "\n", write_through=True)


def libc_flusher() -> Callable[[], object]:
    """A function that writes what `printf` has buffered."""
    with contextlib.suppress(ImportError, OSError, AttributeError):
        import ctypes

        flush = ctypes.CDLL(None).fflush
        return lambda: flush(None)
    return lambda: None


def relay(child: int, buffers: Dict[int, Bounded], requests: int, reply: int) -> int:
    """Stores what arrives in the pipes, and hands it over on request. Returns the wait status."""

    def read_pipes() -> None:
        for pipe in select.select(list(buffers), [], [], 0)[0]:
            buffers[pipe].write(os.read(pipe, PIPE_BYTES_MAX))  # one read empties a pipe

    with open(reply, "wb") as replies:
        while True:
            ready = select.select([*buffers, requests], [], [], POLL_SECONDS)[0]
            is_closed = requests in ready and not os.read(requests, 1)
            has_ended, status = os.waitpid(child, 0 if is_closed else os.WNOHANG)
            read_pipes()
            if has_ended:
                return status
            if requests in ready:
                pickle.dump([buffer.take() for buffer in buffers.values()], replies)
                replies.flush()


def exit_like(status: int, buffers: Iterable[Bounded]) -> NoReturn:
    """Ends this process as its child ended. The host reports a failure with the last output."""
    if status:
        print(*(buffer.take() for buffer in buffers), sep="", end="", file=sys.stderr, flush=True)
    code = os.waitstatus_to_exitcode(status)
    if code < 0:
        with contextlib.suppress(OSError):  # SIGKILL has no handler
            signal.signal(-code, signal.SIG_DFL)
        os.kill(os.getpid(), -code)
    os._exit(code)

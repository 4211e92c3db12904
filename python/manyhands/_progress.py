"""Progress bars for terminals and notebooks."""

from __future__ import annotations

import html
import importlib
import importlib.util
import os
import re
import sys
import threading
import time
from concurrent.futures import Future
from typing import Any, Dict, Optional, Sequence, Set, TextIO

BAR_DELAY_SECONDS = 1.0
"""Jobs that finish sooner show no bar."""

DRAW_SECONDS = 0.5
"""The minimum interval between redraws. A notebook stores every update."""

WIDTH = 30

LOCK = threading.RLock()
"""Serialises the output of concurrent jobs."""

HIDE_SECONDS = 1.0
"""How long bars stay hidden after the program gets a result, unless it blocks again sooner."""


def in_notebook() -> bool:
    ipython = sys.modules.get("IPython")
    shell = ipython.get_ipython() if ipython and hasattr(ipython, "get_ipython") else None
    return shell is not None and hasattr(shell, "kernel")


def is_interactive() -> bool:
    """Whether the output is a terminal or notebook, where a bar can be redrawn."""
    return in_notebook() or (sys.stderr is not None and sys.stderr.isatty())


class LineBar:
    """The fallback bar: one terminal line that is redrawn in place."""

    def __init__(self, total: int, name: str) -> None:
        self.total, self.name, self.width = total, name, 0

    def show(self, done: int, note: str) -> None:
        filled = WIDTH * done // max(self.total, 1)
        bar = "━" * filled + "─" * (WIDTH - filled)
        text = f"{self.name} {bar} {done}/{self.total}  {note}"
        try:
            columns = os.get_terminal_size(sys.stderr.fileno()).columns
        except (OSError, ValueError, AttributeError):
            columns = 100
        text = text[:columns - 1]
        self.write("\r" + text.ljust(self.width))
        self.width = len(text)

    def clear(self) -> None:
        self.write("\r" + " " * self.width + "\r")
        self.width = 0

    close = clear

    def write(self, text: str) -> None:
        """Writes to standard error, and falls back to ASCII if the terminal cannot encode the text.
        """
        try:
            sys.stderr.write(text)
        except UnicodeEncodeError:
            sys.stderr.write(text.encode("ascii", "replace").decode())
        sys.stderr.flush()


class TqdmBar:
    """The bar that is used if tqdm is installed."""

    def __init__(self, total: int, name: str) -> None:
        tqdm = importlib.import_module("tqdm.auto").tqdm
        self.bar = tqdm(total=total, desc=name, unit="call", leave=False, file=sys.stderr)

    def show(self, done: int, note: str) -> None:
        self.bar.set_postfix_str(note, refresh=False)
        self.bar.update(done - self.bar.n)
        self.bar.refresh()

    def clear(self) -> None:
        self.bar.clear()

    def close(self) -> None:
        self.bar.close()


class NotebookBar:
    """A bar in a notebook's output. It ends as a summary, because the notebook saves it."""

    def __init__(self, total: int, name: str) -> None:
        self.total, self.name, self.started = total, name, time.monotonic()
        display = importlib.import_module("IPython.display").display
        self.handle = display(self.render(""), raw=True, display_id=True)

    def render(self, note: str, bar: str = "") -> Dict[str, str]:
        """One line as a notebook's MIME bundle."""
        text = f"{self.name}: {note}"
        return {"text/plain": text, "text/html": f"{bar}{html.escape(text)}"}

    def show(self, done: int, note: str) -> None:
        bar = f'<progress max="{self.total}" value="{done}"></progress> '
        self.handle.update(self.render(f"{done:,} of {self.total:,} calls, {note}", bar), raw=True)

    def clear(self) -> None:
        """Does nothing, because other output goes to its own area."""

    def close(self) -> None:
        elapsed = format_duration(time.monotonic() - self.started + BAR_DELAY_SECONDS)
        self.handle.update(self.render(f"{self.total:,} calls in {elapsed}"), raw=True)


class Progress:
    """The bar for a set of calls, which may span jobs. Output must go through its `print`."""

    def __init__(self, calls: "Sequence[Future[Any]]", name: str, enabled: Optional[bool]) -> None:
        self.calls, self.name = calls, name
        self.enabled = is_interactive() if enabled is None else enabled
        self.draw_at = time.monotonic() + BAR_DELAY_SECONDS
        self.bar: Any = None
        self.note = ""
        self.logged: Set[str] = set()

    def log_once(self, reason: str) -> None:
        """If there is no bar, prints why the calls are waiting. Prints each reason only once."""
        key = re.sub(r"\d+", "", reason)
        if not self.enabled and key not in self.logged:
            self.logged.add(key)
            text = "".join(char if char.isprintable() else " " for char in reason)
            self.print(f"{self.name}, {text}", to=sys.stderr)

    def show(self, note: str) -> None:
        """Updates the status text, and redraws the bar if that is due."""
        now = time.monotonic()
        self.note = "".join(char if char.isprintable() else " " for char in note)
        if self.enabled and now >= self.draw_at and now >= BARS.hidden_until:
            self.draw_at = now + DRAW_SECONDS
            self.draw()

    def draw(self) -> None:
        """Draws the bar, unless all calls are done."""
        done = sum(call.done() for call in self.calls)
        if done == len(self.calls):
            return
        with LOCK:
            if self.bar is None:
                terminal = TqdmBar if importlib.util.find_spec("tqdm") else LineBar
                kind = NotebookBar if in_notebook() else terminal
                self.bar = kind(len(self.calls), self.name)
                BARS.drawn.add(self)
            self.bar.show(done, self.note)

    def print(self, text: str, to: Optional[TextIO] = None) -> None:
        """Clears the bar and prints a line."""
        with LOCK:
            if self.bar is not None:
                self.bar.clear()
            print(text, end="" if text.endswith("\n") else "\n", file=to, flush=True)

    def close(self) -> None:
        """Removes the bar, unless some of the calls are still running in another job."""
        with LOCK:
            if self.bar is not None and all(call.done() for call in self.calls):
                self.bar.close()
                self.bar = None
                BARS.drawn.discard(self)


class Bars:
    """All visible bars. They are hidden while the program may be printing."""

    def __init__(self) -> None:
        self.drawn: Set[Progress] = set()
        self.hidden_until = 0.0

    def hide(self) -> None:
        """Hides the bars, because the program got a result and may print it."""
        if self.drawn:
            with LOCK:
                now = time.monotonic()
                for progress in self.drawn if now >= self.hidden_until else ():
                    progress.bar.clear()
                self.hidden_until = now + HIDE_SECONDS

    def show(self) -> None:
        """Shows the bars again, because the program is blocking."""
        if self.hidden_until and self.drawn:
            with LOCK:
                self.hidden_until = 0.0
                for progress in list(self.drawn):
                    progress.draw()


BARS = Bars()


def format_duration(seconds: float) -> str:
    """Formats a duration in the largest unit that fits."""
    for size, name in ((86400, "d"), (3600, "h"), (60, "min")):
        if seconds >= size:
            return f"{seconds / size:.1f} {name}"
    return f"{seconds:.0f} s"

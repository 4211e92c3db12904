"""How far a job is, and what it waits for, where a person looks on: a terminal or a notebook."""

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

QUIET_SECONDS = 1.0
"""What ends sooner needs no bar."""

DRAW_SECONDS = 0.5
"""How often a bar changes at most: a notebook keeps all that was ever written."""

WIDTH = 30

LOCK = threading.RLock()
"""Several jobs may have something to say at once."""

ABSENT_SECONDS = 1.0
"""How long a bar stays away for a program that got a result, unless it waits for the next one before."""


def in_notebook() -> bool:
    """Whether a notebook runs this program."""
    main = sys.modules.get("IPython")
    shell = main.get_ipython() if main is not None and hasattr(main, "get_ipython") else None
    return shell is not None and hasattr(shell, "kernel")


def is_watched() -> bool:
    """Whether somebody looks on, and what was written can be written anew."""
    return in_notebook() or (sys.stderr is not None and sys.stderr.isatty())


class Line:
    """A bar of our own: one line, written again and again."""

    def __init__(self, total: int, name: str) -> None:
        self.total, self.name, self.width = total, name, 0

    def show(self, done: int, note: str) -> None:
        """Draws it anew."""
        filled = WIDTH * done // max(self.total, 1)
        bar = "━" * filled + "─" * (WIDTH - filled)
        text = f"{self.name} {bar} {done}/{self.total}  {note}"
        try:
            columns = os.get_terminal_size(sys.stderr.fileno()).columns
        except (OSError, ValueError, AttributeError):
            columns = 100
        text = text[:columns - 1]
        self.put("\r" + text.ljust(self.width))
        self.width = len(text)

    def clear(self) -> None:
        """Takes it away, for other words."""
        self.put("\r" + " " * self.width + "\r")
        self.width = 0

    close = clear

    def put(self, text: str) -> None:
        """Writes it; a terminal without such letters gets others."""
        try:
            sys.stderr.write(text)
        except UnicodeEncodeError:
            sys.stderr.write(text.encode("ascii", "replace").decode())
        sys.stderr.flush()


class Tqdm:
    """The bar that many scientists know, where it is installed."""

    def __init__(self, total: int, name: str) -> None:
        self.bar = importlib.import_module("tqdm.auto").tqdm(total=total, desc=name, unit="call", leave=False, file=sys.stderr)

    def show(self, done: int, note: str) -> None:
        """Brings it up to date."""
        self.bar.set_postfix_str(note, refresh=False)
        self.bar.update(done - self.bar.n)
        self.bar.refresh()

    def clear(self) -> None:
        """Takes it away, for other words."""
        self.bar.clear()

    def close(self) -> None:
        """Ends it."""
        self.bar.close()


class Cell:
    """A bar among a notebook's results. In the end it says what was done, because the notebook keeps it."""

    def __init__(self, total: int, name: str) -> None:
        self.total, self.name, self.begun = total, name, time.monotonic()
        self.handle = importlib.import_module("IPython.display").display(self.words(""), raw=True, display_id=True)

    def words(self, note: str, bar: str = "") -> Dict[str, str]:
        """One line in the forms that notebooks can show."""
        text = f"{self.name}: {note}"
        return {"text/plain": text, "text/html": f"{bar}{html.escape(text)}"}

    def show(self, done: int, note: str) -> None:
        """Brings it up to date."""
        bar = f'<progress max="{self.total}" value="{done}"></progress> '
        self.handle.update(self.words(f"{done:,} of {self.total:,} calls, {note}", bar), raw=True)

    def clear(self) -> None:
        """Other words have a place of their own."""

    def close(self) -> None:
        """Ends it."""
        self.handle.update(self.words(f"{self.total:,} calls in {span(time.monotonic() - self.begun + QUIET_SECONDS)}"), raw=True)


class Progress:
    """The bar of some calls, whatever jobs they are in, and the only way to print while it is there."""

    def __init__(self, calls: "Sequence[Future[Any]]", name: str, wanted: Optional[bool]) -> None:
        self.calls, self.name = calls, name
        self.wanted = is_watched() if wanted is None else wanted
        self.draw_at = time.monotonic() + QUIET_SECONDS
        self.bar: Any = None
        self.note = ""
        self.told: Set[str] = set()

    def tell(self, reason: str) -> None:
        """Without a bar, says on standard error what the calls wait for; each reason once."""
        key = re.sub(r"\d+", "", reason)
        if not self.wanted and key not in self.told:
            self.told.add(key)
            text = "".join(letter if letter.isprintable() else " " for letter in reason)
            self.print(f"{self.name}, {text}", to=sys.stderr)

    def show(self, note: str) -> None:
        """Says how many calls are done, and what goes on."""
        now = time.monotonic()
        self.note = "".join(letter if letter.isprintable() else " " for letter in note)
        if self.wanted and now >= self.draw_at and now >= BARS.back_at:
            self.draw_at = now + DRAW_SECONDS
            self.draw()

    def draw(self) -> None:
        """Draws the bar, unless all is done: then only the job's end is missing, and nobody waits for that."""
        done = sum(call.done() for call in self.calls)
        if done == len(self.calls):
            return
        with LOCK:
            if self.bar is None:
                kind = Cell if in_notebook() else Tqdm if importlib.util.find_spec("tqdm") else Line
                self.bar = kind(len(self.calls), self.name)
                BARS.drawn.add(self)
            self.bar.show(done, self.note)

    def print(self, text: str, to: Optional[TextIO] = None) -> None:
        """Shows what a function printed, or a word of ours on standard error."""
        with LOCK:
            if self.bar is not None:
                self.bar.clear()
            print(text, end="" if text.endswith("\n") else "\n", file=to, flush=True)

    def close(self) -> None:
        """Takes the bar away when a job has ended, unless another one has some of the calls still."""
        with LOCK:
            if self.bar is not None and all(call.done() for call in self.calls):
                self.bar.close()
                self.bar = None
                BARS.drawn.discard(self)


class Bars:
    """All bars: they make room for what a program prints."""

    def __init__(self) -> None:
        self.drawn: Set[Progress] = set()
        self.back_at = 0.0

    def hide(self) -> None:
        """Somebody got a result, and may print it."""
        if self.drawn:
            with LOCK:
                now = time.monotonic()
                for progress in self.drawn if now >= self.back_at else ():
                    progress.bar.clear()
                self.back_at = now + ABSENT_SECONDS

    def show(self) -> None:
        """Somebody waits again."""
        if self.back_at and self.drawn:
            with LOCK:
                self.back_at = 0.0
                for progress in list(self.drawn):
                    progress.draw()


BARS = Bars()


def span(seconds: float) -> str:
    """A time as people say it."""
    for size, name in ((86400, "d"), (3600, "h"), (60, "min")):
        if seconds >= size:
            return f"{seconds / size:.1f} {name}"
    return f"{seconds:.0f} s"

"""Chooses among the local and the release's runtimes, and puts the chosen one on this machine."""

from __future__ import annotations

from typing import Optional, Sequence, Set, Tuple

from .. import _release
from .._added import store
from .._added.use import offered_modules
from .._runtime import Runtime
from .choice import Choice, choose
from .program import Program

UNAVAILABLE: Set[Tuple[Optional[str], str]] = set()
"""The profiles and packages for which a larger runtime stands in, so no call asks again."""


def provision(program: Program, candidates: Sequence[Runtime], profile: Optional[str]) -> Choice:
    """Like `choose`, and downloads the runtime. `profile` names the grid that may offer it.

    If the wheel is unavailable, a larger runtime on this machine stands in. A third-party runtime
    never does, because results must not depend on whether a download worked.
    """
    choice = choose(program, candidates)
    runtime = choice.runtime
    if not runtime.is_first_party:
        _release.announce_third_party(runtime, _release.runtimes(profile))
        return choice
    key = profile, runtime.package
    if key not in UNAVAILABLE and _release.install(runtime, profile):
        return choice
    needed, added = choice.needs & runtime.modules, store.listing()
    present = [it for it in candidates
               if needed <= offered_modules(it, added) and _release.is_present(it)]
    if present:
        UNAVAILABLE.add(key)
        substitute = choose(program, present)
        if _release.install(substitute.runtime, profile):
            return substitute
    elif key in UNAVAILABLE:
        UNAVAILABLE.discard(key)
        return provision(program, candidates, profile)
    raise _release.DownloadError(
        f"the runtime {runtime.name} is not on this machine, and no source has it now; check your "
        f"connection, or {_release.ADVICE}")

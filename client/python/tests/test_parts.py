"""Large arguments: sent once if many calls have them, and whole and of its own in each call."""

from __future__ import annotations

from typing import Any, Dict, List, Tuple

from manyhands._parts import SHARED_MAX, Part, Piece, inlined, shared
from manyhands._source import Packer, Program
from sandbox import results

LARGE = 100_000


def call(*arguments: Any, **named: Any) -> List[Piece]:
    """The pieces of a call that is ready to travel."""
    packet = Packer(Program(), len).pack(arguments, named)
    return [*packet.pickles, *packet.buffers]


def parts(pieces: List[Piece]) -> List[Part]:
    """The large ones."""
    return [piece for piece in pieces if isinstance(piece, Part)]


def sent(calls: List[List[Piece]]) -> Tuple[int, List[int]]:
    """How many parts lie apart, and the size of each call beside them."""
    apart = shared(calls)
    return len(apart), [sum(map(len, inlined(pieces, apart))) for pieces in calls]


def test_what_all_calls_have_is_sent_once() -> None:
    calls = [call(bytes(LARGE), number, also="x" * LARGE) for number in range(5)]
    apart, sizes = sent(calls)
    assert apart == 2 and max(sizes) - len(call()[0]) < 100  # all but the callable
    # At home it is there only once, too.
    assert parts(calls[0])[0] is parts(calls[4])[0]


def test_what_few_calls_have_is_sent_with_these() -> None:
    apart, sizes = sent([call(bytes([number // 2]) * LARGE) for number in range(4 * SHARED_MAX)])
    assert apart == 0 and min(sizes) > LARGE


def test_small_calls_have_no_parts() -> None:
    assert parts(call(1, "a")) == []


def spoil(given: List[Any]) -> Tuple[int, Any]:
    """Changes its argument, which the next call has as well."""
    given.append("more")
    return len(given), given[0]


def test_each_call_has_a_large_argument_for_itself() -> None:
    given: List[Any] = ["text", *range(LARGE)]
    assert results(spoil, given, given, ["small"]) == [(LARGE + 2, "text")] * 2 + [(2, "small")]
    assert sent([call(given), call(given), call(["small"])])[0] == 1


def apply(given: Dict[str, Any]) -> Any:
    """Calls a function that came within a large argument."""
    return given["function"](len(given["data"]))


def test_a_large_argument_may_have_functions_in_it() -> None:
    given = {"function": lambda size: size + 1, "data": bytes(LARGE)}
    assert results(apply, given, given) == [LARGE + 1] * 2
    assert results(apply, given) == [LARGE + 1]

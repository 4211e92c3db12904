"""Large arguments are sent once if many calls share them, and each call gets its own copy."""

from __future__ import annotations

from typing import Any, Dict, List, Tuple

from manyhands._parts import SHARED_MAX, Part, Piece, inlined, shared
from manyhands._source import Packer, Program
from sandbox import results

LARGE = 100_000


def call(*arguments: Any, **kwargs: Any) -> List[Piece]:
    """Packs a call and returns its pieces."""
    packet = Packer(Program(), len).pack(arguments, kwargs)
    return [*packet.pickles, *packet.buffers]


def parts(pieces: List[Piece]) -> List[Part]:
    return [piece for piece in pieces if isinstance(piece, Part)]


def measure(calls: List[List[Piece]]) -> Tuple[int, List[int]]:
    """Returns the number of shared parts, and each call's size without them."""
    keys = shared(calls)
    return len(keys), [sum(map(len, inlined(pieces, keys))) for pieces in calls]


def test_common_argument_is_sent_once() -> None:
    calls = [call(bytes(LARGE), number, also="x" * LARGE) for number in range(5)]
    count, sizes = measure(calls)
    assert count == 2 and max(sizes) - len(call()[0]) < 100  # all but the callable
    # The client also stores it only once.
    assert parts(calls[0])[0] is parts(calls[4])[0]


def test_rare_argument_is_sent_inline() -> None:
    count, sizes = measure([call(bytes([number // 2]) * LARGE) for number in range(4 * SHARED_MAX)])
    assert count == 0 and min(sizes) > LARGE


def test_small_calls_have_no_parts() -> None:
    assert parts(call(1, "a")) == []


def mutate(argument: List[Any]) -> Tuple[int, Any]:
    """Mutates its argument, which the next call also receives."""
    argument.append("more")
    return len(argument), argument[0]


def test_each_call_gets_a_copy_of_a_shared_argument() -> None:
    values: List[Any] = ["text", *range(LARGE)]
    assert results(mutate, values, values, ["small"]) == [(LARGE + 2, "text")] * 2 + [(2, "small")]
    assert measure([call(values), call(values), call(["small"])])[0] == 1


def apply(argument: Dict[str, Any]) -> Any:
    """Calls a function that was sent inside a large argument."""
    return argument["function"](len(argument["data"]))


def test_a_large_argument_may_have_functions_in_it() -> None:
    argument = {"function": lambda size: size + 1, "data": bytes(LARGE)}
    assert results(apply, argument, argument) == [LARGE + 1] * 2
    assert results(apply, argument) == [LARGE + 1]

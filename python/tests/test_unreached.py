"""What cannot be sent causes no refusal unless a call reaches it."""

import functools
import multiprocessing
import re
import types

import pytest

import manyhands
from manyhands import CannotTravel, Pool
from sandbox import outcomes, packed, results

LOCK = multiprocessing.Lock()
MODULES = ["builtins", "sys"]


def meshed(radius):
    import no_such_mesher

    return no_such_mesher.area(radius)


def locked(radius):
    with LOCK:
        return radius


def area(method):
    if method == "mesh":
        return meshed(1)
    if method == "lock":
        return locked(1)
    if method == "pool":
        with manyhands.Pool.local(1) as pool:
            return pool.map(abs, [1])
    return 3


class Pond:
    def volume(self, radius):
        return 5 * radius

    def volumes(self):
        with Pool.local(1) as pool:
            return pool.map(self.volume, [1, 2])

    def volumes_elsewhere(self):
        from manyhands import Grid

        return Grid().map(self.volume, [1, 2])


def test_only_the_calls_that_reach_it_raise():
    plain, mesh, lock, pool = outcomes(area, "plain", "mesh", "lock", "pool", modules=MODULES)
    assert plain["ok"] == 3 and not plain.get("notices")
    assert mesh["error"]["message"] == "No module named 'no_such_mesher'"
    assert "locked uses LOCK: a Lock is specific to this machine" in lock["error"]["message"]
    assert "cannot use the grid itself" in pool["error"]["message"]


def test_method_that_opens_the_pool_is_no_obstacle():
    assert results(Pond().volume, 1, 2, modules=MODULES) == [5, 10]


def caught(radius):
    try:
        return locked(radius)
    except Exception:
        return 0


def test_caught_use_is_reported():
    [outcome] = outcomes(caught, 1)
    assert [kind for kind, _ in outcome["notices"]] == ["stand-in"]


def inspected(use):
    if use == "attribute":
        return LOCK.acquire is None
    if use == "result":
        return [LOCK]
    return 1 if LOCK else 0


def test_no_use_gives_a_value():
    errors = [outcome["error"] for outcome in outcomes(inspected, "attribute", "result", "truth")]
    assert all("uses LOCK: a Lock" in error["message"] for error in errors), errors


def after_return(radius):
    if radius < 10:
        return radius
    import no_such_mesher

    return no_such_mesher.area(radius), LOCK


def test_code_after_a_return_may_not_run():
    assert results(after_return, 1, modules=MODULES) == [1]


def always_locked(radius):
    return 2 * locked(radius)


def always_meshed(radius):
    return 2 * meshed(radius)


@pytest.mark.parametrize("function, message", [
    (always_locked, "locked uses LOCK: a Lock"),
    (always_meshed, "meshed: it needs the module no_such_mesher, which is not installed"),
    (Pond().volumes, "Pond.volumes uses Pool: a function on the grid cannot use the grid"),
    (Pond().volumes_elsewhere, "a function on the grid cannot use the grid"),
])
def test_what_every_call_reaches_is_refused_at_once(function, message):
    with pytest.raises(CannotTravel, match=re.escape(message)):
        packed(function, modules=MODULES)


TOOLBOX = types.SimpleNamespace(evaluate=sum)


def with_toolbox(use):
    return TOOLBOX.evaluate([1, 2]) if use == "evaluate" else list(TOOLBOX.map(abs, [1]))


def test_global_may_hold_the_grid(monkeypatch):
    grid = manyhands.Grid(in_process=True)
    monkeypatch.setitem(vars(TOOLBOX), "map", functools.partial(grid.map))
    monkeypatch.setitem(vars(TOOLBOX), "grid", grid)
    plain, nested = outcomes(with_toolbox, "evaluate", "map")
    assert plain["ok"] == 3 and not plain.get("notices")
    assert "uses TOOLBOX: a function on the grid cannot use" in nested["error"]["message"]

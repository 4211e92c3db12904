"""`manyhands.Pool` against `multiprocessing.Pool`, and joblib's loops."""

import multiprocessing
import os

import pytest

import manyhands

OFFSET = 0


def prepare(offset):
    global OFFSET
    OFFSET = offset


def divide(number, by=2):
    return number / by + OFFSET


def inverse(number):
    return 1 / number


def forever():
    while True:
        pass


def caught(function, *arguments):
    try:
        return function(*arguments)
    except Exception as error:
        return type(error), str(error)


def exercise(pool):
    """Calls every method of a pool, and returns the outcomes."""
    log = []
    with pool:
        result = [
            pool.apply(divide, (1,), {"by": 4}),
            pool.map(divide, iter(range(5)), 2),
            pool.map(divide, []),
            pool.starmap(divide, [(1, 2), [3, 4]]),
            sorted(pool.imap_unordered(divide, range(4))),
            caught(pool.map, inverse, [1, 0]),
        ]
        results = pool.imap(inverse, [1, 0, 2])
        result += [caught(next, results) for _ in range(4)]
        handles = [
            pool.apply_async(divide, (3,), callback=log.append),
            pool.apply_async(inverse, (0,), error_callback=lambda error: log.append(type(error))),
            pool.map_async(divide, [1, 2], callback=log.append),
            pool.starmap_async(divide, [(1, 8)], 1, log.append),
        ]
        result.append(caught(pool.join))
        pool.close()
        result.append(caught(pool.map, divide, [1]))
        pool.join()
        result += [(item.ready(), item.successful(), caught(item.get)) for item in handles]
    return result, sorted(map(repr, log))


def test_pool_matches_multiprocessing(private):
    pool = manyhands.Pool.local(2, prepare, (10,))
    assert len(pool._pool) == pool._processes == 2
    assert exercise(pool) == exercise(multiprocessing.Pool(2, prepare, (10,)))
    assert not os.path.exists(pool.grid.profile)


def test_pool_times_out_and_terminates(private):
    with manyhands.Pool(grid=private) as pool:
        handle, results = pool.apply_async(forever), pool.imap(lambda _: forever(), [1])
        for wait in (handle.get, results.next):
            with pytest.raises(multiprocessing.TimeoutError):
                wait(0.01)
        assert not handle.ready()
    pool.join()
    assert private.submit(inverse, 2).result() == 0.5


def test_concurrent_generators_of_joblib_keep_their_calls(private):
    joblib = pytest.importorskip("joblib")
    import manyhands.joblib  # noqa: F401  # registers the backend

    with joblib.parallel_config(backend="manyhands", grid=private):
        loops = [
            joblib.Parallel(return_as="generator")(joblib.delayed(inverse)(x) for x in numbers)
            for numbers in ([1, 2, 4], [5, 0], [8, 10])
        ]
        with pytest.raises(ZeroDivisionError):
            list(loops[1])
        assert [list(loops[2]), list(loops[0])] == [[0.125, 0.1], [1, 0.5, 0.25]]
        with joblib.Parallel(pre_dispatch=2, batch_size=1) as parallel:
            for _ in range(2):
                assert parallel(joblib.delayed(abs)(-x) for x in range(5)) == [0, 1, 2, 3, 4]

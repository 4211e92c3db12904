"""Seeded generators give the same numbers as locally; unseeded generators differ between calls."""

import os
import random
from functools import partial
from random import gauss

import numpy as np
from harness import INT32, compare_all, expect, grid, warns_about

SEEDED, UNSEEDED = random.Random(5), random.Random()
RNG, LEGACY, FRESH = np.random.default_rng(7), np.random.RandomState(8), np.random.default_rng()


class Walker:
    dice = random.Random()
    seeded = np.random.default_rng(3)

    def __init__(self, seed):
        self.rng = np.random.default_rng(seed)

    def step(self):
        return self.rng.normal()


def shared():
    return SEEDED.random(), RNG.random(), LEGACY.randn(), Walker.seeded.random(), np.random.rand()


def seeds_itself():
    random.seed(1)
    np.random.seed(2)
    return gauss(0, 1), random.sample(range(99), 3), np.random.rand(), np.random.normal()


def from_generator(generator):
    return generator.random()


def from_seed(seed):
    return np.random.default_rng(seed).random()


def unseeded(_):
    by_pid = random.Random(os.getpid())
    return [item.random() for item in (UNSEEDED, FRESH, Walker.dice, random, np.random, by_pid)]


def seed_worker():
    np.random.seed(11)


def draw(_=None):
    return np.random.rand()


if __name__ == "__main__":
    with warns_about(tolerated=[INT32]), grid() as remote:
        numbers = sum(remote.map(unseeded, range(6), chunksize=3), [])
        numbers += sum((remote.submit(unseeded, 0).result() for _ in range(2)), [])
    expect("unseeded numbers", len(set(numbers)), 48)

    compare_all(draw, initializer=seed_worker, tolerated=[INT32])
    np.random.seed(4)
    children = [partial(from_seed, seed) for seed in np.random.SeedSequence(5).spawn(2)]
    inputs = [partial(from_generator, item) for item in (SEEDED, RNG, LEGACY, *FRESH.spawn(2))]
    compare_all(shared, seeds_itself, Walker(1).step, Walker(1).step, *children, *inputs,
                tolerated=[INT32])

    runs = []
    for chunksize in (1, 4):
        with warns_about("seeded generator numpy.random", tolerated=[INT32]), grid() as remote:
            runs.append(list(remote.map(draw, range(8), chunksize=chunksize)))
    expect("a seeded map is reproducible", runs[0], runs[1])
    expect("its calls differ", len(set(runs[0])), 8)
    expect("the first continues the stream", runs[0][0], draw())

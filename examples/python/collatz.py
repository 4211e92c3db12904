"""Finds the number below 100,000 with the longest Collatz sequence: 77,031, with 350 steps.

Runs on a private grid on this machine, or with `--joined` on the grid that you joined.
"""

import sys
from typing import Tuple

from manyhands import Grid

LIMIT = 100_000
CHUNK_SIZE = 5_000


def longest(first: int) -> Tuple[int, int]:
    """Returns (steps, number) for the longest sequence in the chunk that starts at `first`."""
    best = (0, 0)
    for start in range(first, first + CHUNK_SIZE):
        number, steps = start, 0
        while number > 1:
            number = number // 2 if number % 2 == 0 else 3 * number + 1
            steps += 1
        best = max(best, (steps, start))
    return best


def main() -> None:
    with Grid() if "--joined" in sys.argv else Grid.local() as grid:
        steps, number = max(grid.map(longest, range(0, LIMIT, CHUNK_SIZE)))
    print(f"{number:,} takes {steps} steps")


if __name__ == "__main__":
    main()

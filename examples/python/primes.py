"""The `ProcessPoolExecutor` example from Python's manual, on a grid.

Apart from the import, only one line differs:

    with ProcessPoolExecutor() as executor:
    with Grid.local() as executor:

All of the numbers except the last are prime.
"""

import math

from manyhands import Grid

PRIMES = [
    112272535095293,
    112582705942171,
    112272535095293,
    115280095190773,
    115797848077099,
    1099726899285419,
]


def is_prime(n: int) -> bool:
    if n < 2:
        return False
    if n == 2:
        return True
    if n % 2 == 0:
        return False
    sqrt_n = int(math.floor(math.sqrt(n)))
    for i in range(3, sqrt_n + 1, 2):
        if n % i == 0:
            return False
    return True


def main() -> None:
    with Grid.local() as executor:
        for number, prime in zip(PRIMES, executor.map(is_prime, PRIMES)):
            print(f"{number} is prime: {prime}")


if __name__ == "__main__":
    main()

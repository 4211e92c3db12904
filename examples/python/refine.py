"""Estimates a decay rate by a loop of three stages, which runs until the estimate converges.

Each round scatters the likelihood over a range of rates, fits the result, and tests the fit against
the last one. The next range is around the new estimate. The exact answer is 0.5000 +- 0.0250.

Runs on a private grid on this machine, or with `--joined` on the grid that you joined.
"""

import math
import sys
from typing import List, Tuple

from manyhands import Grid

DECAYS, SECONDS = 399, 800.0
PARTS, POINTS = 4, 25
ROUNDS_MAX = 10

Estimate = Tuple[float, float]
"""A mean and a standard deviation."""

Samples = List[Tuple[float, float]]
"""Rates with their log-likelihoods."""


def scatter(part: int, estimate: Estimate) -> Samples:
    """Evaluates one part of the range within six deviations of the estimate."""
    mean, deviation = estimate
    indices = range(part * POINTS, (part + 1) * POINTS)
    rates = [mean + deviation * (12 * index / (PARTS * POINTS) - 6) for index in indices]
    return [(rate, DECAYS * math.log(rate) - SECONDS * rate) for rate in rates if rate > 0]


def fit(parts: List[Samples], before: Estimate) -> Estimate:
    """The moments of the samples. The range shrinks at most tenfold, so that it keeps the peak."""
    samples = [sample for part in parts for sample in part]
    peak = max(value for _, value in samples)
    weights = [(rate, math.exp(value - peak)) for rate, value in samples]
    total = sum(weight for _, weight in weights)
    mean = sum(rate * weight for rate, weight in weights) / total
    variance = sum((rate - mean) ** 2 * weight for rate, weight in weights) / total
    return mean, max(math.sqrt(variance), before[1] / 10)


def has_converged(before: Estimate, after: Estimate) -> bool:
    return all(math.isclose(old, new, rel_tol=1e-3) for old, new in zip(before, after))


def main() -> None:
    estimate = (5.0, 2.0)
    with Grid() if "--joined" in sys.argv else Grid.local() as grid:
        for rounds in range(1, ROUNDS_MAX + 1):
            # Futures as arguments: the samples go from stage to stage on the grid.
            parts = grid.calls(scatter, range(PARTS), [estimate] * PARTS)
            fitted = grid.submit(fit, parts, estimate)
            is_done = grid.submit(has_converged, estimate, fitted)
            estimate = fitted.result()
            if is_done.result():
                print(f"{estimate[0]:.4f} +- {estimate[1]:.4f} after {rounds} rounds")
                return
    sys.exit(f"no convergence in {ROUNDS_MAX} rounds")


if __name__ == "__main__":
    main()

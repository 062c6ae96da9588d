"""Raises the offered load of an open loop until no product sustains it."""
import statistics
from collections.abc import Callable, Iterable, Sequence

Runs = list[dict[str, float]]

# A run lasts until its last response, so a growing backlog shows as a lower rate.
MIN_ACHIEVED = 0.95


def is_sustained(rate: int, runs: Runs) -> bool:
    return statistics.median(run['requests'] / run['seconds'] for run in runs) >= MIN_ACHIEVED * rate


def sweep(rates: Iterable[int], names: Sequence[str], measure: Callable[[int, list[str]], dict[str, Runs]]) -> dict[int, dict[str, Runs]]:
    """The runs by rate and product, without those of an overloaded product, whose latency only reflects the length of the run."""
    curves = {}
    remaining = list(names)
    for rate in rates:
        sustained = {name: runs for name, runs in measure(rate, remaining).items() if is_sustained(rate, runs)}
        if not sustained:
            break
        curves[rate], remaining = sustained, list(sustained)
    return curves

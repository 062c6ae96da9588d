"""Raises the offered load of an open loop until no product sustains it."""

import statistics
from collections.abc import Callable, Iterable, Sequence

Runs = list[dict[str, float]]

# A run lasts until its last response, so a growing backlog shows as a lower rate.
MIN_ACHIEVED = 0.95


def achieved_rate(runs: Runs) -> float:
    return statistics.median(run['requests'] / run['seconds'] for run in runs)


def sweep(
    rates: Iterable[int], names: Sequence[str], measure: Callable[[int, list[str]], dict[str, Runs]]
) -> tuple[dict[int, dict[str, Runs]], dict[str, float]]:
    """The runs by rate and product, and the highest rate that each product achieved.

    The runs of an overloaded product count only for the latter: their latency reflects the length of the run.
    """
    curves = {}
    highest = dict.fromkeys(names, 0.0)
    remaining = list(names)
    for rate in rates:
        measured = measure(rate, remaining)
        highest.update({name: max(highest[name], achieved_rate(runs)) for name, runs in measured.items()})
        sustained = {name: runs for name, runs in measured.items() if achieved_rate(runs) >= MIN_ACHIEVED * rate}
        if not sustained:
            break
        curves[rate], remaining = sustained, list(sustained)
    return curves, highest

"""The checkers of the scenarios: each module has check(history) -> sentences, one a violation."""
from . import (aborted, acknowledged, atomic, availability, bounds, compaction, copies, exactly_once, groups, last_values, level, liveness, one_value, order,
               plateau, quiet, registers, replicas, settled, shares, stalls)
from . import streams_results

CHECKERS = {
    'C1': acknowledged,
    'C2': aborted,
    'C3': exactly_once,
    'C4': one_value,
    'C5': order,
    'C6': bounds,
    'C7': atomic,
    'C8': copies,
    'C9': groups,
    'C10': registers,
    'C11': replicas,
    'C12': compaction,
    'C13': liveness,
    'C14': plateau,
    'C15': quiet,
    'C16': settled,
    'C17': availability,
    'C18': last_values,
    'C19': stalls,
    'C20': level,
    'C21': shares,
    'C24': streams_results,
}

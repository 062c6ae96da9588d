"""Finds the time settings in the components' tables, so that a new setting is tested without being listed here."""

import re

from fixtures import ROOT

NEVER = 2**63 - 1
INT_MAX = 2**31 - 1


def time_settings(folder):
    """The upper bound of each config_key() in milliseconds, as the source spells it."""
    sources = ''.join(path.read_text() for path in (ROOT / folder).rglob('*.cc') if not path.stem.endswith('_test'))
    found = dict(re.findall(r'config_key\("([\w.]+\.ms)",[^,]+,[^,]+,\s*([^,]+),', sources))
    assert found, f'{folder} has no time settings'
    return found


def unbounded_settings(folder):
    return [name for name, bound in time_settings(folder).items() if bound == 'INT64_MAX']

"""Gives each test its suite and shards, orders the tiers, and keeps each tier on one xdist worker, so that its tests can share servers."""

import json
from pathlib import Path

import pytest
from fixtures import ROOT
from xdist.scheduler import LoadScopeScheduling

from . import tiers

SUITES = ('smoke', 'short', 'interop', 'long')
FILE_SUITE = pytest.StashKey[str]()


def pytest_addoption(parser):
    parser.getgroup('dohle').addoption('--list-tiers', type=Path, help='write the selected tiers to this JSON file')


def pytest_generate_tests(metafunc):
    if 'shards' in metafunc.fixturenames:
        in_ci = metafunc.definition.get_closest_marker('shards', pytest.mark.shards(4)).args
        metafunc.parametrize(
            'shards',
            [
                pytest.param(count, id=f'shards{count}', marks=() if count in in_ci else pytest.mark.other_shards)
                for count in (1, 4)
            ],
            indirect=True,
        )


def pytest_itemcollected(item):
    """Each test is in one suite: its own, or else that of its file, or else `interop`."""
    file = item.getparent(pytest.File)
    if FILE_SUITE not in file.stash:
        # Otherwise a long test in a short file would have both markers.
        file.stash[FILE_SUITE] = next((mark.name for mark in file.own_markers if mark.name in SUITES), 'interop')
        file.own_markers[:] = [mark for mark in file.own_markers if mark.name not in SUITES]
    if not any(item.get_closest_marker(suite) for suite in SUITES):
        item.add_marker(file.stash[FILE_SUITE])


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_collection_modifyitems(config, items):
    yield
    if hasattr(config, 'workerinput') or config.option.list_tiers:
        rank = {tier: at for at, tier in enumerate(tiers.LONGEST)}
        items.sort(key=lambda item: rank.get(tiers.tier_of(item.path), len(rank)))


def pytest_collection_finish(session):
    if not (path := session.config.option.list_tiers):
        return
    groups = {}
    for item in session.items:
        groups.setdefault((tiers.tier_of(item.path), bool(item.get_closest_marker('alone'))), []).append(item)
    listed = [
        {
            'name': name,
            'is_alone': is_alone,
            'is_short': any(item.get_closest_marker('short') for item in items),
            'targets': tiers.build_targets(items),
        }
        for (name, is_alone), items in groups.items()
    ]
    path.write_text(json.dumps(listed, indent=2))


class TierScheduling(LoadScopeScheduling):
    def _split_scope(self, nodeid):
        tier = tiers.tier_of(ROOT / nodeid.partition('::')[0])
        return tiers.WORKER_OF.get(tier, tier)


def pytest_xdist_make_scheduler(config, log):
    return TierScheduling(config, log)

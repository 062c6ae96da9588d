"""The fixtures, their marker, and the logs in a failure's report. pytest finds this module through the wheel's entry point."""

from __future__ import annotations

from collections.abc import Generator, Iterator
from typing import Any

import pytest

from . import Broker, Cluster
from ._sandbox import open_sandboxes


@pytest.fixture
def dohle_broker(request: pytest.FixtureRequest) -> Iterator[Broker]:
    """A new Kafka broker for this test. @pytest.mark.dohle(...) passes options to it."""
    with Broker(**_options(request)) as broker:
        yield broker


@pytest.fixture
def dohle_cluster(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """A new Kafka cluster for this test, with three nodes and three replicas. @pytest.mark.dohle(...) passes options to it."""
    with Cluster(**_options(request)) as cluster:
        yield cluster


def _options(request: pytest.FixtureRequest) -> dict[str, Any]:
    """Each option comes from the closest place that sets it: an indirect parameter, then the markers of the test, its class and its module."""
    options = dict(getattr(request, 'param', {}))
    for marker in request.node.iter_markers('dohle'):
        if marker.args:
            raise TypeError('@pytest.mark.dohle takes only keyword arguments, such as settings={...}')
        options = {**marker.kwargs, **options}
    return options


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line(
        'markers', 'dohle(**options): the options of dohle.Cluster, for the fixtures dohle_broker and dohle_cluster'
    )


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport() -> Generator[None, Any]:
    report = (yield).get_result()
    if report.failed:
        for sandbox in list(open_sandboxes):
            report.sections.extend(sandbox.logs())

"""Chooses the servers of a test whose subject differs between them."""

import pytest


def releases(*in_ci, long=()):
    return pytest.mark.parametrize(
        'release', [*in_ci, *(pytest.param(release, marks=pytest.mark.long) for release in long)]
    )

"""The GitHub workflows cannot run here, so they are checked statically."""

import importlib
import re
import subprocess

import pytest
from fixtures import ROOT, conda
from fixtures.programs import conda_prerequisites

WORKFLOWS = ROOT / '.github/workflows'


@pytest.mark.requires(*conda_prerequisites('actionlint'))
def test_workflows_pass_actionlint():
    actionlint = conda('actionlint', 'actionlint=1.7.12') / 'bin/actionlint'
    subprocess.run([actionlint, '-pyflakes=', *WORKFLOWS.glob('*.yml')], check=True)


def test_every_scheduled_list_is_in_the_weekly_workflow(monkeypatch):
    monkeypatch.syspath_prepend(ROOT / 'tools/dev')
    jobs = re.search(r'job: \[(.*)\]', (WORKFLOWS / 'long.yml').read_text())[1].split(', ')
    assert set(jobs) == {*importlib.import_module('ci_plan').SCHEDULED, 'fuzz', 'seeds'}

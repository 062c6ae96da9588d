"""Each call of rejected.cc gives one error, which names the mistake."""

import re
import subprocess
from pathlib import Path

import pytest
from fixtures import ROOT

pytestmark = pytest.mark.builds('dohle_streams_library')

SOURCE = Path(__file__).with_name('rejected.cc')
CALLS = re.findall(r'CASE == (\d+) +// expect: (.*)', SOURCE.read_text())
IN_CI = ('1', '8')


@pytest.mark.parametrize(
    ('number', 'words'),
    [pytest.param(number, words, marks=() if number in IN_CI else pytest.mark.long) for number, words in CALLS],
)
@pytest.mark.requires('g++')
def test_call_is_rejected(number, words):
    result = subprocess.run(
        ['g++', '-std=c++20', '-fsyntax-only', f'-DCASE={number}', '-I', ROOT / 'include', SOURCE],
        capture_output=True,
        text=True,
        check=False,
    )
    errors = [line for line in result.stderr.splitlines() if ' error: ' in line]
    assert result.returncode != 0 and len(errors) == 1 and words in errors[0], result.stderr

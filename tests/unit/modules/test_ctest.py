"""The unit tests and microbenchmarks beside the sources, which CTest runs. For one of them, call ctest or the test program itself."""

import os
import shutil
import subprocess
from xml.etree import ElementTree

import pytest
from fixtures import built

pytestmark = [pytest.mark.short, pytest.mark.asan, pytest.mark.tsan]

# `make test` runs the unit tests of these modules.
CORE_MODULES = ('storage', 'replication', 'raft')
CORE_TESTS = f'^({"|".join(CORE_MODULES)})$'


@pytest.mark.parametrize(
    ('name', 'selection'),
    [
        pytest.param(
            'core',
            ['-R', CORE_TESTS],
            id='core_modules',
            marks=[pytest.mark.builds(*(f'{module}_test' for module in CORE_MODULES)), pytest.mark.smoke],
        ),
        pytest.param(
            'unit', ['-LE', 'lint|bench', '-E', CORE_TESTS], id='unit_tests', marks=pytest.mark.builds('unit_tests')
        ),
        pytest.param(
            'micro',
            ['-L', 'bench'],
            id='microbenchmarks',
            marks=[pytest.mark.builds('microbenchmarks'), pytest.mark.long],
        ),
    ],
)
def test_ctest(request, reports, name, selection):
    by_program, by_case = reports / f'{name}.xml', reports / name
    shutil.rmtree(by_case, ignore_errors=True)
    environment = {key: value for key, value in os.environ.items() if key not in ('DOHLE', 'DOHLE_BINARY')} | {
        'GTEST_OUTPUT': f'xml:{by_case}/'
    }
    command = [
        'ctest',
        '--test-dir',
        built(),
        '-j',
        str(os.cpu_count()),
        '--output-on-failure',
        '--no-tests=error',
        '--output-junit',
        by_program,
        *selection,
    ]
    result = subprocess.run(
        command,
        env=environment,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        errors='replace',
        check=False,
    )
    if result.returncode != 0:
        pytest.fail(failure_report(result.stdout), pytrace=False)
    cases = [
        case
        for report in (by_program, *by_case.glob('*.xml'))
        for case in ElementTree.parse(report).iter('testcase')
        if not (by_case / f'{case.get("name")}_test.xml').exists()
    ]
    skipped = [case for case in cases if case.get('status') != 'run' or case.get('result') == 'skipped']
    request.node.user_properties += [
        ('cases', len(cases) - len(skipped)),
        *(('skipped', f'{case.get("name")} {skip_reason(case)}') for case in skipped),
    ]


def skip_reason(case):
    if case.get('result') == 'suppressed':
        return 'is disabled by default'
    return ' '.join(case.findtext('skipped', '').split())


def failure_report(output):
    """CTest's output without that of the cases that passed, which log many expected errors."""
    lines, case_start = [], 0
    for line in output.splitlines():
        if line.startswith('[ RUN '):
            case_start = len(lines)
        if line.startswith('[       OK '):
            del lines[case_start:]
        elif line and not line.lstrip().startswith(('[-----', 'Start ')) and '   Passed ' not in line:
            lines.append(line)
    return '\n'.join(lines)

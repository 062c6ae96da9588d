"""Product code contains no deliberate bugs. The build applies them to copies: tests/scenarios/planted/README.md."""

import re

from .repository import Finding, Repository, line_of

PRODUCT = ('src/', 'apps/', 'include/')
SWITCH = re.compile(r'\b(?:DOHLE_MUTANTS?|PLANTED|is_planted)\b')


def check(repository: Repository) -> list[Finding]:
    return [
        Finding(
            path,
            line_of(repository.text(path), match.start()),
            'planted',
            f'{match[0]}: planted bugs belong in tests/scenarios/planted',
        )
        for path in repository.paths
        if path.startswith(PRODUCT) and path.endswith(('.cc', '.h'))
        for match in SWITCH.finditer(repository.text(path))
    ]

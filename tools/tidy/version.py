"""The version is defined in include/dohle/version.h. Helm and the changelog need it as text, so this keeps their copies equal to it."""

import re

from .repository import Finding, Repository

HEADER = 'include/dohle/version.h'
CHART = 'packaging/helm/dohle/Chart.yaml'
CHANGELOG = 'CHANGELOG.md'


def current(repository: Repository) -> str:
    """MAJOR.MINOR.PATCH, as the header defines them."""
    return '.'.join(re.findall(r'(?m)^#define DOHLE_VERSION_(?:MAJOR|MINOR|PATCH) (\d+)$', repository.text(HEADER)))


def chart(repository: Repository) -> str:
    return re.sub(r'(?m)^(version|appVersion): .*', rf'\1: {current(repository)}', repository.text(CHART))


def check(repository: Repository) -> list[Finding]:
    version = current(repository)
    findings = []
    if repository.text(CHART) != chart(repository):
        findings.append(Finding(CHART, 1, 'version', f'its versions are not {version}; `make format` writes them'))
    if f'## {version}' not in repository.text(CHANGELOG).splitlines():
        findings.append(Finding(CHANGELOG, 1, 'version', f'it has no section for {version}'))
    return findings

"""The repository lint: python3 -m tools.tidy [--self-test] [--build BUILD] | --objects BUILD | --format

Prints findings as path:line: rule: message, then a count of checks. --self-test also proves that each check still finds what it is
there to find. --build runs clang-tidy, with the compile commands of a build. --objects checks only the object files of a build.
--format formats the C++, Java and Python files that the lint checks, writes the configuration reference and the chart's version, and does nothing else.
"""
import argparse
import os
import pathlib
import sys
import unittest

from . import banned, dead, docs, folders, includes, layers, linters, planted, python_sources, settings, size, version, words
from .new_files import new_files
from .repository import Finding, Repository

CHECKS = {
    'banned calls': banned.check_source,
    'order of modules': layers.check,
    'order of folders': folders.check,
    'includes': includes.check,
    'sizes': size.check,
    'words': words.check,
    'planted bugs': planted.check,
    'dead files': dead.check_files,
    'module READMEs': dead.check_readmes,
    'folders in docs': dead.check_folders,
    'links in docs': docs.check_links,
    'safe defaults': docs.check_safe_defaults,
    'configuration reference': docs.check_reference,
    'version': version.check,
    'settings that work': settings.check,
    'Python': python_sources.check_names,
    'format of Python': python_sources.check_format,
    'types of Python': python_sources.check_types,
}


def run_linters(repository, build):
    """The findings of each linter in the files that are new; None where it cannot run."""
    paths = new_files(repository)
    if paths is None:
        print('SKIPPED: clang-format, shellcheck and clang-tidy: this checkout lacks the Git history that says which files are new')
        return {'new files': [Finding('.', 1, 'history', 'CI needs it; run git fetch --unshallow')] if os.environ.get('CI') else None}
    results = {'clang-format': linters.clang_format(repository, paths), 'shellcheck': linters.shellcheck(repository, paths)}
    if build:
        results['clang-tidy'] = linters.clang_tidy(repository, paths, pathlib.Path(build))
    return results


def run_checks(repository, commands):
    """Prints findings; returns the names of the checks that passed, failed and were skipped."""
    passed, failed, skipped = [], [], []
    for name, check in CHECKS.items():
        findings = check(repository)
        for finding in findings:
            print(finding)
        (failed if findings else passed).append(name)
    for name, findings in run_linters(repository, commands).items():
        for finding in findings or []:
            print(finding)
        (skipped if findings is None else failed if findings else passed).append(name)
    return passed, failed, skipped


def check_objects(repository, build):
    findings = banned.check_objects(repository, build)
    if findings is None:
        print(f'The object files cannot be checked: there is no nm, or nothing is built in {build}')
        return 1
    print(*findings, sep='\n')
    return 1 if findings else 0


def self_test():
    suite = unittest.defaultTestLoader.loadTestsFromNames(['tools.tidy.self_test', 'tools.tidy.linters_test'])
    result = unittest.TextTestRunner(stream=sys.stdout, verbosity=0).run(suite)
    bad = len(result.failures) + len(result.errors)
    return result.testsRun - bad, bad


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--self-test', action='store_true')
    parser.add_argument('--objects', metavar='BUILD')
    parser.add_argument('--build', metavar='BUILD')
    parser.add_argument('--format', action='store_true')
    options = parser.parse_args()
    repository = Repository(pathlib.Path(__file__).resolve().parents[2])
    if options.format:
        (repository.root / docs.REFERENCE).write_text(docs.configuration_reference(repository), encoding='utf-8')
        (repository.root / version.CHART).write_text(version.chart(repository), encoding='utf-8')
        return linters.reformat(repository, new_files(repository) or []) | python_sources.reformat(repository)
    if options.objects:
        return check_objects(repository, options.objects)
    passed, failed, skipped = run_checks(repository, options.build)
    if failed:
        print('failed: ' + ', '.join(failed))
    good, bad = self_test() if options.self_test else (0, 0)
    print(f'{len(passed) + good} passed, {len(failed) + bad} failed, {len(skipped)} skipped')
    return 1 if failed or bad else 0


if __name__ == '__main__':
    sys.exit(main())

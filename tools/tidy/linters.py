"""clang-format, clang-tidy and shellcheck, on the given files."""

import concurrent.futures
import functools
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

from .clean_batches import CleanBatches
from .compile_commands import TranslationUnit, translation_units
from .includes import Headers
from .repository import Finding, Repository

CLANG_FORMAT = 'clang-format-22'
CLANG_TIDY = 'clang-tidy-22'
PLANNER = pathlib.Path(__file__).resolve().parents[1] / 'batches' / 'plan.py'
SCOPE_PLUGIN = pathlib.Path(__file__).with_name('scope_plugin.cc')
PLUGIN_FLAGS = ['-std=c++20', '-isystem', '/usr/lib/llvm-22/include']
# The flags that decide how a source is parsed. A precompiled header is rejected without its optimization level and its handling of exceptions.
# It is never built with -O1.
_PARSER_FLAGS = ('-D', '-I', '-i', '/', '-std', '-msse', '-pthread', '-O0', '-O2', '-fignore-exceptions')
_DIAGNOSTIC = re.compile(r'^([^:\n]+):(\d+):\d+: (?:warning|error|note(?=.*\[SC)): (.*)', re.MULTILINE)
_SHELL = re.compile(r'#!\s*/(?:usr/)?bin/(?:env +)?(?:ba)?sh\b')


def _run(
    repository: Repository, rule: str, command: list[str], environment: dict[str, str] | None = None
) -> list[Finding]:
    if shutil.which(command[0]) is None:
        return [
            Finding(
                'tools/dev/debian-packages-lint.txt',
                1,
                rule,
                f'{command[0]} is not installed; `make lint-packages` installs it',
            )
        ]
    ran = subprocess.run(
        command,
        cwd=repository.root,
        env=environment,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        errors='replace',
        check=False,
    )
    if ran.returncode == 0:
        return []
    found = [
        Finding(os.path.relpath(repository.root / path, repository.root), int(line), rule, message)
        for path, line, message in _DIAGNOSTIC.findall(ran.stdout)
    ]
    return found or [Finding('.', 1, rule, f'{command[0]} failed: {ran.stdout.strip()[-1000:]}')]


def _cpp(paths: list[str]) -> list[str]:
    return [path for path in paths if path.endswith(('.cc', '.h', '.cpp', '.hpp'))]


def _formatted(paths: list[str]) -> list[str]:
    return _cpp(paths) + [path for path in paths if path.startswith('src/') and path.endswith('.java')]


def clang_format(repository: Repository, paths: list[str]) -> list[Finding]:
    paths = _formatted(paths)
    findings = _run(repository, 'format', [CLANG_FORMAT, '--dry-run', '--Werror', *paths]) if paths else []
    return list({finding.path: finding for finding in reversed(findings)}.values())  # the first of each file


def reformat(repository: Repository, paths: list[str]) -> int:
    paths = _formatted(paths)
    return subprocess.run([CLANG_FORMAT, '-i', *paths], cwd=repository.root, check=False).returncode if paths else 0


def shellcheck(repository: Repository, paths: list[str]) -> list[Finding]:
    scripts = [path for path in paths if path.endswith('.sh') or _SHELL.match(repository.text(path))]
    return _run(repository, 'shell', ['shellcheck', '--format=gcc', *scripts]) if scripts else []


def _sources_to_compile(repository: Repository, paths: list[str], built: set[str]) -> tuple[set[str], list[str]]:
    """The sources among `paths`, and one more for each header that none of them includes; then the files that no built source reaches."""
    files_reached_by = functools.cache(Headers(repository, paths).files_reached_by)
    chosen = built.intersection(paths)
    unreached = []
    for path in sorted(set(paths) - built):
        includer = next(
            (source for source in [*sorted(chosen), *sorted(built)] if path in files_reached_by(source)), None
        )
        if includer is None:
            unreached.append(path)
        else:
            chosen.add(includer)
    return chosen, unreached


def _batches(repository: Repository, sources: list[str], out: pathlib.Path) -> list[str]:
    """Most of clang-tidy's time goes into parsing headers, so it reads the sources of a target together."""
    root = repository.root.resolve()
    if len(sources) == 1:
        return [str(root / sources[0])]
    folder = root.joinpath(*pathlib.PurePath(sources[0]).parts[:-1][:2])
    planned = subprocess.run(
        [
            sys.executable,
            str(PLANNER),
            '--root',
            str(root),
            '--folder',
            str(folder),
            '--out',
            str(out),
            '--size',
            '40',
            *(str(root / source) for source in sources),
        ],
        capture_output=True,
        text=True,
        check=True,
    )
    return planned.stdout.splitlines()


@functools.cache
def _scope_plugin() -> tuple[tempfile.TemporaryDirectory[str], str]:
    """The built plugin, and the directory that holds it until the process ends."""
    folder = tempfile.TemporaryDirectory()
    library = f'{folder.name}/scope_plugin.so'
    subprocess.run(['clang++-22', *PLUGIN_FLAGS, '-shared', '-fPIC', str(SCOPE_PLUGIN), '-o', library], check=True)
    return folder, library


def _parser_flags(unit: TranslationUnit) -> tuple[str, ...]:
    precompiled = (
        ['-Xclang', '-include-pch', '-Xclang', str(unit.precompiled)]
        if unit.precompiled and unit.precompiled.exists()
        else []
    )
    return (*(flag for flag in unit.flags if flag.startswith(_PARSER_FLAGS)), *precompiled)


def _without_precompilation(flags: list[str], root: pathlib.Path) -> list[str]:
    """Includes the precompiled header as text, because its compiled form differs between checkouts. Without -Xclang, Clang would load that form."""
    return (
        [*flags[:-3], '-include', '-Xclang', flags[-1].removesuffix('.pch'), f'-I{root}/cmake']
        if '-include-pch' in flags
        else flags
    )


def _identity_of_checks(config: str) -> str:
    program = os.stat(shutil.which(CLANG_TIDY) or CLANG_TIDY)
    return '\n'.join(
        [f'{program.st_size} {program.st_mtime}', config, SCOPE_PLUGIN.read_text(), pathlib.Path(__file__).read_text()]
    )


def _tidy_batches(
    repository: Repository, batches: dict[str, list[str]], paths: list[str], exempt: set[str]
) -> set[Finding]:
    """`batches` has the flags of each batch. An `exempt` source is only read for its header, and has no findings unless it does not compile."""

    def check(batch: str) -> list[Finding]:
        found = _run(
            repository,
            'clang-tidy',
            [*tidy, batch, '--', *batches[batch]],
            dict(os.environ, DOHLE_LINT_FILES='\n'.join(paths)),
        )
        found = [
            finding for finding in found if finding.path not in exempt or 'clang-diagnostic-error' in finding.message
        ]
        if not found:
            clean.add(batch)
        return found

    root = repository.root.resolve()
    only_these = '(^|/)(' + '|'.join(path.replace('.', r'\.') for path in paths) + ')$'
    config = (
        root / '.clang-tidy'
    ).read_text()  # Read once, so that an edit during the run cannot separate the checks from their hash.
    clean = CleanBatches(
        root,
        {batch: _without_precompilation(flags, root) for batch, flags in batches.items()},
        only_these,
        _identity_of_checks(config),
    )
    tidy = [
        CLANG_TIDY,
        '--quiet',
        f'--load={_scope_plugin()[1]}',
        f'--config={config}',
        f'--header-filter={only_these}',
    ]
    changed = [batch for batch in batches if batch not in clean]
    print(
        f'clang-tidy: checking {len(changed)} batches; {len(batches) - len(changed)} others have passed before',
        flush=True,
    )
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as workers:
        return {finding for found in workers.map(check, changed) for finding in found}


def clang_tidy(repository: Repository, paths: list[str], build: pathlib.Path) -> list[Finding]:
    if shutil.which(CLANG_TIDY) is None:
        return _run(repository, 'clang-tidy', [CLANG_TIDY])
    paths = _cpp(paths)
    unit_of: dict[str, TranslationUnit] = {}
    for unit in translation_units(repository.root, build):
        unit_of.update({source: unit for source in unit.sources if not unit.target.endswith('_planted')})
    # These use the installed library, so tiers build them. An older one may include a new header.
    for path in {*paths, *repository.paths}:
        if path.endswith('.cc') and path.startswith(('examples/', 'tests/compat/')):
            flags = [
                '-std=c++20',
                f'-I{repository.root.resolve()}/include',
                f'-I{repository.root.resolve()}/examples/streams',
            ]
            unit_of.setdefault(path, TranslationUnit('', [path], build, flags))
    if repository.exists(plugin := 'tools/tidy/scope_plugin.cc'):
        unit_of[plugin] = TranslationUnit('', [plugin], build, PLUGIN_FLAGS)
    chosen, unreached = _sources_to_compile(repository, paths, set(unit_of))
    groups: dict[tuple[tuple[str, ...], str], list[str]] = {}
    for source in sorted(chosen):
        # Each program that a tier builds defines main().
        unit = unit_of[source]
        program = unit.target if source.endswith('_fuzz.cc') else '' if unit.target else source
        groups.setdefault((_parser_flags(unit), program), []).append(source)
    batches = {
        batch: [f'-iquote{repository.root.resolve()}', *flags]
        for number, ((flags, _), sources) in enumerate(groups.items())
        for batch in _batches(repository, sources, build.resolve() / 'lint' / str(number))
    }
    findings = _tidy_batches(repository, batches, paths, exempt=chosen - set(paths))
    return sorted(findings, key=str) + [
        Finding(path, 1, 'clang-tidy', 'the build compiles no source that holds or includes it') for path in unreached
    ]

"""The folders of a module have an order, which its README states: a folder includes only itself and the folders before it.

The order is a paragraph of the form: **Folder order**: `files/`, `log/`, `log/cleaner/`, `./`.
"""

import collections
import posixpath
import re

from .layers import INCLUDE
from .repository import Finding, Repository, is_test, line_of, module_of

ORDER = re.compile(r'^\*\*Folder order\*\*:(.+(?:\n.+)*)', re.MULTILINE)
FOLDER = re.compile(r'`([^`]+)/`')
ROOT = '.'


class Module:
    """The product files of src/<name> or of apps/. Tests, fuzz targets, benchmarks and testing/ may include any folder."""

    def __init__(self, repository: Repository, root: str, paths: list[str]) -> None:
        self.repository = repository
        self.root = root
        self.paths = set(paths)
        self.public = f'{root}/include/{posixpath.basename(root)}'
        self.folders = {path: self._folder_of(path) for path in paths}

    def includes(self, path: str) -> list[tuple[int, str]]:
        """The line and the file of each include that names a file of this module."""
        text = self.repository.text(path)
        bases = [self.root, f'{self.root}/include'] + ([f'{self.root}/tools'] if self.root == 'apps' else [])
        found = []
        for match in INCLUDE.finditer(text):
            beside = [posixpath.dirname(path)] if match.group(1) == '"' else []
            candidates = (posixpath.normpath(f'{base}/{match.group(2)}') for base in beside + bases)
            if target := next((candidate for candidate in candidates if candidate in self.paths), None):
                found.append((line_of(text, match.start()), target))
        return found

    def _folder_of(self, path: str) -> str | None:
        """A header directly in include/<name>/ belongs to the source of the same name that includes it first; without one, to no folder."""
        directory = posixpath.dirname(path)
        if directory != self.public:
            return posixpath.relpath(directory, self.public if directory.startswith(self.public + '/') else self.root)
        name = '/' + posixpath.basename(path).removesuffix('.h') + '.cc'
        for source in sorted(source for source in self.paths if source.endswith(name)):
            first = INCLUDE.search(self.repository.text(source))
            if first and f'{self.root}/include/{first.group(2)}' == path:
                return self._folder_of(source)
        return None

    def folders_behind(self, header: str) -> set[str]:
        """The folder of a header. One that belongs to no folder stands for the headers that it includes."""
        found, waiting, seen = set(), [header], {header}
        while waiting:
            path = waiting.pop()
            if (folder := self.folders[path]) is not None:
                found.add(folder)
                continue
            included = {target for _, target in self.includes(path)} - seen
            waiting += included
            seen |= included
        return found


def _modules(repository: Repository) -> list[Module]:
    paths = collections.defaultdict(list)
    for path in repository.cpp:
        name = module_of(path)
        if not is_test(path) and (name or path.startswith('apps/')):
            paths[f'src/{name}' if name else 'apps'].append(path)
    return [Module(repository, root, files) for root, files in paths.items()]


def _check_list(readme: str, line: int, order: list[str], folders: set[str]) -> list[Finding]:
    problems = [f'{folder}/ is missing from the folder order' for folder in sorted(folders - set(order))]
    problems += [
        f'{folder}/ is in the folder order, but has no product code' for folder in sorted(set(order) - folders)
    ]
    problems += [f'{folder}/ is in the folder order twice' for folder in sorted(set(order)) if order.count(folder) > 1]
    return [Finding(readme, line, 'folder list', problem) for problem in problems]


def _check_includes(module: Module, order: list[str]) -> list[Finding]:
    findings = []
    for path, folder in module.folders.items():
        if folder is None or folder not in order:
            continue
        later = set(order[order.index(folder) + 1 :])
        for line, target in module.includes(path):
            findings += [
                Finding(path, line, 'folder order', f'{folder}/ comes before {other}/, so it may not include {target}')
                for other in sorted(module.folders_behind(target) & later)
            ]
    return findings


def _check_detours(repository: Repository) -> list[Finding]:
    """The rules on includes read only product files that end in .h and .cc, so product code may include no other file of the project."""
    findings = []
    for path in repository.cpp:
        if path.startswith(('src/', 'apps/')) and not is_test(path):
            text = repository.text(path)
            findings += [
                Finding(path, line_of(text, match.start()), 'folder order', f'product code may not include {match[2]}')
                for match in INCLUDE.finditer(text)
                if match[1] == '"' and (not match[2].endswith('.h') or is_test(f'src/x/{match[2]}'))
            ]
    return findings


def check(repository: Repository) -> list[Finding]:
    findings = _check_detours(repository)
    for module in _modules(repository):
        readme = f'{module.root}/README.md'
        text = repository.text(readme) if repository.exists(readme) else ''
        folders = {folder for folder in module.folders.values() if folder is not None}
        if stated := ORDER.search(text):
            order = FOLDER.findall(stated.group(1))
            findings += _check_list(readme, line_of(text, stated.start()), order, folders) + _check_includes(
                module, order
            )
        elif folders - {ROOT}:
            findings.append(
                Finding(
                    readme, 1, 'folder list', 'a module with folders needs a paragraph "**Folder order**: `a/`, `b/`"'
                )
            )
    return findings

#!/usr/bin/env python3
"""Groups the sources of one target into batches, each compiled as one translation unit: see docs/decisions/011-unity-batches.md.

    plan.py --root CHECKOUT --folder FOLDER --out OUT --size FILES [--by-folder] SOURCE... [--planted SOURCE...]

Writes OUT/<n>/batch.cc and prints one line for each translation unit: its path, with `planted ` before it if it holds planted bugs.
A source that shares a batch with no other is printed itself. The entry point of a fuzz target is renamed after its file, so it is always in a batch.
"""

import argparse
import collections
import dataclasses
import pathlib
import re

from private_names import Names, scan

INCLUDE = re.compile(r'^#include ([<"])([^>"]+)[>"]', re.MULTILINE)
# A private name that so many sources of a target declare is a convention, such as `parser` in each tool.
CONVENTION = 4
NAMED_NAMESPACE = re.compile(r'^namespace [\w:]+ \{', re.MULTILINE)
TEST_SUITE = re.compile(r'^\w*TEST\w*\((\w+)', re.MULTILINE)


@dataclasses.dataclass
class Source:
    path: pathlib.Path
    text: str
    names: Names
    # The headers of its own module that it includes.
    headers: dict[pathlib.Path, Names]
    has_mutants: bool
    # Private names that get a suffix while the source is compiled.
    aliases: set[str] = dataclasses.field(default_factory=set)

    @property
    def is_fuzz_target(self) -> bool:
        return self.path.stem.endswith('_fuzz')

    @property
    def is_enclosed(self) -> bool:
        """Whether the batch puts it into a namespace of its own, which also confines its using-directives."""
        return self.is_fuzz_target and not NAMED_NAMESPACE.search(self.text)

    def __post_init__(self) -> None:
        if self.is_enclosed:
            self.names = Names(used=self.names.used, called=self.names.called, qualified=self.names.qualified)


class Headers:
    """The headers below the folder of a target. Those of other modules are in other namespaces."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.by_name: dict[str, list[pathlib.Path]] = collections.defaultdict(list)
        for path in sorted(folder.rglob('*.h')):
            self.by_name[path.name].append(path)
        self.scanned: dict[pathlib.Path, tuple[str, Names]] = {}

    def included_by(self, text: str) -> dict[pathlib.Path, Names]:
        """Directly or through another header."""
        included: dict[pathlib.Path, Names] = {}
        waiting = [text]
        while waiting:
            for _, name in INCLUDE.findall(waiting.pop()):
                for path in self.by_name.get(name.rpartition('/')[2], ()):
                    if path not in included and str(path).endswith('/' + name):
                        header_text, included[path] = self._scan(path)
                        waiting.append(header_text)
        return included

    def _scan(self, path: pathlib.Path) -> tuple[str, Names]:
        if path not in self.scanned:
            text = path.read_text(encoding='utf-8')
            self.scanned[path] = text, scan(text, is_header=True)
        return self.scanned[path]


def alias_collisions(sources: list[Source]) -> None:
    """Gives a private name an alias if another source or header declares it too, where a macro cannot hit another name."""
    counts = collections.Counter(name for source in sources for name in source.names.declared)
    headers = {path: names for source in sources for path, names in source.headers.items()}
    colliding = {name for name, count in counts.items() if count > 1}.union(
        *(names.declared for names in headers.values())
    )
    for source in sources:
        if '\n#if' in source.text:
            continue
        candidates = (source.names.declared & colliding) - source.names.qualified - set(TEST_SUITE.findall(source.text))
        for header in source.headers.values():
            # The source may overload or define what its headers declare, and may call a member function without an object.
            candidates -= header.declared | {
                name
                for name in candidates & header.called
                if counts[name] < CONVENTION or source.path.stem.endswith('_test')
            }
        source.aliases = candidates
        source.names.functions -= source.aliases
        source.names.others -= source.aliases
        source.names.used -= source.aliases
        source.names.called -= source.aliases


def clash(earlier: Source, later: Source) -> bool:
    def only_in(one: Source, other: Source) -> list[Names]:
        return [names for path, names in one.headers.items() if path not in other.headers]

    # Such as testing::Field, which hides the module's own Field.
    matchers = {name for name, target in earlier.names.imported.items() if 'testing::' in target}
    return (
        earlier.names.disturbs(later.names)
        or any(
            earlier.names.others & header.used
            or (earlier.names.declared | earlier.names.imported.keys()) & header.declared
            for header in only_in(later, earlier)
        )
        or any(matchers & header.declared for header in later.headers.values())
        or any(later.names.declared & header.declared for header in only_in(earlier, later))
    )


def position(batch: list[Source], source: Source, by_folder: bool) -> int | None:
    """The last place in `batch` at which no earlier source could change the meaning of `source`, nor `source` that of a later one."""
    if (
        batch[0].has_mutants != source.has_mutants
        or source.names.leaks
        or (by_folder and batch[0].path.parent != source.path.parent)
    ):
        return None
    at = next((at for at, earlier in enumerate(batch) if clash(earlier, source)), len(batch))
    is_safe = not any(later.names.leaks or clash(source, later) for later in batch[at:])
    return at if is_safe else None


def plan(sources: list[Source], size: int, by_folder: bool) -> list[list[Source]]:
    """Puts each source into the first batch that has room and a safe position for it.

    Sources with planted bugs stay among themselves, because their batches are compiled twice.
    """
    batches: list[list[Source]] = []
    for source in sources:
        for batch in batches:
            if len(batch) < size and (at := position(batch, source, by_folder)) is not None:
                batch.insert(at, source)
                break
        else:
            batches.append([source])
    return batches


def inclusion(source: Source, root: pathlib.Path) -> list[str]:
    """The lines of a batch for one source. Its headers are read before the aliases exist."""
    lines = []
    for bracket, header in INCLUDE.findall(source.text) if source.aliases or source.is_enclosed else ():
        beside = source.path.parent / header
        if bracket == '<':
            lines.append(f'#include <{header}>')
        else:
            lines.append(f'#include "{beside.relative_to(root) if beside.exists() else header}"')
    macros = {name: f'{name}_in_{source.path.parent.name}_{source.path.stem}' for name in sorted(source.aliases)}
    if source.is_fuzz_target:
        macros['LLVMFuzzerTestOneInput'] = source.path.stem
    body = [f'#include "{source.path.relative_to(root)}"']
    if source.is_enclosed:
        body = [f'namespace in_{source.path.stem} {{', *body, '}']
    return [
        *lines,
        *(f'#define {name} {alias}' for name, alias in macros.items()),
        *body,
        *(f'#undef {name}' for name in macros),
    ]


def write_if_changed(path: pathlib.Path, text: str) -> None:
    if not path.exists() or path.read_text() != text:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)


def main() -> None:
    parser = argparse.ArgumentParser(description='Groups sources into unity batches.')
    parser.add_argument('--root', type=pathlib.Path, required=True)
    parser.add_argument('--folder', type=pathlib.Path, required=True, help='of the target')
    parser.add_argument('--out', type=pathlib.Path, required=True)
    parser.add_argument('--size', type=int, required=True)
    parser.add_argument('--by-folder', action='store_true', help='never mix sources of two folders')
    parser.add_argument(
        '--planted', type=pathlib.Path, nargs='*', default=[], help='the sources that have planted bugs'
    )
    parser.add_argument('sources', type=pathlib.Path, nargs='*')
    options = parser.parse_args()
    texts = {path: path.read_text(encoding='utf-8') for path in sorted(options.sources)}
    headers = Headers(options.folder)
    sources = [
        Source(path, text, scan(text), headers.included_by(text), path in options.planted)
        for path, text in texts.items()
    ]
    alias_collisions(sources)
    for number, batch in enumerate(plan(sources, options.size, options.by_folder)):
        unit = batch[0].path
        if len(batch) > 1 or batch[0].is_fuzz_target:
            # The profile knows a function with internal linkage by the name of its translation unit, so all batches have one name.
            unit = options.out / str(number) / 'batch.cc'
            write_if_changed(unit, ''.join(f'{line}\n' for source in batch for line in inclusion(source, options.root)))
        print(f'planted {unit}' if batch[0].has_mutants else unit)


if __name__ == '__main__':
    main()

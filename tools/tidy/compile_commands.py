"""The translation units of a build, with the sources that each of them compiles."""

import dataclasses
import json
import pathlib
import re
import shlex

_SOURCE = re.compile(r'^#include "([^"]+\.cc)"', re.MULTILINE)


@dataclasses.dataclass(frozen=True)
class TranslationUnit:
    target: str
    # Relative to the repository. Generated sources are left out.
    sources: list[str]
    output: pathlib.Path
    # Without the compiler, the input, the output and the precompiled header.
    flags: list[str]
    precompiled: pathlib.Path | None = None


def _flags(command: str) -> list[str]:
    without_files = re.sub(r' -Winvalid-pch| -Xclang -include(?:-pch)? -Xclang \S+| -[oc] \S+', '', command)
    return shlex.split(without_files)[1:]


def translation_units(root: pathlib.Path, build: pathlib.Path) -> list[TranslationUnit]:
    root, build = root.resolve(), build.resolve()
    units = []
    for entry in json.loads((build / 'compile_commands.json').read_text()):
        file = pathlib.Path(entry['file'])
        output = re.search(r' -o (\S*CMakeFiles/([^/]+)\.dir/\S+)', entry['command'])
        if output is None:
            continue
        if not file.is_relative_to(build):
            sources = [str(file.relative_to(root))]
        else:
            sources = _SOURCE.findall(file.read_text()) if file.name == 'batch.cc' else []
        precompiled = re.search(r' -Xclang -include-pch -Xclang (\S+)', entry['command'])
        units.append(
            TranslationUnit(
                output[2],
                sources,
                pathlib.Path(entry['directory'], output[1]),
                _flags(entry['command']),
                pathlib.Path(precompiled[1]) if precompiled else None,
            )
        )
    return units

"""Puts the tarball's program and libraries into the wheel. DOHLE_TARBALL names the tarball; without it, one is built from this checkout."""

import os
import platform
import re
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface

ROOT = Path(__file__).resolve().parents[2]
CONTENTS = ['bin/dohle', 'lib', 'THIRD-PARTY.txt']


def read_version() -> str:
    return '.'.join(
        re.findall(
            r'(?m)^#define DOHLE_VERSION_(?:MAJOR|MINOR|PATCH) (\d+)$', (ROOT / 'include/dohle/version.h').read_text()
        )
    )


def run(*command: str | Path, **variables: str) -> None:
    try:
        subprocess.run(command, cwd=ROOT, env=os.environ | variables, check=True)
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(f'The wheel could not be built: {error}')


def find_tarball(stage: Path) -> Path:
    name = f'dohle-{read_version()}-linux-{platform.machine()}.tar.gz'
    if given := os.environ.get('DOHLE_TARBALL'):
        if Path(given).name != name or not Path(given).is_file():
            sys.exit(f'DOHLE_TARBALL is {given}, but must be the absolute path of an existing {name}.')
        return Path(given)
    run('make', 'build')
    run('packaging/tarball/build.sh', 'build/release', stage, read_version(), GZIP_LEVEL='1')
    return stage / name


class BundleProgram(BuildHookInterface):  # type: ignore[type-arg]
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        if sys.platform != 'linux':
            sys.exit('Dohle runs only on Linux; elsewhere, use its container image (docs/DOCKER.md).')
        if version == 'editable':  # DOHLE_BINARY names the program.
            return
        self.stage = tempfile.TemporaryDirectory()  # It lives as long as the hook, until the wheel is written.
        stage = Path(self.stage.name)
        run('tar', '-xf', find_tarball(stage), '-C', stage, '--strip-components=1')
        build_data['force_include'].update({str(stage / path): f'dohle/native/{path}' for path in CONTENTS})
        build_data['pure_python'] = False
        # manylinux and musllinux state which C library a wheel needs from the system. This one brings its own.
        build_data['tag'] = f'py3-none-linux_{platform.machine()}'

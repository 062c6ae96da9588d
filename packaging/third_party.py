"""Prints the third-party components of a release and their licences: third_party.py BUILD [BUNDLED_FILE]...

The components are the libraries in the build's package list, the console's npm packages, and the Debian packages that own the bundled files.
"""

import dataclasses
import json
import pathlib
import re
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[1]
ONLY_FOR_TESTS = {'libbenchmark-dev', 'libgmock-dev', 'libgtest-dev'}
# Debian's copyright file starts with the licence of a whole source package, which is often that of its programs. A release has only its library.
LIBRARY_LICENCES = {
    'e2fsprogs': 'MIT-style (libcom_err)',
    'gcc-12': 'GPL-3+ with the GCC Runtime Library Exception (libstdc++, libgcc_s)',
    'glibc': 'LGPL-2.1+',
    'gnutls28': 'LGPL-2.1+',
    'keyutils': 'LGPL-2+ (libkeyutils)',
    'libidn2': 'LGPL-3+ or GPL-2+',
    'libtasn1-6': 'LGPL-2.1+',
    'libtool': 'LGPL-2+ (libltdl)',
    'mariadb': 'LGPL-2+ (libmariadb)',
    'rtmpdump': 'LGPL-2.1+ (librtmp)',
}
# The program may contain that of a GCC that is newer than Debian's, which has the same licence.
CXX_RUNTIME = 'libstdc++6'
COMMON_LICENCES = pathlib.Path('/usr/share/common-licenses')


@dataclasses.dataclass(frozen=True, order=True)
class Component:
    name: str
    version: str
    origin: str
    licence: str
    text: str


def dpkg_query(*arguments: str) -> str:
    return subprocess.run(['dpkg-query', *arguments], capture_output=True, text=True, check=False).stdout


def installed(alternatives: str) -> str:
    for package in alternatives.split('|'):
        if 'installed' in dpkg_query('--show', '--showformat=${db:Status-Status} ', package).split():
            return package
    sys.exit(f'{alternatives} is not installed, so its licence is unknown.')


def owners(paths: list[str]) -> set[str]:
    """Asks for all paths at once, because each search reads the whole package database."""
    # The database may know a file below /lib or below /usr/lib, which are one directory.
    names = {str(pathlib.Path(path).resolve()).removeprefix('/usr'): path for path in paths}
    found = dpkg_query('--search', *names, *(f'/usr{name}' for name in names))
    packages = {
        name.removeprefix('/usr'): package for package, name in re.findall(r'(?m)^([^:, ]+)[:,].*? (/.*)$', found)
    }
    for name, path in names.items():
        if name not in packages:
            sys.exit(f'No Debian package owns {path}, so its licence is unknown.')
    return {packages[name] for name in names}


def debian_component(package: str) -> Component:
    name, version = (
        dpkg_query('--show', '--showformat=${source:Package} ${source:Version}\n', package).splitlines()[0].split()
    )
    text = pathlib.Path('/usr/share/doc', package, 'copyright').read_text(errors='replace')
    main_licence = re.search(r'^Files:\s+\*$(?:\n.+)*?\nLicense: *(.+)', text, re.MULTILINE)
    return Component(
        name, version, 'Debian', LIBRARY_LICENCES.get(name, main_licence[1] if main_licence else 'see its text'), text
    )


def npm_components(web: pathlib.Path) -> list[Component]:
    components = []
    for path, package in json.loads((web / 'package-lock.json').read_text())['packages'].items():
        if path and not package.get('dev') and not package.get('optional'):
            text = '\n'.join(file.read_text() for file in sorted((web / path).glob('LICEN[SC]E*')))
            components.append(
                Component(
                    path.removeprefix('node_modules/'),
                    package['version'],
                    'npm',
                    package['license'],
                    text or package['license'],
                )
            )
    return components


def main() -> None:
    build, *bundled = sys.argv[1:]
    listed = {
        installed(line)
        for line in (ROOT / 'tools/dev/debian-packages.txt').read_text().splitlines()
        if re.fullmatch(r'\S+-dev', line)
    }
    debian = {
        component.name: component
        for component in map(debian_component, sorted((listed - ONLY_FOR_TESTS) | {CXX_RUNTIME} | owners(bundled)))
    }
    components = sorted(debian.values()) + npm_components(pathlib.Path(build, 'src/console/web'))
    print(
        'Third-party components of Dohle. `apt-get source NAME=VERSION` or `npm pack NAME@VERSION` fetches the source of each.\n'
    )
    for component in components:
        print(f'{component.name:<30} {component.version:<36} {component.origin:<7} {component.licence}')
    for component in components:
        print(f'\n===== {component.name} {component.version}\n\n{component.text}')
    # Debian's texts refer to these files instead of repeating them.
    for licence in sorted(COMMON_LICENCES.iterdir()):
        if any(str(licence) in component.text for component in components):
            print(f'\n===== {licence}\n\n{licence.read_text()}')


if __name__ == '__main__':
    main()

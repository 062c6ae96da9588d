"""Copies the README, the changelog and docs/ into a package: copy_manual.py FOLDER

The README starts the packaged program, in place of the commands for a clone.
A link to a file that FOLDER lacks becomes text that gives the file's path in the source tree, so FOLDER must already have its other files.
"""

import pathlib
import posixpath
import re
import shutil
import sys

ROOT = pathlib.Path(__file__).resolve().parents[1]
LINK = re.compile(r'!?\[(?P<label>[^][]*)\]\((?P<file>[^):#\s]+)(?:#[^)\s]*)?\)')
CLONE_COMMANDS = re.compile(r'(?s)In a clone\b.*?`make` lists the other commands\.\n')
PACKAGE_COMMANDS = """Start a broker on localhost:9092 and all other servers, and watch the sample data at http://localhost:9000:

```sh
{program} dev --all --sample --host 127.0.0.1 --data dev-data
```

Ctrl-C stops it, and the same command finds the data again. Continue with [the tour](docs/GETTING-STARTED.md), or [run a node as in production](docs/INSTALL.md).
The `make` commands in this manual need [the source](docs/BUILDING.md).
"""


def without_missing_links(page: pathlib.Path, folder: pathlib.Path) -> str:
    """The text of `page`, which is relative to both the source tree and `folder`."""

    def replace(link: re.Match[str]) -> str:
        path = posixpath.normpath(page.parent / link['file'])
        # A match that names no file of the source tree is code, such as a C++ lambda.
        if (folder / path).exists() or not (ROOT / path).exists():
            return link[0]
        location = f'`{path}` in the source tree'
        return location if path.endswith(link['label'].strip('`/')) else f'{link["label"]} ({location})'

    return LINK.sub(replace, (ROOT / page).read_text(encoding='utf-8'))


def main() -> None:
    folder = pathlib.Path(sys.argv[1])
    sources = [ROOT / 'README.md', ROOT / 'CHANGELOG.md', *(ROOT / 'docs').rglob('*')]
    files = [source.relative_to(ROOT) for source in sources if source.is_file()]
    for file in files:
        (folder / file).parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(ROOT / file, folder / file)
    for file in files:
        if file.suffix == '.md':
            (folder / file).write_text(without_missing_links(file, folder), encoding='utf-8')
    readme = folder / 'README.md'
    commands = PACKAGE_COMMANDS.format(program='bin/dohle.sh' if (folder / 'bin').is_dir() else 'dohle')
    text, count = CLONE_COMMANDS.subn(commands, readme.read_text(encoding='utf-8'))
    if count != 1:
        sys.exit(
            'The commands for a clone were not found in README.md: update CLONE_COMMANDS in packaging/copy_manual.py.'
        )
    readme.write_text(text, encoding='utf-8')


if __name__ == '__main__':
    main()

"""Which files the linters check: those added after the commit at which they were introduced. An older file stays exempt when it is moved."""

import subprocess

from .repository import Repository

BASELINE = '4775288'


def new_files(repository: Repository, baseline: str = BASELINE) -> list[str] | None:
    """None where the checkout has no history that holds `baseline`."""

    def git(*arguments: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            ['git', '-C', str(repository.root), *arguments], capture_output=True, text=True, check=False
        )

    if (
        not (repository.root / '.git').exists()
        or (old := git('ls-tree', '-r', '--name-only', baseline)).returncode != 0
    ):
        return None
    exempt = set(old.stdout.splitlines())
    # Commit by commit, because a file that was moved and then rewritten no longer looks like its former self.
    options = ['--find-renames', '--diff-filter=R', '--name-status']
    moves = (
        git('log', '--reverse', '--topo-order', '--format=', *options, f'{baseline}..HEAD').stdout
        + git('diff', *options, 'HEAD').stdout
    )
    for line in filter(None, moves.splitlines()):
        _, source, target = line.split('\t')
        if source in exempt:
            exempt.add(target)
    return [path for path in repository.paths if path not in exempt]

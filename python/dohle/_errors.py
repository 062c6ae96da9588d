"""The package's exceptions."""

import subprocess


class Error(Exception):
    """A process could not be started or controlled, or did not reach a state in time."""


class CommandError(subprocess.CalledProcessError, Error):
    """A command failed. The message includes its output."""

    def __str__(self) -> str:
        return f'{super().__str__()}\n{self.stdout}{self.stderr}'.rstrip()

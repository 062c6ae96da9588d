"""The command `dohle`, which replaces itself with the native program."""

import os
import signal
import sys

from . import Error, binary


def main() -> None:
    # Python ignores these signals, and the program would inherit that.
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    signal.signal(signal.SIGXFSZ, signal.SIG_DFL)
    try:
        program = binary()
        os.environ.pop('DOHLE_BINARY', None)  # It may name this command.
        os.execv(program, [str(program), *sys.argv[1:]])
    except (Error, OSError) as error:
        sys.exit(f'dohle: {error}')


if __name__ == '__main__':
    main()

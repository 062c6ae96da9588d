"""A MariaDB with a binary log for a benchmark, from Debian's package."""

import getpass
import shutil
import subprocess
import time

from .broker import Process

# No disk is measured here.
SETTINGS = [
    '--log-bin=binlog',
    '--binlog-format=ROW',
    '--server-id=1',
    '--sync-binlog=0',
    '--innodb-flush-log-at-trx-commit=0',
    '--bind-address=127.0.0.1',
]
START_S = 120


def is_installed():
    return all(shutil.which(program) for program in ('mariadbd', 'mariadb-install-db', 'mariadb'))


class MariaDb(Process):
    """The user dohle, with the password secret, may do everything."""

    def __init__(self):
        super().__init__('MariaDB')
        self.socket = f'--socket={self.directory / "socket"}'
        self.environment['TMPDIR'] = str(self.directory)
        common = ['--no-defaults', f'--user={getpass.getuser()}', f'--datadir={self.directory / "data"}']
        subprocess.run(
            ['mariadb-install-db', *common, '--auth-root-authentication-method=normal', '--skip-test-db'],
            check=True,
            stdout=self.log,
            stderr=self.log,
            env=self.environment,
        )
        self.spawn(['mariadbd', *common, self.socket, f'--port={self.port}', *SETTINGS])
        end = time.monotonic() + START_S
        while not (self.directory / 'socket').exists():
            if time.monotonic() > end or self.process.poll() is not None:
                raise SystemExit(f'MariaDB did not start:\n{self.end_of_log()}')
            time.sleep(0.1)
        self.sql("create user dohle identified by 'secret'; grant all on *.* to dohle")

    def sql(self, text):
        subprocess.run(['mariadb', '--no-defaults', self.socket, '-u', 'root'], input=text, check=True, text=True)

import subprocess

import dohle
import pytest
from fixtures import requires


@pytest.fixture(scope='module')
@requires('unshare', 'nsenter', 'setpriv', 'runuser', 'useradd', 'ip', 'curl', 'openssl')
def namespaces():
    """A sandbox in which machines can be created."""
    command = ['unshare', '--net', '--mount', 'ip', 'link', 'add', 'zones', 'type', 'bridge']
    attempt = subprocess.run(command, capture_output=True, text=True, check=False)
    if attempt.returncode != 0:
        pytest.skip(f'networks of its own: {attempt.stderr.strip()}')
    with dohle.Sandbox() as sandbox:
        yield sandbox

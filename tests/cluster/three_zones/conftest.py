import subprocess

import dohle
import pytest
from fixtures import WAIT_S, requires

from .zones import Site


@pytest.fixture(scope='session')
@requires('unshare', 'nsenter', 'setpriv', 'runuser', 'useradd', 'ip', 'curl', 'openssl')
def namespaces():
    command = ['unshare', '--net', '--mount', 'ip', 'link', 'add', 'zones', 'type', 'bridge']
    attempt = subprocess.run(command, capture_output=True, text=True, check=False)
    if attempt.returncode != 0:
        pytest.skip(f'networks of its own: {attempt.stderr.strip()}')


@pytest.fixture(
    scope='module',
    params=[
        pytest.param(None, id='build'),
        pytest.param('tarball', marks=[pytest.mark.long, pytest.mark.requires('strip', 'readelf')]),
        pytest.param(
            'deb',
            marks=[
                pytest.mark.long,
                pytest.mark.requires('dpkg-shlibdeps', 'strip', 'apt-get'),
                pytest.mark.builds('dohle_streams_library'),
            ],
        ),
    ],
)
def site(request, namespaces):
    """The manual's cluster with all services, from the program of the build or from a package."""
    with dohle.Sandbox(WAIT_S) as sandbox:
        site = Site(sandbox, request.param)
        site.set_up()
        site.follow('Add services')
        yield site


@pytest.fixture(autouse=True)
def logs_of_services(request):
    """Shown if the test fails."""
    site = request.getfixturevalue('site') if 'site' in request.fixturenames else None
    yield
    for title, log in site.logs().items() if site else ():
        print(f'--- {title}', *log.splitlines()[-15:], sep='\n')

"""The files of the tarball and of `make release`. node/package and node/wheel install the other packages."""

import re
import subprocess
import sys

import pytest
from fixtures import ROOT

pytestmark = [pytest.mark.long, pytest.mark.builds('dohle_streams_library')]

CHECK_LINKS = 'import sys; from tools.tidy import docs, repository; print(*docs.check_links(repository.Repository(sys.argv[1])), sep="\\n", end="")'


def output_of(*command, cwd=ROOT):
    return subprocess.check_output(command, cwd=cwd, text=True)


def assert_has_the_manual(directory):
    def links_to_docs(top):
        return set(re.findall(r'\]\(\w[^)#]*', (top / 'docs/README.md').read_text()))

    assert (directory / 'CHANGELOG.md').read_text()
    assert '](docs/README.md)' in (directory / 'README.md').read_text()
    assert output_of(sys.executable, '-c', CHECK_LINKS, directory) == ''
    assert links_to_docs(directory) == links_to_docs(ROOT)  # Removing them would also make all links resolve.


@pytest.fixture(scope='module')
def release(packager):
    return packager('release.sh')


def test_components_and_their_licences_are_listed(unpacked):
    notices = (unpacked / 'THIRD-PARTY.txt').read_text(errors='replace')
    assert {'glibc', 'openssl', 'curl', 'abseil', 'protobuf', 'rocksdb', 'react'} <= set(
        re.findall(r'(?m)^===== (\S+) ', notices)
    )
    assert 'GNU LESSER GENERAL PUBLIC LICENSE' in notices
    # No library is under the GPL alone, although some come from packages whose programs are.
    assert re.findall(r'(?m)^.* Debian +GPL-[0-9.+]+$', notices) == []


def test_tarball_has_the_manual(unpacked):
    assert_has_the_manual(unpacked)


def test_release_has_checksums(release):
    assert output_of('sha256sum', '--check', 'SHA256SUMS', cwd=release).count(': OK\n') == 9


def test_program_links_with_the_archive_of_the_libraries(release, tmp_path):
    output_of('tar', '-xf', *release.glob('libdohle-*.tar.xz'), '--strip-components=1', cwd=tmp_path)
    flags = output_of(
        'env', f'PKG_CONFIG_PATH={tmp_path}/lib/pkgconfig', 'pkg-config', '--cflags', '--libs', 'dohle-streams'
    )
    output_of('g++', '-std=c++20', 'share/doc/dohle/examples/produce.cc', *flags.split(), cwd=tmp_path)


def test_streams_package_depends_on_its_rocksdb(release):
    major, minor = map(int, output_of('dpkg-query', '-Wf', '${Version}', 'librocksdb-dev').split('.')[:2])
    depends = output_of('dpkg-deb', '--field', *release.glob('libdohle-streams-dev_*.deb'), 'Depends')
    assert f'librocksdb-dev (>= {major}.{minor}), librocksdb-dev (<< {major}.{minor + 1}~)' in depends


def test_release_has_the_tarball_and_its_notices(release, unpacked, tmp_path):
    output_of('tar', '-xf', *release.glob('*.tar.gz'), cwd=tmp_path)
    output_of('diff', '--recursive', '--brief', tmp_path / unpacked.name, unpacked)
    output_of('cmp', release / 'THIRD-PARTY.txt', unpacked / 'THIRD-PARTY.txt')


def test_symbols_belong_to_the_binary(release, unpacked):
    def build_id(file):
        return re.search(r'Build ID: \w+', output_of('readelf', '-n', file))[0]

    [symbols] = release.glob('*.debug')
    assert build_id(symbols) == build_id(unpacked / 'lib/dohle')
    assert ' main\n' in output_of('nm', symbols)


def test_debian_package_has_the_manual(release, tmp_path):
    output_of('dpkg-deb', '--extract', *release.glob('dohle_*.deb'), tmp_path)
    assert_has_the_manual(tmp_path / 'usr/share/doc/dohle')

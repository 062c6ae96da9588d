"""packages.sh against a mock of Debian's tools, in which installing a package starts its service unless policy-rc.d forbids it."""

import pathlib
import shutil
import subprocess
import tempfile
import unittest

HERE = pathlib.Path(__file__).resolve().parent
MOCKS = {
    'cmake': 'echo "cmake version 4.10.0"',
    'node': 'echo v26.0.0',
    'python3': 'echo "Python 3.14.0"',
    'id': 'echo "${USER_ID:-0}"',
    'dpkg-query': '[ "$1" = -W ] && exec cat "$DOHLE_SYSTEM_ROOT/installed"; printf "%s\\n" "/lib/systemd/system/$2.service" "/usr/bin/$2"',
    'apt-cache': 'case $2 in unknown) ;; obsolete) echo "  Candidate: (none)" ;; *) echo "  Candidate: 1.0" ;; esac',
    'systemctl': 'cd "$DOHLE_SYSTEM_ROOT"; [ "$1" = stop ] && folder=running || folder=enabled; rm -f "$folder/${2%.service}"',
    'dpkg': """
        cd "$DOHLE_SYSTEM_ROOT"
        for package in $(sed -n 's/^unpacked //p' installed); do
          : >"enabled/$package"
          if [ ! -x usr/sbin/policy-rc.d ] || usr/sbin/policy-rc.d "$package" start; then echo "$package" >>started; : >"running/$package"; fi
        done
        sed -i 's/^unpacked/installed/' installed""",
    'apt-get': """
        cd "$DOHLE_SYSTEM_ROOT"
        case "$*" in *" install "*) ;; *) echo "installed added-meanwhile" >>installed; : >enabled/added-meanwhile; exit 0 ;; esac
        for package in $(echo "$*" | sed 's/.*--no-install-recommends//'); do
          [ "$package" != unknown ] || { echo "E: Unable to locate package $package"; exit 100; }
          case "$package $*" in conflicting*--no-remove*) printf 'The following packages will be REMOVED:\\n  own-server\\nE: disabled\\n'; exit 100 ;; esac
          [ "$package" != unreachable ] || { echo "E: Failed to fetch $package"; exit 100; }
          printf 'Selecting previously unselected package %s.\\r\\n' "$package"
          echo "unpacked $package" >>installed
        done
        dpkg --configure --pending""",
}


class Packages(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.root = pathlib.Path(folder.name)
        for name in ('bin', 'usr/sbin', 'enabled', 'running'):
            (self.root / name).mkdir(parents=True)
        for name in (
            'cat',
            'chmod',
            'cut',
            'env',
            'flock',
            'grep',
            'mktemp',
            'rm',
            'sed',
            'sort',
            'tee',
            'tr',
            'dirname',
            'xargs',
            'echo',
        ):
            (self.root / 'bin' / name).symlink_to(shutil.which(name))
        for name, text in MOCKS.items():
            self.program(f'bin/{name}', text)
        (self.root / 'installed').write_text('installed own-server\nconfig-files removed\n')

    def program(self, name, text):
        (self.root / name).write_text(f'#!/bin/sh\n{text}\n')
        (self.root / name).chmod(0o755)

    def install(self, *packages, user_id=0):
        (self.root / 'list').write_text(''.join(f'{line}\n' for line in ('# a comment', *packages)))
        return self.run_script('packages.sh', self.root / 'list', user_id=user_id)

    def run_script(self, name, *arguments, user_id=0):
        return subprocess.run(
            [HERE / name, *arguments],
            capture_output=True,
            text=True,
            check=False,
            env={
                'PATH': f'{self.root}/bin',
                'DOHLE_SYSTEM_ROOT': str(self.root),
                'USER_ID': str(user_id),
                'TMPDIR': str(self.root),
            },
        )

    def services(self):
        return [f'{state}/{path.name}' for state in ('enabled', 'running') for path in (self.root / state).iterdir()]

    def assert_fails_with_one_line(self, ran, text, status=1):
        self.assertEqual((ran.returncode, len(ran.stderr.splitlines())), (status, 1), ran.stderr)
        self.assertIn(text, ran.stderr)

    def test_new_services_are_neither_started_nor_enabled(self):
        ran = self.install('own-server', 'server', 'removed', 'sed:not-needed', 'absent:needed')
        self.assertEqual(
            (ran.returncode, ran.stdout), (0, 'Installing Debian packages: needed removed server\n'), ran.stderr
        )
        self.assertFalse((self.root / 'started').exists())
        self.assertEqual(self.services(), ['enabled/added-meanwhile'])
        self.assertFalse((self.root / 'usr/sbin/policy-rc.d').exists())

    def test_installed_or_first_available_alternative_is_taken(self):
        ran = self.install('other|own-server', 'unknown|obsolete|new|newer')
        self.assertEqual((ran.returncode, ran.stdout), (0, 'Installing Debian packages: new\n'), ran.stderr)
        self.assertEqual(self.install('unknown|obsolete|new|newer').stdout, '')

    def test_outdated_and_absent_tools_are_named_before_anything_is_installed(self):
        self.assertEqual(self.install('cmake>=4.4', 'node>=26', 'python3>=3.14.0').returncode, 0)
        ran = self.install('absent>=1', 'cmake>=4.11', 'node>=26', 'server')
        self.assert_fails_with_one_line(ran, 'lacks absent>=1 cmake>=4.11: install the tools', status=3)
        self.assertNotIn('server\n', (self.root / 'installed').read_text().replace('own-server', ''))

    def test_make_run_needs_a_container_only_if_the_sources_lack_a_package(self):
        command = ('native_or_container.sh', 'echo', 'native')
        self.program('bin/apt-get', 'exit 0')
        self.assertRegex(self.run_script(*command).stdout, '^Installing .*\nnative\n$')
        self.program('bin/apt-get', 'echo "E: Failed to fetch clang-22"; exit 100')
        self.assert_fails_with_one_line(self.run_script(*command), 'Failed to fetch clang-22')
        self.program('bin/apt-get', 'echo "E: Unable to locate package clang-22"; exit 100')
        self.assert_fails_with_one_line(
            self.run_script(*command), 'lack clang-22, so Dohle runs in a container: install Docker or Podman'
        )

    def test_policy_of_the_administrator_stays_and_what_it_starts_is_stopped(self):
        self.program('usr/sbin/policy-rc.d', 'exit 0')
        self.assertEqual(self.install('server').returncode, 0)
        self.assertEqual((self.root / 'started').read_text(), 'server\n')
        self.assertEqual(self.services(), ['enabled/added-meanwhile'])
        self.assertIn('exit 0', (self.root / 'usr/sbin/policy-rc.d').read_text())

    def test_failed_installation_leaves_no_service_to_start_later(self):
        self.assertEqual(self.install('server', 'unreachable').returncode, 1)
        self.assertNotIn('unpacked', (self.root / 'installed').read_text())
        self.assertFalse((self.root / 'started').exists())
        self.assertEqual(self.services(), ['enabled/added-meanwhile'])

    def test_package_of_the_user_is_not_removed(self):
        self.assert_fails_with_one_line(self.install('conflicting'), 'would remove own-server:')

    def test_service_of_the_user_with_the_same_name_keeps_running(self):
        (self.root / 'etc/systemd/system').mkdir(parents=True)
        for name in ('etc/systemd/system/server.service', 'running/server'):
            (self.root / name).touch()
        self.assertEqual(self.install('server').returncode, 0)
        self.assertIn('running/server', self.services())

    def test_package_that_the_user_left_unconfigured_keeps_its_service(self):
        self.program('bin/apt-get', 'exit 0')
        (self.root / 'installed').write_text('half-configured server\n')
        (self.root / 'running/server').touch()
        self.assertEqual(self.install('server').returncode, 0)
        self.assertEqual(self.services(), ['running/server'])

    def test_installed_packages_need_no_root(self):
        self.assertEqual(self.install('own-server', user_id=1000).returncode, 0)

    def test_machine_without_root_gets_one_sentence(self):
        self.assert_fails_with_one_line(self.install('server', user_id=1000), 'Installing server needs root')
        self.program('bin/sudo', 'exit 1')
        self.assert_fails_with_one_line(self.install('server', user_id=1000), 'ask an administrator')

    def test_machine_without_a_package_gets_one_sentence(self):
        self.assert_fails_with_one_line(self.install('unknown'), 'lack unknown', status=3)
        self.assert_fails_with_one_line(self.install('unknown|obsolete'), 'lack unknown', status=3)
        self.assert_fails_with_one_line(self.install('unreachable'), 'Failed to fetch unreachable')
        self.assertFalse((self.root / 'usr/sbin/policy-rc.d').exists())
        (self.root / 'bin/apt-get').unlink()
        self.assert_fails_with_one_line(self.install('server'), 'build on Debian 12', status=3)

    def test_make_test_installs_no_server(self):
        planned = subprocess.run(
            ['make', '--dry-run', 'test'], cwd=HERE.parents[1], capture_output=True, text=True, check=True
        ).stdout
        lists = [HERE.parents[1] / word for word in planned.split() if word.endswith('.txt')]
        packages = {package.rpartition(':')[2] for path in lists for package in path.read_text().splitlines()}
        self.assertIn('kcat', packages)
        self.assertFalse(
            packages
            & {
                'postgresql',
                'mariadb-server-core',
                'krb5-kdc',
                'prometheus',
                'chromium',
                'clang-tidy-22',
                'libclang-rt-22-dev',
                'valgrind',
            }
        )

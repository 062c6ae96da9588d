"""`make run` on a system without apt, Python or GNU tools, with stand-ins for Docker and Podman."""

import os
import pathlib
import shutil
import signal
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
ENGINE = """#!/bin/sh
echo "${0##*/} $*" >>"$CALLS"
case "${0##*/} $1" in
  "$FAILS") exit 1 ;;
  *create) echo 0123456789abcdef ;;
  *inspect) echo false ;;
  *wait) echo "${BROKER_STATUS:-0}" ;;
  *logs) echo "log of the broker"; while [ -n "$SERVES" ] && [ ! -e "$CALLS.stopped" ]; do sleep 0.05; done ;;
  *stop) : >"$CALLS.stopped" ;;
esac
"""


class RunContainer(unittest.TestCase):
    def start(self, *engines, **variables):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ('dirname', 'make', 'sleep'):
            (folder / name).symlink_to(shutil.which(name))
        for name in engines:
            (folder / name).write_text(ENGINE)
            (folder / name).chmod(0o755)
        self.calls = folder / 'calls'
        self.calls.touch()
        return subprocess.Popen(
            ['make', 'run'],
            cwd=ROOT,
            env={'PATH': str(folder), 'CALLS': str(self.calls), **variables},
            text=True,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            start_new_session=True,
            preexec_fn=lambda: [signal.signal(number, signal.SIG_DFL) for number in (signal.SIGINT, signal.SIGHUP)],
        )

    def make_run(self, *engines, **variables):
        process = self.start(*engines, **variables)
        output = process.communicate(timeout=120)[0]
        return process.returncode, [line for line in output.splitlines() if not line.startswith('make:')]

    def called(self, verb):
        return [words for words in map(str.split, self.calls.read_text().splitlines()) if words[1] == verb]

    def test_first_working_engine_serves_on_loopback(self):
        both = ['docker', 'podman']
        for engines, fails, chosen in (
            (both, '', 'docker'),
            (['podman'], '', 'podman'),
            (both, 'docker info', 'podman'),
            (both, 'docker buildx', 'podman'),
        ):
            with self.subTest(engines=engines, fails=fails):
                status, lines = self.make_run(*engines, FAILS=fails, JOBS='3')
                self.assertEqual(status, 0, lines)
                self.assertIn('JOBS=3', self.called('build')[0])
                [create] = self.called('create')
                self.assertEqual(create[0], chosen)
                self.assertEqual(
                    [port for flag, port in zip(create, create[1:]) if flag == '--publish'],
                    [f'127.0.0.1:{port}:{port}' for port in (9092, 8081, 8082, 8083, 9000)],
                )

    def test_machine_without_a_working_engine_gets_one_sentence(self):
        for engines, fails, advice in (
            ([], '', 'install Docker or Podman'),
            (['podman'], 'podman info', 'start podman'),
            (['docker'], 'docker buildx', 'buildx'),
        ):
            with self.subTest(advice):
                status, [line] = self.make_run(*engines, FAILS=fails)
                self.assertNotEqual(status, 0)
                self.assertRegex(line, f'^This machine has no apt-get, [^.]*{advice}[^.]*\\.$')

    def test_failure_is_reported_and_leaves_no_container(self):
        for variables in (
            *({'FAILS': f'docker {verb}'} for verb in ('build', 'start', 'exec')),
            {'BROKER_STATUS': '1'},
        ):
            with self.subTest(variables):
                self.assertNotEqual(self.make_run('docker', **variables)[0], 0)
                self.assertEqual(len(self.called('rm')), len(self.called('create')))

    def test_interrupt_or_closed_terminal_stops_the_container(self):
        for number in (signal.SIGINT, signal.SIGHUP):
            with self.subTest(number):
                process = self.start('docker', SERVES='1')
                self.assertTrue(any(line.startswith('Serving on') for line in process.stdout))
                os.killpg(process.pid, number)
                process.communicate(timeout=120)
                self.assertEqual([words[-1] for words in self.called('stop') + self.called('rm')], ['0123456789ab'] * 2)

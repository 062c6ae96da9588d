import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

import build

GIB = 1 << 30


class Memory(unittest.TestCase):
    def available(self, **limits):
        with tempfile.TemporaryDirectory() as folder:
            files = {
                'proc/meminfo': f'MemTotal: {16 << 20} kB\nMemAvailable:    {6 << 20} kB\nSwapFree:   {2 << 20} kB\n'
            }
            files.update({f'sys/fs/cgroup/{name}': f'{limit}\n' for name, limit in limits.items()})
            for name, text in files.items():
                pathlib.Path(folder, name).parent.mkdir(parents=True, exist_ok=True)
                pathlib.Path(folder, name).write_text(text)
            return build.available_memory(pathlib.Path(folder))

    def test_lower_limit_of_a_container_counts(self):
        self.assertEqual(self.available(), 8 * GIB)
        self.assertEqual(self.available(**{'memory.max': 'max'}), 8 * GIB)
        self.assertEqual(self.available(**{'memory.max': GIB}), GIB)
        self.assertEqual(self.available(**{'memory/memory.limit_in_bytes': 2 * GIB}), 2 * GIB)

    def test_compilers_fit_the_cores_and_the_memory(self):
        self.assertEqual(build.jobs_for(2, 24 * GIB, True), 2)
        self.assertEqual(build.jobs_for(64, 3 * build.MEMORY_PER_JOB + 1, True), 3)

    def test_too_little_memory_gets_one_sentence(self):
        with self.assertRaisesRegex(SystemExit, r'^[^.\n]*only 512 MiB[^.\n]*add memory[^.\n]*\.$'):
            build.jobs_for(2, GIB // 2, True)
        self.assertEqual(build.jobs_for(2, GIB // 2, False), 1)


class Permissions(unittest.TestCase):
    def test_build_directory_of_another_user_gets_a_remedy(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        os.chmod(folder, 0o555)
        program = f'import build, os, pathlib; os.setuid(os.getuid() or 65534); build.lock(pathlib.Path({folder!r}, "release"))'
        result = subprocess.run(
            [sys.executable, '-B', '-c', program], cwd=build.ROOT / 'tools/dev', capture_output=True, text=True
        )
        self.assertEqual(result.returncode, 1)
        self.assertRegex(result.stderr, r'^.* is not writable.*sudo chown -R .*$')


class Output(unittest.TestCase):
    def test_progress_is_shown_during_a_long_step(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / 'build.ninja').write_text(
            'rule wait\n  command = timeout 60 sh -c "until [ -e seen ]; do sleep 0.05; done"\nbuild step: wait\n'
        )
        program = f'import build, pathlib, sys; build.PROGRESS_EVERY_S = 0.05; sys.exit(build.run_ninja(pathlib.Path({str(folder)!r}), ["step"], 1))'
        with subprocess.Popen(
            [sys.executable, '-B', '-c', program], cwd=build.ROOT / 'tools/dev', stdout=subprocess.PIPE, text=True
        ) as running:
            first_line = running.stdout.readline()
            (folder / 'seen').touch()
            running.communicate()
        self.assertEqual((first_line, running.returncode), ('Building: no step has finished yet\n', 0))

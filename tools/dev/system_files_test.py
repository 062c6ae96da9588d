"""The build notices an upgraded header or compiler, although its date is older than the objects'."""

import os
import pathlib
import subprocess
import tempfile
import time
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROJECT = f"""
cmake_minimum_required(VERSION 4.4)
project(sample CXX)
set(DOHLE_PROFILE off CACHE STRING "")
include({ROOT}/cmake/CompilerSettings.cmake)
include({ROOT}/cmake/SystemFiles.cmake)
add_executable(precompiled main.cc)
target_precompile_headers(precompiled PRIVATE <system_value.h>)
target_compile_options(precompiled PRIVATE "SHELL:-Xclang -fno-pch-timestamp")
add_executable(plain main.cc)
"""


class SystemFiles(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.root = pathlib.Path(folder.name)
        (self.root / 'include').mkdir()
        (self.root / 'source').mkdir()
        (self.root / 'source/CMakeLists.txt').write_text(PROJECT)
        (self.root / 'source/main.cc').write_text(
            '#include <system_value.h>\nint main() { return FROM_HEADER + FROM_COMPILER; }\n'
        )
        self.installed = 0
        self.install_header(1)
        self.install_compiler(10)
        self.run_command(
            'cmake', '-G', 'Ninja', '-S', 'source', '-B', 'build', f'-DCMAKE_CXX_COMPILER={self.root}/compiler'
        )
        self.assertEqual(self.results(), [11, 11])

    def install(self, name, text):
        """As dpkg does: by renaming a file with the date of its package."""
        new = self.root / 'new'
        new.write_text(text)
        new.chmod(0o755)
        self.installed += 1
        os.utime(new, (time.time() - 86400 + self.installed,) * 2)
        new.rename(self.root / name)

    def install_header(self, value):
        self.install('include/system_value.h', f'#pragma once\n#define FROM_HEADER {value}\n')

    def install_compiler(self, value):
        self.install(
            'compiler', f'#!/bin/sh\nexec clang++-22 -isystem {self.root}/include -DFROM_COMPILER={value} "$@"\n'
        )

    def run_command(self, *command):
        ran = subprocess.run(
            command,
            cwd=self.root,
            env=dict(os.environ, CCACHE_DIR=str(self.root / 'ccache')),
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )
        self.assertEqual(ran.returncode, 0, ran.stdout)
        return ran.stdout

    def build(self):
        return self.run_command('cmake', '--build', 'build', '--target', 'precompiled', 'plain')

    def results(self):
        self.build()
        return [
            subprocess.run([self.root / 'build' / name], check=False).returncode for name in ('precompiled', 'plain')
        ]

    def test_upgraded_header_or_compiler_is_used_by_the_next_build(self):
        self.install_header(2)
        self.assertEqual(self.results(), [12, 12])
        self.install_compiler(20)
        self.assertEqual(self.results(), [22, 22])
        self.assertNotIn('Building', self.build())

    def test_new_package_rebuilds_nothing_until_it_is_upgraded(self):
        self.install('include/other.h', '')
        self.assertNotIn('Building', self.build())
        self.install('include/other.h', '// upgraded')
        self.assertIn('other.h has changed', self.build())

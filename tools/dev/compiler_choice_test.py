"""CMake without a preset chooses Clang or names it, and our flags work with each generator."""

import os
import pathlib
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROJECT = f"""
cmake_minimum_required(VERSION 3.25)
include({ROOT}/cmake/ChooseCompiler.cmake)
project(sample CXX)
dohle_check_compiler()
include({ROOT}/cmake/CompilerSettings.cmake)
include({ROOT}/cmake/SystemFiles.cmake)
add_subdirectory(module)
"""


class CompilerChoice(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def cmake(self, *arguments, status=0, **variables):
        ran = subprocess.run(
            ['cmake', *arguments],
            cwd=self.root,
            env={'PATH': os.environ['PATH'], 'CCACHE_DIR': str(self.root / 'ccache'), **variables},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )
        self.assertEqual(ran.returncode, status, ran.stdout)
        return ' '.join(ran.stdout.split())

    def test_makefiles_build_once_and_a_warning_is_no_error(self):
        (self.root / 'CMakeLists.txt').write_text(PROJECT)
        (self.root / 'module').mkdir()
        (self.root / 'module/CMakeLists.txt').write_text('add_executable(program main.cc)\n')
        (self.root / 'module/main.cc').write_text('int main() { int unused = __clang_major__; }\n')
        self.cmake('-B', 'build', '-G', 'Unix Makefiles')
        self.assertIn('warning: unused variable', self.cmake('--build', 'build'))
        self.assertNotIn('Building', self.cmake('--build', 'build'))
        self.cmake('-B', 'build', '-DDOHLE_WERROR=ON')
        self.assertIn('error: unused variable', self.cmake('--build', 'build', status=2))

    def test_gcc_is_rejected(self):
        self.assertRegex(self.cmake('-S', ROOT, '-B', 'build', status=1, CXX='g++'), r'needs Clang 19 .*g\+\+ is GNU')

    def test_old_clang_is_not_chosen(self):
        (self.root / 'clang++').write_text('#!/bin/sh\necho 14.0.6\n')
        (self.root / 'clang++').chmod(0o755)
        output = self.cmake(
            '-S',
            ROOT,
            '-B',
            'build',
            '-DCMAKE_FIND_USE_SYSTEM_ENVIRONMENT_PATH=OFF',
            f'-DCMAKE_PROGRAM_PATH={self.root}',
            status=1,
        )
        self.assertRegex(output, 'needs Clang 19 .*none is on the path')

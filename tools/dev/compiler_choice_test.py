"""CMake without a preset chooses a compiler or names the required ones, and our flags work with each generator."""

import os
import pathlib
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROJECT = f"""
cmake_minimum_required(VERSION 4.4)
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

    def test_old_gcc_is_rejected(self):
        (self.root / 'g++').write_text('#!/bin/sh\nexec g++ -U__GNUC__ -D__GNUC__=15 "$@"\n')
        (self.root / 'g++').chmod(0o755)
        output = self.cmake('-S', ROOT, '-B', 'build', status=1, CXX=str(self.root / 'g++'))
        self.assertRegex(output, r'needs at least GCC 16 or Clang 22, but .*g\+\+ is GNU 15')

    def test_old_clang_is_not_chosen(self):
        (self.root / 'CMakeLists.txt').write_text(
            f'cmake_minimum_required(VERSION 4.4)\ninclude({ROOT}/cmake/ChooseCompiler.cmake)\n'
            'message(FATAL_ERROR "chosen: <${CMAKE_CXX_COMPILER}>")\nproject(sample NONE)\n'
        )
        clang = self.root / 'clang++'
        for version, chosen in (('21.1.0', ''), ('22.1.0', clang)):
            clang.write_text(f'#!/bin/sh\necho {version}\n')
            clang.chmod(0o755)
            only_here = ['-DCMAKE_FIND_USE_SYSTEM_ENVIRONMENT_PATH=OFF', f'-DCMAKE_PROGRAM_PATH={self.root}']
            self.assertIn(f'chosen: <{chosen}>', self.cmake('-B', 'build', *only_here, status=1))

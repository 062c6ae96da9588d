"""A finding planted in a new file fails the lint; the same finding in an old file does not."""

import contextlib
import io
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest
import unittest.mock

from . import linters
from .new_files import new_files
from .repository import Repository

ROOT = pathlib.Path(__file__).resolve().parents[2]
CLEAN = 'int twice(int number) { return 2 * number; }\n'
DIVIDES = 'inline double half(int number) { return 1.5 * (number / 2); }\n'


class Linters(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.enterContext(unittest.mock.patch.dict(os.environ, XDG_CACHE_HOME=f'{folder.name}/cache'))
        self.root = pathlib.Path(folder.name, 'checkout')
        self.root.mkdir()
        for name in ('.clang-tidy', '.clang-format', '.shellcheckrc', '.gitignore'):
            shutil.copy(ROOT / name, self.root)
        self.git('init')
        self.write({'src/base/old.cc': DIVIDES + 'int   ugly ;\n', 'old.sh': '#!/bin/sh\ncd $1\n'})
        self.baseline = self.commit()

    def git(self, *arguments):
        return subprocess.run(
            ['git', '-c', 'user.name=test', '-c', 'user.email=test@example.com', *arguments],
            cwd=self.root,
            check=True,
            capture_output=True,
            text=True,
        ).stdout.strip()

    def commit(self):
        self.git('add', '-A')
        self.git('commit', '-m', 'change')
        return self.git('rev-parse', 'HEAD')

    def write(self, files):
        for path, text in files.items():
            (self.root / path).parent.mkdir(parents=True, exist_ok=True)
            (self.root / path).write_text(text)

    def findings(self, flags=''):
        commands = [
            {
                'directory': str(self.root / 'build'),
                'file': str(source),
                'command': f'clang++ -std=c++2b {flags} -o CMakeFiles/dohle_base.dir/{source.name}.o -c {source.name}',
            }
            for source in self.root.glob('src/*/*.cc')
        ]
        self.write({'build/compile_commands.json': json.dumps(commands)})
        repository = Repository(self.root)
        paths = new_files(repository, self.baseline)
        with contextlib.redirect_stdout(io.StringIO()) as output:
            found = (
                linters.clang_format(repository, paths)
                + linters.shellcheck(repository, paths)
                + linters.clang_tidy(repository, paths, self.root / 'build')
            )
        self.progress = output.getvalue()
        return {(finding.path, finding.rule) for finding in found}

    def before_clang_tidy(self, command):
        """Runs the shell command each time that clang-tidy starts."""
        wrapper = self.root.parent / linters.CLANG_TIDY
        wrapper.write_text(f'#!/bin/sh\n{command}\nexec {shutil.which(linters.CLANG_TIDY)} "$@"\n')
        wrapper.chmod(0o755)
        self.enterContext(unittest.mock.patch.dict(os.environ, PATH=f'{wrapper.parent}:{os.environ["PATH"]}'))

    def test_clean_new_files_and_old_files_pass(self):
        self.write({'src/base/new.cc': CLEAN, 'new.sh': '#!/bin/sh\necho "$1"\n'})
        self.assertEqual(self.findings(), set())

    def test_finding_in_a_new_source_fails_alone_and_in_a_batch(self):
        self.write({'src/base/new_test.cc': DIVIDES})
        self.assertEqual(self.findings(), {('src/base/new_test.cc', 'clang-tidy')})
        self.write({'src/base/neighbour.cc': CLEAN})
        self.assertEqual(self.findings(), {('src/base/new_test.cc', 'clang-tidy')})

    def test_finding_in_a_new_header_of_an_old_source_fails(self):
        self.write(
            {'src/base/new.h': DIVIDES.replace('half', 'other'), 'src/base/old.cc': '#include "new.h"\n' + DIVIDES}
        )
        self.assertEqual(self.findings(), {('src/base/new.h', 'clang-tidy')})

    def test_finding_in_a_new_instance_of_an_old_template_fails(self):
        body = '{ return 1.5 * (number / 2); }'
        old = 'template <typename T>\nstruct Old;\ntemplate <typename T>\ndouble old(T number);\n'
        self.write({'src/base/old.h': old})
        self.baseline = self.commit()
        for new in (
            f'template <typename T>\nstruct Old<T*> {{\n  static double half(T number) {body}\n}};\ndouble use() {{ return Old<int*>::half(1); }}\n',
            f'template <typename T>\ndouble old(T number) {body}\ndouble use() {{ return old(1); }}\n',
        ):
            self.write({'src/base/new.cc': '#include "old.h"\n' + new})
            self.assertIn(('src/base/new.cc', 'clang-tidy'), self.findings())

    def test_unformatted_source_and_unquoted_variable_fail(self):
        self.write({'src/base/new.cc': CLEAN.replace('2 * ', '2*'), 'tests/compat/x/run': '#!/bin/bash\necho $1\n'})
        self.assertEqual(self.findings(), {('src/base/new.cc', 'format'), ('tests/compat/x/run', 'shell')})

    def test_moved_file_stays_exempt_when_it_is_rewritten(self):
        self.git('mv', 'src/base/old.cc', 'src/base/moved.cc')
        self.commit()
        self.write({'src/base/moved.cc': 'int   quite_different ;\n'})
        self.assertEqual(self.findings(), set())

    def test_batch_that_has_passed_in_another_checkout_is_not_checked_again(self):
        self.write({'src/base/new.cc': CLEAN, 'src/base/neighbour.cc': CLEAN.replace('twice', 'double_of')})
        self.assertEqual(self.findings(), set())
        self.root = self.root.rename(self.root.with_name('another checkout'))
        self.assertEqual(self.findings(), set())
        self.assertIn('checking 0 batches; 1 others', self.progress)

    def test_batch_is_checked_again_after_a_change_of_any_input(self):
        self.write({'src/base/old.h': 'using Number = double;\n'})
        self.baseline = self.commit()
        passing = {
            'src/base/old.h': 'using Number = double;\n',
            '.clang-tidy': (ROOT / '.clang-tidy').read_text(),
            'src/base/new.cc': f'#include "old.h"\n{DIVIDES.replace("int ", "Number ")}// NOLINTNEXTLINE\n{DIVIDES.replace("half", "other")}',
        }
        self.write(passing)
        self.assertEqual(self.findings(), set())
        for path, before, after in (
            ('src/base/old.h', 'double', 'int'),
            ('src/base/new.cc', 'NOLINTNEXTLINE', 'A comment'),
            ('.clang-tidy', 'modernize-use-override', 'modernize-use-trailing-return-type'),
        ):
            self.write(passing | {path: passing[path].replace(before, after)})
            for _ in range(2):  # A finding is not remembered as a pass.
                self.assertEqual(self.findings(), {('src/base/new.cc', 'clang-tidy')}, path)

    def test_batch_is_checked_again_when_one_of_its_files_is_no_longer_exempt(self):
        before_the_header = self.baseline
        self.write({'src/base/divides.h': DIVIDES})
        self.baseline = self.commit()
        self.write({'src/base/new.cc': '#include "divides.h"\n'})
        self.assertEqual(self.findings(), set())
        self.baseline = before_the_header
        self.assertEqual(self.findings(), {('src/base/divides.h', 'clang-tidy')})

    def test_batch_is_checked_again_with_other_flags(self):
        self.write({'src/base/new.cc': f'#ifdef HALF\n{DIVIDES}#endif\n'})
        self.assertEqual(self.findings(), set())
        self.assertEqual(self.findings('-DHALF'), {('src/base/new.cc', 'clang-tidy')})

    def test_batch_is_checked_again_after_clang_tidy_was_killed(self):
        self.write({'src/base/new.cc': DIVIDES})
        self.before_clang_tidy('mkdir ../killed && kill -9 $$')
        self.assertEqual(self.findings(), {('.', 'clang-tidy')})
        self.assertEqual(self.findings(), {('src/base/new.cc', 'clang-tidy')})

    def test_edit_during_the_run_does_not_pass_the_earlier_text(self):
        original = {'src/base/new.cc': DIVIDES, '.clang-tidy': (ROOT / '.clang-tidy').read_text()}
        self.before_clang_tidy('sh ../edit')
        for edit in (': >src/base/new.cc', 'sed -i s/bugprone-/other-/ .clang-tidy'):
            self.write(original | {'../edit': edit})
            self.findings()
            self.write(original | {'../edit': ''})
            self.assertEqual(self.findings(), {('src/base/new.cc', 'clang-tidy')}, edit)

"""plant.py applies an edit only where it matches once, and names the bug otherwise."""

import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

from tests.scenarios.planted import plant

SOURCE = 'void flush() {\n  if (dirty &&\n      open) sync();\n  resync();\n}\n'
SWITCH = '::dohle::is_planted("log.not_synced")'


def bug(*edit, name='log.not_synced', file='src/log.cc'):
    return '\n'.join(
        [
            f'bug {name}',
            'about The log is not synced.',
            'checkers C1 C4',
            'scenarios power kill',
            f'file {file}',
            *edit,
            '',
        ]
    )


class Plant(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.root = pathlib.Path(folder.name)
        (self.root / 'src').mkdir()
        self.source, self.copy = self.root / 'src/log.cc', self.root / 'out/src/log.cc'
        self.source.write_text(SOURCE)

    def run_tool(self, *bugs):
        (self.root / 'bugs.txt').write_text('\n'.join(bugs))
        return subprocess.run(
            [sys.executable, plant.__file__, '--root', self.root, '--out', self.root / 'out', self.root / 'bugs.txt'],
            capture_output=True,
            text=True,
            check=False,
        )

    def planted(self, *bugs):
        result = self.run_tool(*bugs)
        self.assertEqual(result.returncode, 0, result.stderr)
        return self.copy.read_text().removeprefix(plant.PROLOGUE)

    def error(self, *bugs):
        result = self.run_tool(*bugs)
        self.assertEqual(result.returncode, 1)
        self.assertFalse(self.copy.exists())
        return result.stderr

    def test_replace_matches_whole_words_only(self):
        self.assertEqual(
            self.planted(bug('find sync();', 'replace if (!PLANTED) sync();')),
            SOURCE.replace(' sync();', f' if (!{SWITCH}) sync();'),
        )
        self.assertEqual(self.source.read_text(), SOURCE)

    def test_lines_are_inserted_around_a_match_that_spans_lines(self):
        text = self.planted(
            bug('find dirty && open', 'before if (PLANTED) {', 'before return; }', 'find dirty&&open', 'after done();')
        )
        self.assertEqual(
            text,
            f'void flush() {{\nif ({SWITCH}) {{\nreturn; }}\n  if (dirty &&\n      open) sync();\ndone();\n  resync();\n}}\n',
        )

    def test_errors_name_each_bug_and_its_file(self):
        errors = self.error(
            bug('find close();', 'before PLANTED;', name='none'),
            bug('find ();', 'before PLANTED;', name='two'),
            bug('find sync();', 'before PLANTED;', name='moved', file='src/old.cc'),
        ).splitlines()
        self.assertRegex(errors[0], r'bugs.txt:6: none: .* src/log.cc, but matches 0 times')
        self.assertRegex(errors[1], r'two: .* src/log.cc, but matches 2 times')
        self.assertRegex(errors[2], r'moved: src/old.cc does not exist')

    def test_names_are_valid_and_unique(self):
        edit = ('find dirty', 'before PLANTED;')
        self.assertIn('log.not_synced: another bug has this name', self.error(bug(*edit), bug(*edit)))
        self.assertIn('not a valid name', self.error(bug(*edit, name='a"b')))

    def test_incomplete_bugs_are_rejected(self):
        self.assertIn('no edit tests PLANTED', self.error(bug('find dirty', 'replace false')))
        self.assertIn('`find` needs', self.error(bug('find dirty')))
        self.assertIn('unexpected `after`', self.error(bug('find dirty', 'before PLANTED;', 'after x;')))
        self.assertIn('are required', self.error(bug('find dirty', 'before PLANTED;').replace('checkers C1 C4\n', '')))

    def test_header_next_to_the_source_is_named_by_its_path(self):
        (self.root / 'src/log.h').touch()
        self.source.write_text('#include "log.h"\n#include "other/file.h"\n' + SOURCE)
        self.assertTrue(
            self.planted(bug('find dirty', 'before PLANTED;')).startswith(
                '#include "src/log.h"\n#include "other/file.h"\n'
            )
        )

    def test_copy_is_rewritten_only_when_it_changes(self):
        entry = bug('find dirty', 'before PLANTED;')
        self.planted(entry)
        os.utime(self.copy, (1, 1))
        self.planted(entry)
        self.assertEqual(self.copy.stat().st_mtime, 1)
        self.source.write_text(SOURCE + 'int added;\n')
        self.assertIn('int added;', self.planted(entry))

    def test_all_bugs_of_the_project_apply(self):
        self.assertTrue(plant.planted_copies(plant.HERE.parents[2], plant.load()))

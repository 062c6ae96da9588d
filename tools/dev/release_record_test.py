"""Only a complete run of a commit's own code counts as a pass of that commit."""

import itertools
import re
import unittest

from release_record import Tree, has_skips, is_proven, judge, must_run, settings_in, table

TREE, OTHER = Tree('a' * 40, False, 1), Tree('b' * 40, False, 2)
DIRTY, EDITED = Tree(TREE.commit, True, 1), Tree(TREE.commit, False, 3)
COMPLETE, SKIPPING = '3 passed, 0 failed, 0 skipped\n', '3 passed, 0 failed, 1 skipped\n'
SHORT = ['DOHLE_SEEDS=5']


class ReleaseRecordTest(unittest.TestCase):
    def test_only_one_combination_is_a_plain_pass(self):
        trees = [TREE, OTHER, DIRTY]
        for case in itertools.product(trees, [*trees, EDITED], [[], SHORT], [0, 2, -9], [COMPLETE, SKIPPING]):
            runs, expected = [judge('seeds', *case)], case == (TREE, TREE, [], 0, COMPLETE)
            self.assertEqual(is_proven(runs, 'seeds', TREE), expected, case)
            self.assertEqual(table(runs, ['seeds'], TREE)[1].split()[1] == 'aaaaaaaa', expected, case)
            self.assertFalse(is_proven(runs, 'seeds', DIRTY) or is_proven(runs, 'fuzz', TREE), case)

    def test_all_histories_of_four_runs(self):
        events = {
            'p': judge('seeds', TREE, TREE, [], 0, COMPLETE),
            'f': judge('seeds', TREE, TREE, [], 1, COMPLETE),
            's': judge('seeds', TREE, TREE, SHORT, 0, COMPLETE),
            'k': judge('seeds', TREE, TREE, [], 0, SKIPPING),
            'd': judge('seeds', DIRTY, DIRTY, [], 0, COMPLETE),
            'o': judge('seeds', OTHER, OTHER, [], 1, COMPLETE),
        }
        for history in map(''.join, itertools.product(events, repeat=4)):
            runs, since_failure = [events[event] for event in history], history.rpartition('f')[2]
            self.assertEqual(is_proven(runs, 'seeds', TREE), 'p' in since_failure, history)
            self.assertEqual(must_run(runs, 'seeds', TREE, []), not re.search('[pk]', since_failure), history)
            self.assertEqual(must_run(runs, 'seeds', TREE, SHORT), not re.search('[pks]', since_failure), history)

    def test_settings(self):
        for name in 'DOHLE DOHLE_BINARY DOHLE_SOAK_SECONDS CONNECT_SEEDS PYTEST_ADDOPTS GTEST_FILTER MUTANT'.split():
            harmless = {'JOBS': '1', 'DOHLE_CCACHE': 'cache', 'SEED': ''}
            self.assertEqual(settings_in({name: 'x', **harmless}), [f'{name}=x'])

    def test_skips(self):
        not_applicable = f'SKIPPED in test_ctest: Waits/0 one shard never waits\n{SKIPPING}'
        for other in ('', not_applicable):
            self.assertFalse(has_skips(other + COMPLETE))
            for skip in (SKIPPING, 'SKIPPED: needs root\n', 'NOT RUN, optional: a/b\n', 'STOPPED, optional: a/b\n'):
                self.assertTrue(has_skips(other + skip + COMPLETE), skip)

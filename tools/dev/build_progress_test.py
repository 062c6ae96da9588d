import pathlib
import random
import re
import tempfile
import unittest

from build_progress import GENERATED_COST, UNIT_COST, Progress, missing_objects


def minutes_in(line):
    return 1 if 'less than a minute' in line else int(re.search(r'about (\d+) minutes', line)[1])


class Estimate(unittest.TestCase):
    def test_follows_the_speed_of_the_machine_when_small_steps_come_first(self):
        for seed in range(50):
            rng = random.Random(seed)
            costs = {
                f'{number}.o': cost
                for number, cost in enumerate(sorted(rng.randint(10_000, 500_000) for _ in range(100)))
            }
            total_s = rng.randint(100, 5000)
            progress, elapsed_s = Progress(costs), 0
            for done, (name, cost) in enumerate(costs.items(), 1):
                elapsed_s += total_s * cost / sum(costs.values())
                line = progress.step_finished(f'Building CXX object {name}', len(costs) - done, elapsed_s)
                if elapsed_s > total_s / 10:
                    self.assertAlmostEqual(minutes_in(line), (total_s - elapsed_s) / 60, delta=1.001, msg=seed)

    def test_rebuild_is_estimated_by_steps(self):
        self.assertEqual(
            Progress({}).step_finished('Building CXX object a.o', 9, 60), 'Building: 10 % done, about 9 minutes left'
        )

    def test_new_objects_do_not_distort_a_rebuild(self):
        for seed in range(50):
            rng = random.Random(seed)
            progress = Progress({f'{number}.o': 200_000 for number in rng.sample(range(1, 101), rng.randint(1, 9))})
            for done in range(1, 100):
                line = progress.step_finished(f'Building CXX object {done}.o', 100 - done, 60 * done)
                if done >= 10:
                    self.assertEqual(minutes_in(line), 100 - done, seed)

    def test_no_estimate_from_the_first_steps(self):
        self.assertNotIn('left', Progress({'a.o': 10**6}).step_finished('Generating', 1, 1))

    def test_only_missing_objects_cost_and_a_batch_costs_its_sources(self):
        with tempfile.TemporaryDirectory(' with spaces') as folder:
            root = pathlib.Path(folder)
            for name, text in {
                'a.cc': 'x' * 100,
                'b.cc': 'x' * 20,
                'batch.cc': '#include "a.cc"\n#include "b.cc"\n',
                'a.o': '',
            }.items():
                (root / name).write_text(text)
            commands = (
                ''.join(
                    f'clang++ -MT {name}.o -o {name}.o -c "{root}/{name}.cc"\n' for name in ('a', 'batch', 'generated')
                )
                + 'clang++ a.o -o a\n'
            )
            self.assertEqual(
                missing_objects(commands, root, root), {'batch.o': UNIT_COST + 120, 'generated.o': GENERATED_COST}
            )

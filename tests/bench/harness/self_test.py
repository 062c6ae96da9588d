"""The harness's own logic: python3 -m unittest tests.bench.harness.self_test"""
import dataclasses
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

from . import chart, disk, layout, open_loop, page, results, warm_up
from .page import Block, LayoutError, Row
from .table import Mark, Table
from .warm_up import Round

ROOT = pathlib.Path(__file__).resolve().parents[3]
OURS = [4.0, 1.0, 2.0]
THEIRS = [4.0, 4.0, 4.0]


class Tables(unittest.TestCase):
    def setUp(self):
        self.lines = []

    def table(self, judged=True, columns=('Dohle', 'Kafka')):
        return Table('Loads', list(columns), judged, self.lines.append)

    def test_ratios_are_taken_pair_by_pair(self):
        self.table().row('load', {'Dohle': OURS, 'Kafka': THEIRS})
        self.assertEqual(self.lines[-1], '| load | 2 | 4 | 0.50 (0.25-1.00) |  |')

    def test_a_mark_that_is_reached(self):
        table = self.table()
        table.row('load', {'Dohle': OURS, 'Kafka': THEIRS}, marks=[Mark(0.5), Mark(2, '')])
        self.assertIn('≤ 0.5 of Kafka; ≤ 2 |', self.lines[-1])
        self.assertEqual(table.missed, [])

    def test_a_mark_that_is_missed(self):
        table = self.table()
        table.row('load', {'Dohle': OURS, 'Kafka': THEIRS}, marks=[Mark(0.49), Mark(1.9, '')])
        self.assertEqual(table.missed, ['load: 0.5, wanted ≤ 0.49 of Kafka', 'load: 2, wanted ≤ 1.9'])
        self.assertEqual(self.lines[-1].count('MISSED'), 2)

    def test_what_never_ended_misses_its_mark(self):
        table = self.table(columns=['Dohle'])
        table.row('start', {'Dohle': [float('inf')]}, marks=[Mark(5, '')])
        self.assertEqual(len(table.missed), 1)

    def test_the_median_decides_and_not_the_best(self):
        table = self.table()
        table.row('load', {'Dohle': [1.0, 9.0, 9.0], 'Kafka': [2.0, 2.0, 2.0]}, marks=[Mark(1)])
        self.assertEqual(len(table.missed), 1)

    def test_small_forms_judge_nothing(self):
        table = self.table(judged=False)
        table.row('load', {'Dohle': OURS, 'Kafka': THEIRS}, marks=[Mark(0.1)])
        self.assertEqual(table.missed, [])

    def test_without_kafka_its_marks_are_not_judged_and_the_others_are(self):
        table = self.table(columns=['Dohle', 'floor'])
        table.row('load', {'Dohle': OURS, 'floor': THEIRS}, marks=[Mark(0.1), Mark(0.1, 'floor')])
        self.assertEqual(table.missed, ['load: 0.5, wanted ≤ 0.1 of the floor'])
        self.assertIn('≤ 0.1 of Kafka (not measured)', self.lines[-1])

    def test_a_lower_bound(self):
        table = self.table()
        table.row('load', {'Dohle': OURS, 'Kafka': THEIRS}, marks=[Mark(0.5, at_least=True), Mark(0.51, at_least=True)])
        self.assertEqual(table.missed, ['load: 0.5, wanted ≥ 0.51 of Kafka'])


class WarmUps(unittest.TestCase):
    def test_needs_four_level_rounds_after_the_cheapest(self):
        rounds = [Round(cost, 0) for cost in (900, 300, 200, 199, 205, 260, 198)]
        self.assertEqual([warm_up.is_warm(rounds[:count]) for count in range(8)], [False] * 7 + [True])

    def test_slow_steady_fall_is_not_warm(self):
        self.assertFalse(warm_up.is_warm([Round(100 * 0.98**step, 0) for step in range(20)]))

    def test_level_cost_with_a_busy_compiler_is_not_warm(self):
        self.assertFalse(warm_up.is_warm([Round(1400, 0.2)] * 10))
        self.assertFalse(warm_up.is_warm([Round(1400, 0.2)] * 10 + [Round(1400, 0)] * 2))

    def test_short_burst_of_the_compiler_is_accepted_in_a_warm_up_but_not_in_a_measured_run(self):
        self.assertTrue(warm_up.is_warm([Round(400, share) for share in (0.1, 0.01, 0.12, 0.02, 0.01)]))
        self.assertEqual([warm_up.compiler_excess(result) > 1 for result in ({'compiler_share': 0.12}, {'compiler_share': 0.02}, {}, 7)], [True, False, False, False])

    def test_stops_when_warm(self):
        costs = iter([9, 3, 3, 3, 3, 3, 1])
        done = warm_up.warm_up(warm_up.Jvms([]), lambda: {'cpu_s': next(costs), 'requests': 1}, 60)
        self.assertEqual((len(done.rounds), done.has_converged), (6, True))

    def test_reports_a_warm_up_that_reaches_its_limit(self):
        done = warm_up.warm_up(warm_up.Jvms([]), lambda: {'cpu_s': 1, 'requests': 1}, 0)
        self.assertIn('DID NOT CONVERGE', str(done))

    def test_finds_compiler_threads_and_restores_their_priority(self):
        script = ("import sys, time; open('/proc/self/comm', 'w').write('C2 CompilerThre'); print(flush=True); input()\n"
                  "end = time.process_time() + 0.05\nwhile time.process_time() < end: pass\nprint(flush=True); sys.stdin.read()")
        with subprocess.Popen([sys.executable, '-c', script], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
            def compile_something():
                print(file=process.stdin, flush=True)
                process.stdout.readline()
                return {}

            process.stdout.readline()
            jvms = warm_up.Jvms([os.getpid(), process.pid])
            self.assertEqual(jvms.pids, [process.pid])
            with jvms.compilers_first():
                self.assertGreater(jvms.with_compiler_share(compile_something)['compiler_share'], warm_up.MAX_COMPILER_SHARE)
            self.assertEqual(os.getpriority(os.PRIO_PROCESS, process.pid), os.getpriority(os.PRIO_PROCESS, 0))


class OpenLoop(unittest.TestCase):
    def test_an_overloaded_product_gets_no_point_and_no_higher_load(self):
        capacity, asked = {'Dohle': 4000, 'Kafka': 1800}, []

        def measure(rate, names):
            asked.append((rate, names))
            return {name: [{'requests': rate, 'seconds': max(1, rate / capacity[name])}] for name in names}

        curves, highest = open_loop.sweep([1000, 2000, 4000, 8000, 16000], list(capacity), measure)
        self.assertEqual({rate: list(runs) for rate, runs in curves.items()}, {1000: ['Dohle', 'Kafka'], 2000: ['Dohle'], 4000: ['Dohle']})
        self.assertEqual(asked[2:], [(4000, ['Dohle']), (8000, ['Dohle'])])
        self.assertEqual({name: round(rate) for name, rate in highest.items()}, capacity)


class Disk(unittest.TestCase):
    def test_reports_the_bytes_of_one_of_the_files_that_it_wrote(self):
        for is_direct in (False, True):
            with tempfile.TemporaryDirectory() as directory:
                written = disk.write_and_flush(pathlib.Path(directory), 2, 1, is_direct)
                contents = [path.read_bytes() for path in pathlib.Path(directory).iterdir()]
            self.assertEqual([len(content) for content in contents], [written['bytes']] * 2)
            self.assertTrue(all(any(content[-100:]) for content in contents))


def measured(name='one', **changes):
    table = Table('Loads', ['Dohle', 'Kafka'], True, lambda line: None)
    table.row('8 connections: CPU, us', {'Dohle': [1000, 1500, 3000], 'Kafka': [4000] * 3}, marks=[Mark(0.3), Mark(2000, '')])
    table.row('8 connections: MiB/s', {'Dohle': [3.0, 1.0, 2.0], 'Kafka': THEIRS})
    return dataclasses.replace(results.Results(name, 'a machine', '2026-01-02', 'abc', True, 5, 0.01, 3, 60, [], table.rows), **changes)


class Pages(unittest.TestCase):
    CPU = Row('CPU', 'one', '*: CPU, us', 'µs')
    BLOCKS = [Block('first', [CPU, Row('Throughput', 'one', '*: MiB/s', 'MiB/s', is_higher_better=True)]),
              Block('second', [CPU, dataclasses.replace(CPU, suite='two')])]
    PAGE = ''.join(f'Before {name}.\n<!-- bench {name} -->\nold {name}\n<!-- end -->\n' for name in ('machine', 'first', 'second'))
    PAGE_WITH_SECTIONS = ''.join(f'## {name.title()}\n<!-- bench {name} -->\n<!-- end -->\n' for name in ('first', 'second', 'machine'))
    NOISE_PAGE = '<!-- bench noise -->\n<!-- end -->\n'

    def test_table_shows_where_dohle_is_worse_and_no_targets(self):
        self.assertEqual(page.render(self.BLOCKS[0], {'one': measured()}).splitlines(), [
            '| | Dohle | Kafka | Ratio (range) |',
            '|---|---|---|---|',
            '| CPU | 1.5 ms | 4.0 ms | 0.38 (0.25 to 0.75) |',
            '| Throughput | 2.0 MiB/s | 4.0 MiB/s | **0.50** (0.25 to 0.75) |',
            '',
            '**Kafka is better in:** Throughput.'])

    def compare(self, ours: list[float], theirs: list[float], is_higher_better: bool = False) -> list[str]:
        """The table's row for these times in ms, and the lines below it."""
        table = Table('Loads', ['Dohle', 'Kafka'], True, lambda line: None)
        table.row('p99', {'Dohle': ours, 'Kafka': theirs})
        block = Block('first', [Row('p99', 'one', 'p99', 'ms', is_higher_better=is_higher_better)])
        return page.render(block, {'one': measured(rows=table.rows)}).splitlines()[2:]

    def test_ratio_is_the_quotient_of_the_printed_figures(self) -> None:
        # The median of these pairs' ratios is 0.71.
        self.assertEqual(self.compare([124, 320, 100], [366, 368, 141]), ['| p99 | 124 ms | 366 ms | 0.34 (0.34 to 0.87) |'])
        self.assertEqual(self.compare([244], [2140]), ['| p99 | 244 ms | 2.1 s | 0.12 |'])

    def test_range_includes_a_ratio_that_rounding_has_moved(self) -> None:
        self.assertEqual(self.compare([10.4, 10.4], [20, 20]), ['| p99 | 10 ms | 20 ms | 0.50 (0.50 to 0.52) |'])

    def test_products_are_level_if_the_range_includes_one(self) -> None:
        for is_higher_better in (False, True):
            self.assertEqual(self.compare([9, 20, 30], [10, 10, 10], is_higher_better), ['| p99 | 20 ms | 10 ms | level (0.90 to 3.0) |'])
            self.assertEqual(self.compare([5, 6, 9.99], [10, 10, 10], is_higher_better), ['| p99 | 6.0 ms | 10 ms | level (0.50 to 1.0) |'])
            self.assertEqual(self.compare([101], [100], is_higher_better), ['| p99 | 101 ms | 100 ms | level |'])

    def test_relative_row_follows_the_same_rules(self) -> None:
        table = Table('Loads', ['Dohle'], True, lambda line: None)
        table.row('8: CPU, us', {'plain': [10, 10, 10], 'ids': [9, 12, 13], 'all': [20, 30, 40]})
        block = Block('first', [dataclasses.replace(self.CPU, is_relative=True)], columns={name: name for name in ('plain', 'ids', 'all', 'absent')})
        self.assertIn('| CPU | | level (0.90 to 1.3) | 3.0 (2.0 to 4.0) | |', page.render(block, {'one': measured(rows=table.rows)}))

    def test_published_ratios_follow_these_rules(self) -> None:
        rows = {row.label: row for block in layout.BLOCKS if not block.columns for row in block.rows}
        pattern = r'(?m)^\| ([^|]+) \| ([^|]+) \| ([^|]+) \| ((?:level|[\d.,*]+)(?: \((\S+) to (\S+)\))?) \|$'
        for path in layout.PAGES:
            for label, ours, theirs, cell, *bounds in re.findall(pattern, (ROOT / path).read_text()):
                if row := rows.get(label):
                    ratios = [page.magnitude(bound) for bound in bounds if bound]
                    expected, _ = page.comparison(ours, theirs, ratios, row.is_higher_better)
                    self.assertEqual(cell.split()[0], expected.split()[0], f'{path}: {label}')

    def test_table_without_another_product_shows_the_range(self):
        self.assertIn('| CPU | 1.5 ms (1.0 ms to 3.0 ms) |', page.render(Block('first', [self.CPU], against=None), {'one': measured()}))

    def test_table_of_chosen_columns(self):
        block = Block('first', [self.CPU], columns={'Theirs': 'Kafka', 'Ours': 'Dohle'})
        self.assertEqual(page.render(block, {'one': measured()}).splitlines(), ['| | Theirs | Ours |', '|---|---|---|', '| CPU | 4.0 ms | 1.5 ms |'])

    def test_run_whose_warm_up_did_not_converge_is_not_published(self):
        for has_converged in (False, True):
            reason = measured(warm_ups=[{'seconds': 9, 'has_converged': has_converged}]).why_not_publishable()
            self.assertEqual(reason is None, has_converged)

    def test_load_during_which_kafka_compiled_has_only_the_ratios_in_its_favour(self):
        for percent in (4, 6):
            results = measured()
            cpu = self.CPU.find(results)
            results.rows.append({**cpu, 'title': cpu['title'].replace('CPU, us', page.COMPILER_ROW), 'figures': {'Kafka': [percent]}})
            table = page.render(self.BLOCKS[0], {'one': results})
            self.assertEqual('| CPU | 1.5 ms | not warm | |' in table, percent > 5)
            self.assertIn('| Throughput | 2.0 MiB/s | 4.0 MiB/s | **0.50**', table)

    def test_counts_disturbed_runs(self):
        both = {'one': measured(disturbed_runs={'Kafka': 2}), 'two': measured('two', disturbed_runs={'Kafka': 1, 'Dohle': 4})}
        self.assertEqual(page.update_noise(self.NOISE_PAGE, self.PAGE_WITH_SECTIONS, self.BLOCKS, both).splitlines()[4:-2],
                         ['| First | Kafka: 2 |', '| Second | Dohle: 4; Kafka: 3 |'])
        self.assertNotIn('Disturbed', page.update(self.PAGE_WITH_SECTIONS, self.BLOCKS, both))

    def test_table_that_is_not_replaced_keeps_its_noise(self):
        noisy = page.update_noise(self.NOISE_PAGE, self.PAGE_WITH_SECTIONS, self.BLOCKS, {'one': measured(disturbed_runs={'Kafka': 2}), 'two': measured('two')})
        self.assertIn(f'{page.NOISE_HEADER}\n| Second | Kafka: 2 |\n\n', page.update_noise(noisy, self.PAGE_WITH_SECTIONS, self.BLOCKS, {'one': measured()}))

    def test_noise_in_the_manual_names_one_table_per_row(self):
        text = (ROOT / 'docs/PERFORMANCE.md').read_text()
        self.assertEqual(len({page.section_of(text, block) for block in layout.PERFORMANCE}), len(layout.PERFORMANCE))
        noise = (ROOT / layout.NOISE_PAGE).read_text()
        self.assertEqual(page.update_noise(noise, text, layout.PERFORMANCE, {}), noise)

    def test_run_without_the_other_product_is_not_published(self):
        self.assertIn('not installed', measured(has_kafka=False).why_not_publishable())
        table = Table('Loads', ['Dohle'], True, lambda line: None)
        table.row('MiB/s', {'Dohle': [1]}, marks=[Mark(1.5, at_least=True)])
        self.assertIn('Kafka was not measured', measured(rows=table.rows).why_not_publishable())

    def test_table_keeps_its_content_until_all_of_its_suites_have_run(self):
        partial = page.update(self.PAGE, self.BLOCKS, {'one': measured()})
        self.assertEqual([f'old {name}' in partial for name in ('machine', 'first', 'second')], [True, False, True])
        self.assertRegex(partial, 'These figures were measured .* on a machine')
        both = {'one': measured(), 'two': measured('two')}
        complete = page.update(partial, self.BLOCKS, both)
        self.assertEqual(complete, page.update(self.PAGE, self.BLOCKS, both))
        self.assertEqual([complete.count(text) for text in ('old ', 'These figures', 'a machine', 'Before')], [0, 0, 1, 3])

    def test_table_in_a_guide_describes_its_machine_and_noise(self):
        text = page.update('<!-- bench first -->\n<!-- end -->\n', self.BLOCKS[:1], {'one': measured(disturbed_runs={'Kafka': 2})})
        self.assertRegex(text, '(?s)on a machine.*Disturbed runs: Kafka: 2')

    def test_names_suites_with_too_few_pairs(self):
        self.assertTrue(page.describe_machine([measured(), measured('two', pairs=1)], 'They').endswith('specifies: two.'))

    def test_rejects_results_of_different_machines(self):
        with self.assertRaisesRegex(LayoutError, 'different machines'):
            page.update(self.PAGE, self.BLOCKS, {'one': measured(), 'two': measured('two', machine='another')})

    def test_missing_end_marker_does_not_swallow_the_next_table(self):
        with self.assertRaisesRegex(LayoutError, 'markers for first'):
            page.update(self.PAGE.replace('old first\n<!-- end -->', ''), self.BLOCKS, {'one': measured()})

    def test_row_must_match_exactly_once(self):
        for title in ('renamed', '8 connections*'):
            with self.assertRaises(LayoutError):
                page.check([Block('first', [Row('CPU', 'one', title)])], measured())
        page.check([Block('first', [Row('CPU', 'one', 'absent', is_optional=True), Row('CPU', 'two', 'absent')])], measured())

    def test_numbers(self):
        self.assertEqual([page.number(value) for value in (0, 0.00412, 0.999, 9.96, 42.4, 996, 42_340)], ['0', '0.0041', '1.0', '10', '42', '996', '42,300'])
        self.assertEqual([page.quantity(180, 'ns'), page.quantity(3900, 'ms'), page.quantity(float('inf'), 's')], ['0.18 µs', '3.9 s', 'inf s'])

    def test_manual_has_markers_for_every_block(self):
        for path, blocks in layout.PAGES.items():
            for block in blocks:
                page.replace((ROOT / path).read_text(), block.name, '')

    def test_small_forms_and_loaded_machines_are_not_published(self):
        self.assertIsNone(measured().why_not_publishable())
        with tempfile.TemporaryDirectory() as directory:
            measured('production', is_full=False).save(pathlib.Path(directory))
            measured('small', other_load=0.5).save(pathlib.Path(directory))
            ran = subprocess.run([sys.executable, ROOT / 'tests/bench/report.py', '--results', directory], capture_output=True, text=True, check=False)
        self.assertIn('no usable results', ran.stderr)
        self.assertIn('it is a small form', ran.stdout)
        self.assertIn('other programs used 50%', ran.stdout)


class Chart(unittest.TestCase):
    PAGE = ('<!-- bench one -->\n'
            '| Load: records per second | 200 | 1,000 | **0.20** (0.10 to 0.30) |\n'
            '| Load: CPU per record | 800 ms | 2.0 s | 0.40 |\n'
            '| Load: p99 latency | 20 ms | 25 ms | level (0.62 to 2.0) |\n'
            '| Cold: p99 latency | 20 ms | not warm | |\n'
            '<!-- end -->\n')

    def test_scales_bars_across_units_and_marks_where_kafka_is_better(self):
        image = chart.draw(self.PAGE, [chart.Load('', '', 'one', 'Load')])
        self.assertEqual(re.findall(r'width="(\d+)" height="15"', image)[2:], ['25', '125', '50', '125', '100', '125'])
        self.assertEqual(re.findall(r'(?:Kafka is|Level)[^<]*', image), ['Kafka is better', 'Level within the noise'])

    def test_has_no_bar_for_a_kafka_that_was_not_warm(self) -> None:
        image = chart.draw(self.PAGE, [chart.Load('', '', 'one', 'Cold', (None, None, 'p99 latency'))])
        self.assertEqual(re.findall(r'width="(\d+)" height="15"', image)[2:], ['125', '0'])
        self.assertIn('>not warm<', image)

    def test_rejects_a_missing_row(self):
        with self.assertRaisesRegex(LayoutError, 'no comparison'):
            chart.draw(self.PAGE, [chart.Load('', '', 'two', 'Load')])

    def test_published_chart_has_the_published_figures(self):
        self.assertEqual((ROOT / 'docs/speed.svg').read_text(), chart.draw((ROOT / 'docs/PERFORMANCE.md').read_text(), layout.CHART))


if __name__ == '__main__':
    unittest.main()

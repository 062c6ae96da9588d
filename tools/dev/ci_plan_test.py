"""Generated runs of each list, in which the jobs end in a random order."""

import pathlib
import random
import unittest

from ci_plan import CI_JOBS, GATE, LANES, PLANS, REQUIRED, State, Tier, later_jobs, next_job
from ci_summary import Result, summary

ROOT = pathlib.Path(__file__).resolve().parents[2]
LISTED = [pattern.replace('*', 'any') for pattern in REQUIRED]


def random_tiers(draw):
    names = [*LISTED, *(f'{draw.choice(["crash", "node", "scenarios"])}/t{number}' for number in range(15))]
    draw.shuffle(names)
    return [
        Tier(name, is_alone, draw.random() < 0.2, ['tier_programs', *draw.sample('abcdefgh', draw.randrange(2))])
        for name in names
        for is_alone in draw.choices([[False], [True], [False, True]], [10, 1, 1])[0]
    ]


class PlanTest(unittest.TestCase):
    def simulate(self, draw, jobs, steps_with_time, failing):
        states, running = dict.fromkeys((job.name for job in jobs), State.WAITING), []
        while True:
            while job := next_job(jobs, states, steps_with_time > 0):
                self.assertIs(states[job.name], State.WAITING)
                self.assertTrue(all(states[name] is State.PASSED for name in job.needs))
                if not job.is_required:
                    self.assertGreater(steps_with_time, 0)
                    self.assertTrue(failing or State.WAITING not in [states[j.name] for j in jobs if j.is_required])
                    self.assertTrue(len(running) < 2 or states['lint'] is not State.RUNNING)
                states[job.name] = State.RUNNING
                running.append(job)
                lane = [each.name for each in running if each.lane == job.lane]
                self.assertLessEqual(len(lane), 1 if any('-alone' in name for name in lane) else LANES[job.lane])
            if not running:
                return states
            job = running.pop(draw.randrange(len(running)))
            steps_with_time -= 1
            outcome = State.FAILED if job.name == failing else State.PASSED
            states[job.name] = outcome if job.is_required or steps_with_time > 0 else State.STOPPED

    def test_generated_runs(self):
        for seed in range(200):
            with self.subTest(seed=seed):
                draw = random.Random(seed)
                tiers = random_tiers(draw)
                jobs = [*CI_JOBS, *later_jobs(PLANS['ci'], tiers)]
                steps = draw.choice([0, draw.randrange(20, 45), 1000])
                failing = draw.choice([None, draw.choice(jobs).name])
                states = self.simulate(draw, jobs, steps, failing)
                lines, has_passed = summary([Result(job, states[job.name]) for job in jobs], 0)

                self.assertEqual(has_passed, State.FAILED not in states.values())
                named = [line.partition(': ')[2] for line in lines if line.startswith(('NOT RUN', 'STOPPED', 'FAILED'))]
                self.assertCountEqual(' '.join(named).split(), [n for n in states if states[n] is not State.PASSED])
                if not any(failing in job.needs for job in jobs):
                    due = [tier for tier in tiers if steps == 1000 or tier.is_short or tier.name in LISTED]
                    for name in ['lint', 'test', *(tier.name + '-alone' * tier.is_alone for tier in due)]:
                        self.assertIs(states[name], State.FAILED if name == failing else State.PASSED)

    def test_other_lists_run_every_job_without_a_time_limit(self):
        for name in PLANS.keys() - {'ci'}:
            with self.subTest(name):
                draw, plan = random.Random(name), PLANS[name]
                jobs = [*plan.jobs, *(later_jobs(plan, random_tiers(draw)) if plan.markers else [])]
                states = self.simulate(draw, jobs, 0, None)
                self.assertEqual(list(states.values()), [State.PASSED] * len(jobs))

    def test_named_tests_exist(self):
        words = {word for plan in PLANS.values() for job in plan.jobs for word in job.command}
        self.assertEqual([word for word in words if word.startswith('tests/') and not (ROOT / word).exists()], [])

    def test_gate_takes_ten_hours_in_parts_of_under_two(self):
        minutes = [plan.minutes for plan in GATE.values()]
        self.assertTrue(all(0 < each < 120 for each in minutes) and sum(minutes) <= 600, minutes)

    def test_required_job_must_pass(self):
        for state in State:
            self.assertEqual(summary([Result(CI_JOBS[0], state)], 0)[1], state is State.PASSED)

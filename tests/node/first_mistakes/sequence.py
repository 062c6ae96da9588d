"""Runs a sequence of the manual with one step omitted, repeated, or run from another directory.

The commands are read from the pages. A mistake must be harmless, unless its sequence lists the step that notices it.
"""

import dataclasses
import re

from .installation import CHECKOUT


@dataclasses.dataclass
class Step:
    command: str
    prints: str = ''
    is_server: bool = False

    def check(self, command):
        (command if self.is_server else command.succeeds()).prints(self.prints)


@dataclasses.dataclass
class Fails:
    """The step exits with an error that matches `message`."""

    step: str
    message: str


@dataclasses.dataclass
class Waits:
    """The step prints `message`, and completes once the mistaken step has been done properly."""

    step: str
    message: str = ''


@dataclasses.dataclass
class Reports:
    """The step prints `message`, but keeps running or exits with 0, as Kafka's counterpart does."""

    step: str
    message: str


def documented(page, words, *expected, **options):
    """The first command of the page that contains `words`."""
    text = (CHECKOUT / f'docs/{page}.md').read_text().replace('\\\n', '')
    lines = re.findall(r'^ *(?:\$ )?((?:bin/|echo |printf |curl |g\+\+ ).*)', text, re.MULTILINE) + re.findall(
        r'`(bin/[^`]+)`', text
    )
    return Step(next(line for line in lines if words in line), *expected, **options)


NO_BROKER = r'localhost:\d+\)? (is not available|could not be established)'
IN_USE = 'in use'
DEV = documented('CONNECT', 'dohle.sh dev', r'^127.0.0.1:\d+\n', is_server=True)
MISTAKES = ('omit', 'repeat', 'move')


def run_with_mistake(dohle, steps, outcomes, mistake, mistaken):
    outcome = outcomes.get(f'{mistake} {mistaken}')
    for name, step in steps.items():
        if (mistake, mistaken) == ('omit', name):
            continue
        if (mistake, mistaken) == ('repeat', name):
            step.check(dohle.run(step.command))
        command = dohle.run(step.command, elsewhere=(mistake, mistaken) == ('move', name))
        if not outcome or outcome.step != name:
            step.check(command)
        elif isinstance(outcome, Waits):
            command.prints(outcome.message)
            steps[mistaken].check(dohle.run(steps[mistaken].command))
            step.check(command)
        elif isinstance(outcome, Fails):
            command.fails(outcome.message)
            # A repetition that is rejected must not disturb the remaining steps.
            if mistake != 'repeat':
                return
        else:
            command.prints(outcome.message)
            return

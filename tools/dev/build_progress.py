"""Estimates how long a build will still take, from the speed at which this machine has done its finished steps."""

import math
import pathlib
import re

# Costs are in bytes of source. Each translation unit also pays for its headers.
UNIT_COST = 12_000
# Linking and generating; also any step of a rebuild, because it is not known in advance which objects are out of date.
STEP_COST = 1_000
# A source that the build has yet to generate.
GENERATED_COST = 60_000
# Before this part of the work is done, the speed is not known well enough.
MIN_FRACTION_DONE = 0.04

COMPILE_COMMAND = re.compile(r' -o (\S+\.o) -c "?([^"\n]+)"?$', re.MULTILINE)
BATCHED_SOURCE = re.compile(r'^#include "(.*\.cc)"$', re.MULTILINE)


def cost_of(source: pathlib.Path, root: pathlib.Path) -> int:
    if not source.exists():
        return GENERATED_COST
    parts: list[pathlib.Path] = (
        [root / path for path in BATCHED_SOURCE.findall(source.read_text())] if source.name == 'batch.cc' else [source]
    )
    return UNIT_COST + sum(part.stat().st_size for part in parts if part.exists())


def missing_objects(commands: str, folder: pathlib.Path, root: pathlib.Path) -> dict[str, int]:
    """The cost of each object that `commands` (of `ninja -t commands`) compile and that the build directory `folder` lacks."""
    return {
        name: cost_of(folder / source, root)
        for name, source in COMPILE_COMMAND.findall(commands)
        if not (folder / name).exists()
    }


class Progress:
    def __init__(self, costs: dict[str, int]) -> None:
        self.pending = dict(costs)
        self.cost_done = 0
        self.steps_done = 0

    def step_finished(self, description: str, steps_left: int, elapsed_s: float) -> str:
        """Returns the line to show. `description` is Ninja's, which ends with the step's output."""
        output = description.rpartition(' ')[2]
        if output.endswith('.o') and output not in self.pending:
            # This is a rebuild, in which a few missing objects must not outweigh all the outdated ones.
            self.pending.clear()
            self.cost_done = STEP_COST * self.steps_done
        self.steps_done += 1
        self.cost_done += self.pending.pop(output, STEP_COST)
        cost_left = sum(self.pending.values()) + STEP_COST * max(0, steps_left - len(self.pending)) if steps_left else 0
        fraction = self.cost_done / (self.cost_done + cost_left)
        minutes_left = elapsed_s * cost_left / self.cost_done / 60
        if fraction < MIN_FRACTION_DONE:
            estimate = 'measuring the speed of this machine'
        elif minutes_left <= 1:
            estimate = 'less than a minute left'
        else:
            estimate = f'about {math.ceil(minutes_left)} minutes left'
        return f'Building: {int(100 * fraction)} % done, {estimate}'

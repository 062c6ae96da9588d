"""What a suite measured, as a JSON file: report.py makes the manual's tables from these."""

import dataclasses
import json
import pathlib
from typing import Any

DIRECTORY = pathlib.Path(__file__).resolve().parents[3] / 'build' / 'bench'
SMALL_DIRECTORY = DIRECTORY / 'small'
DEFAULT_PAIRS = 5
# Of all cores, before a suite starts anything.
MAX_OTHER_LOAD = 0.1


@dataclasses.dataclass(frozen=True)
class Results:
    name: str
    machine: str
    date: str
    commit: str
    is_full: bool
    pairs: int
    other_load: float
    longest_pause_ms: float
    seconds: float
    # Each has `seconds` and `has_converged`.
    warm_ups: list[dict[str, Any]]
    # As in Table.rows.
    rows: list[dict[str, Any]]
    has_kafka: bool = True
    # Runs that count although the host or a JIT compiler disturbed them, by product.
    disturbed_runs: dict[str, int] = dataclasses.field(default_factory=dict)

    def why_not_publishable(self) -> str | None:
        if not self.is_full:
            return 'it is a small form'
        if self.other_load > MAX_OTHER_LOAD:
            return f'other programs used {self.other_load:.0%} of the machine'
        if not self.has_kafka:
            return 'Apache Kafka was not installed'
        if not all(warm_up['has_converged'] for warm_up in self.warm_ups):
            return 'Kafka was still getting faster when its warm-up ended'
        for row in self.rows:
            for target in row['targets']:
                if target['against'] and target['against'] not in row['figures']:
                    return f'{target["against"]} was not measured for "{row["title"]}"'
        return None

    def save(self, directory: pathlib.Path) -> None:
        """Atomically, because the file's existence tells a resumed run that the suite is done."""
        directory.mkdir(parents=True, exist_ok=True)
        partial = directory / f'{self.name}.partial'
        partial.write_text(json.dumps(dataclasses.asdict(self), indent=1))
        partial.replace(directory / f'{self.name}.json')


def load(directory: pathlib.Path) -> dict[str, Results]:
    return {path.stem: Results(**json.loads(path.read_text())) for path in sorted(directory.glob('*.json'))}

"""Three Dohle nodes whose socket sends, journal rounds, sleeps and CPU time for each thread can be read."""

import collections
import contextlib
import pathlib
import re
import struct
import urllib.request
from collections.abc import Callable

from harness import broker as brokers
from harness.cluster import Member, SpreadCluster

Result = dict[str, float]


def threads_of(member: Member) -> list[pathlib.Path]:
    return list(pathlib.Path(f'/proc/{member.pids()[0]}/task').iterdir())


def thread_cpu_s(member: Member) -> dict[str, float]:
    seconds = {}
    for thread in threads_of(member):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # it has ended
            seconds[thread.name] = int((thread / 'schedstat').read_text().split()[0]) / 1e9
    return seconds


def shard_sleeps(member: Member) -> int:
    """A single shard runs on the main thread."""
    sleeps = 0
    for thread in threads_of(member):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            status = dict(line.split(':\t', 1) for line in (thread / 'status').read_text().splitlines())
            if status['Name'].startswith('shard') or status['Pid'] == status['Tgid']:
                sleeps += int(status['voluntary_ctxt_switches'])
    return sleeps


class CountedCluster(SpreadCluster):
    def start(self) -> None:
        self.metrics_addresses = {}
        for member in self.members:
            address = self.metrics_addresses[member.number] = f'127.0.0.1:{brokers.free_port()}'
            member.config.write_text(f'{member.config.read_text()}metrics.listener={address}\n')
            (member.directory / 'sends').write_bytes(bytes(8))
            # The loader ignores a missing library, and the count would be 0.
            counter = (brokers.PROGRAMS / 'libdohle_sends.so').resolve(strict=True)
            preloaded = f'{member.environment.get("LD_PRELOAD", "")} {counter}'
            member.environment.update(LD_PRELOAD=preloaded.strip(), DOHLE_SENDS=str(member.directory / 'sends'))
        super().start()

    def metric(self, member: Member, name: str) -> float:
        """The sum over its labels."""
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f'http://{self.metrics_addresses[member.number]}/metrics', timeout=60) as response:
            page = response.read().decode()
        return sum(map(float, re.findall(rf'(?m)^{name}(?:{{.*}})? (\S+)$', page)))

    def counts(self) -> dict[str, float]:
        counts: dict[str, float] = collections.defaultdict(float)
        for member in self.members:
            counts['journal_rounds'] += self.metric(member, 'dohle_log_directory_syncs_total')
            counts['sends'] += struct.unpack('=Q', (member.directory / 'sends').read_bytes())[0]
            counts['sleeps'] += shard_sleeps(member)
        return counts

    def counted(self, load: Callable[[], Result]) -> Result:
        """Adds the counts and the CPU time of each node's busiest thread to the result, summed over the nodes."""
        counts_before = self.counts()
        cpu_before = [thread_cpu_s(member) for member in self.members]
        result = load()
        busiest_s = sum(
            max(seconds - before.get(thread, 0) for thread, seconds in thread_cpu_s(member).items())
            for member, before in zip(self.members, cpu_before, strict=True)
        )
        counts = {name: count - counts_before[name] for name, count in self.counts().items()}
        return {**result, **counts, 'busiest_thread_s': busiest_s}

"""An application in a shared library that dlopen loads, with oversized results and a failing state disk."""

import re
import resource
import sys
from pathlib import Path

import dohle
import pytest
from deployment import Clients
from fixtures import ROOT, eventually
from fixtures.kafka import QUICK_GROUPS

pytestmark = [pytest.mark.long, pytest.mark.shards(1), pytest.mark.builds('dohle_streams_library')]

# Loads two shared libraries, and runs the second.
LOADER = """#include <dlfcn.h>
#include <cstdio>
int main(int count, char** arguments) {
  void* plugin = dlopen(arguments[1], RTLD_NOW) ? dlopen(arguments[2], RTLD_NOW) : nullptr;
  if (!plugin) return std::puts(dlerror()), 2;
  return reinterpret_cast<int (*)(int, char**)>(dlsym(plugin, "run_application"))(count - 2, arguments + 2);
}
"""


@pytest.fixture(scope='module')
def word_count(library):
    return library.compile(ROOT / 'examples/streams/word_count_test.cc', '-fPIC -shared -Dmain=plugin_main')


@pytest.fixture(scope='module')
def command(library, word_count):
    (library.directory / 'loader.cc').write_text(LOADER)
    library.shell('g++ loader.cc -o loader')
    return [
        library.directory / 'loader',
        word_count,
        library.compile(Path(__file__).with_name('plugin.cc'), '-fPIC -shared -Wl,-z,defs'),
    ]


class Application:
    """For each number in the topic `in`, plugin.cc writes that many bytes to `out`."""

    def __init__(self, broker, command):
        self.broker, self.command, self.clients = broker, command, Clients(broker)
        for topic in ('in', 'out'):
            self.clients.create_topic(topic)

    def start(self, *settings):
        # With SIGXFSZ ignored, a write beyond the limit on file size fails. The log goes through a pipe, which has no limit.
        self.process = self.broker.sandbox.spawn(
            'application',
            [
                'bash',
                '-c',
                'trap "" XFSZ; exec "$@" > >(cat) 2>&1',
                'bash',
                *self.command,
                'application.id=app',
                f'bootstrap.servers={self.broker.bootstrap_servers}',
                f'state.dir={self.broker.sandbox.directory}/state',
                'commit.interval.ms=100',
                'state.checkpoint.interval.ms=100',
                'max.request.size=200000',
                'processing.guarantee=exactly_once_v2',
                *settings,
            ],
        )

    def send(self, *sizes):
        self.broker.run(
            'console-producer',
            '--topic',
            'in',
            '--reader-property',
            'parse.key=true',
            input=''.join(f'k\t{size}\n' for size in sizes),
        )

    def wait_for_results(self, *sizes):
        eventually(
            lambda: self.clients.read('out'), lambda records: tuple(len(record.value()) for record in records) == sizes
        )

    def wait_for_error(self, text):
        assert self.process.wait() == 1
        eventually(lambda: re.search(f'^on_error: .*{text}', self.process.log, re.MULTILINE))


@pytest.fixture
def application(command, shards):
    with dohle.Broker(shards=shards, settings=QUICK_GROUPS) as broker:
        yield Application(broker, command)


def test_dlopen_loads_several_copies(sandbox, word_count):
    sandbox.run([sys.executable, ROOT / 'tests/compat/load_plugins.py', word_count])


def test_oversized_result_names_its_input_and_can_be_skipped(application):
    application.send(1, 300_000, 2)
    application.start()
    application.wait_for_error('topic in, partition 0, offset 1')
    application.start('production.exception.handler=skip')
    application.wait_for_results(1, 2)


def test_failing_state_disk_reaches_on_error(application):
    application.send(1)
    application.start()
    application.wait_for_results(1)
    resource.prlimit(application.process.pid, resource.RLIMIT_FSIZE, (1, 1))
    eventually(lambda: application.send(3) or not application.process.is_running)
    application.wait_for_error('The state in')

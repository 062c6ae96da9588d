"""The word count example, linked with the Streams library next to the binary."""
import collections
import random
import subprocess
from pathlib import Path

import dohle
import pytest
from deployment import acls
from fixtures import eventually

ROOT = Path(__file__).parents[3]
INPUT, OUTPUT = 'streams-plaintext-input', 'streams-wordcount-output'


@pytest.fixture
def word_count(tmp_path):
    program, build = tmp_path / 'word_count', dohle.binary().parent
    subprocess.run(['g++', '-std=c++20', '-I', ROOT / 'include', ROOT / 'examples/streams/word_count.cc', '-o', program,
                    '-L', build, '-ldohle_streams', '-ldohle', '-lrocksdb', '-lssl', '-lcrypto', '-lisal', '-pthread'], check=True)
    return program


def test_counts_stay_exact_when_an_instance_is_replaced(production, word_count, tmp_path):
    cluster = production.cluster
    production.create_topic(INPUT, 2)
    production.create_topic(OUTPUT)
    user = production.add_user('집계', acls.streams('words', INPUT, OUTPUT))
    settings = {**cluster.java_config(user), 'application.id': 'words', 'processing.guarantee': 'exactly_once_v2'}
    expected = collections.Counter()

    # The second instance has no local state, and restores it from the changelog.
    for name in ('first', 'second'):
        words = random.Random(name).choices(['사과', '배', '감', '귤', '포도'], k=200)
        expected.update(words)
        production.produce(INPUT, words)
        arguments = [f'{key}={value}' for key, value in {**settings, 'state.dir': tmp_path / name}.items()]
        instance = cluster.sandbox.spawn(f'streams-{name}', [word_count, cluster.bootstrap_servers, *arguments])
        eventually(lambda: {record.key().decode(): int.from_bytes(record.value()) for record in production.read(OUTPUT)}, lambda counts: counts == expected)
        assert instance.stop() == 0
    assert len(production.partitions('words-counts-changelog')[0].replicas) == 3

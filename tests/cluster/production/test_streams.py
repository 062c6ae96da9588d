"""The word count example, linked with the Streams library next to the binary."""

import collections
import random

import dohle
import pytest
from deployment import acls
from deployment.applications import WordCount, compile_word_count
from fixtures import ROOT, eventually

pytestmark = pytest.mark.builds('dohle_streams_library')

INPUT, OUTPUT = WordCount.INPUT, WordCount.OUTPUT


def test_counts_stay_exact_when_an_instance_is_replaced(production, tmp_path):
    word_count = compile_word_count(ROOT, dohle.binary().parent, tmp_path / 'word_count')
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
        eventually(
            lambda: {record.key().decode(): int.from_bytes(record.value()) for record in production.read(OUTPUT)},
            lambda counts: counts == expected,
        )
        assert instance.stop() == 0
    assert len(production.partitions('words-counts-changelog')[0].replicas) == 3

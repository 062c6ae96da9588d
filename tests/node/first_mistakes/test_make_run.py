"""The script of `make run`, with a stand-in for the build."""
import json

import pytest

from .installation import CHECKOUT, STOP

pytestmark = [pytest.mark.short, pytest.mark.shards(1)]


def test_a_later_run_serves_after_earlier_records_have_been_deleted(running):
    running.run('seq 3 | bin/kafka-console-producer.sh --bootstrap-server localhost:9092 --topic hello').succeeds()
    (running.home / 'offsets.json').write_text(json.dumps({'version': 1, 'partitions': [{'topic': 'hello', 'partition': 0, 'offset': 3}]}))
    running.run(f'bin/kafka-delete-records.sh --bootstrap-server localhost:9092 --offset-json-file offsets.json && {STOP}').succeeds()
    running.run('mkdir -p tools/dev build/release && ln -s /bin/true tools/dev/build.py && '
                'ln -s "$DOHLE_BINARY" build/release/dohle && ln -s dohle build/release/dohle-node').succeeds()
    script = (CHECKOUT / 'tools/dev/run.sh').read_text()
    (running.home / 'tools/dev/run.sh').write_text(script.replace('9092', str(running.ports[9092])))

    run = running.run('exec bash tools/dev/run.sh').prints('Processed a total of 3').prints('Console: http')
    run.process.terminate()
    run.succeeds()
